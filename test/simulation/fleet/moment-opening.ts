/** An opening in which the log goes to a store, and the cluster is restored to moments that its clients remember. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { BackupManifest } from '../../../electron/contract/changes/backup.ts';
import { restoreMoment } from './data-orders.ts';
import { checkMoment, LogStore } from './log-store.ts';
import type { AcknowledgedWrite } from './node/clients.ts';
import type { Opening } from './openings.ts';
import { BEGIN_UNIX_MS } from './virtual/timers.ts';
import type { World } from './world.ts';

const SENT_WITHIN_MS = 6000;

/** The second round may go back to either generation. */
export const restoreToMoments: Opening = {
  async play({ world, operator, play }) {
    const { random, clients, scheduler, nodes } = world;
    const store = new LogStore(world);
    const sinceMs = scheduler.nowMs;
    store.follow();
    for (let round = 0; round < 2; round++) {
      if (random.chance(0.3)) world.disturb();
      await sleep(random.between(5000, 20_000));
      store.send({ withBackup: random.chance(0.5) });
      const writes = clients.acknowledged.filter(({ calledAtMs }) => calledAtMs > sinceMs);
      if (writes.length === 0) break;
      const write = random.pick(writes);
      await sleep(SENT_WITHIN_MS);
      const before = new Set(clients.acknowledged.map(({ generationId }) => generationId));
      const results: BackupManifest[] = [];
      const atUnixMs = Math.ceil(BEGIN_UNIX_MS + write.atMs);
      const [isByTime, ageMs] = [random.chance(0.5), Date.now() - atUnixMs];
      const { revision } = write;
      const given = restoreMoment({
        from: store.location,
        target: isByTime ? { kind: 'time', atUnixMs } : { kind: 'revision', revision },
        onReplayed: (manifest) => results.push(manifest),
      });
      world.story.tell(`the moment is ${(ageMs / 1000).toFixed(1)} s ago, at revision ${revision}`);
      await play(given, random.pick([{}, { killsAtNewSteps: 0.3 }, { killAt: { step: random.integer(1, 17) } }]));
      const [manifest] = results;
      if (manifest === undefined) continue;
      checkReached(world, { write, isByTime }, manifest);
      if ((await operator.look()).found?.unfinished.length !== 0 || nodes.running().length === 0) break;
      checkMoment(world, manifest, { generationId: write.generationId, before });
    }
    store.close();
  },
};

/** A time is that of the write's answer, so the moment has that write, and none that was called later. */
function checkReached(
  { clients, story }: World,
  { write, isByTime }: { write: AcknowledgedWrite; isByTime: boolean },
  { revision }: BackupManifest,
): void {
  const isTooLate = (one: AcknowledgedWrite) =>
    one.generationId === write.generationId && one.calledAtMs > write.atMs + 2 && one.revision <= revision;
  const isRight = isByTime
    ? revision >= write.revision && !clients.acknowledged.some(isTooLate)
    : revision === write.revision;
  if (!isRight)
    story.fail(
      'acknowledged writes are kept',
      `the moment of revision ${write.revision} has led to revision ${revision}`,
    );
}
