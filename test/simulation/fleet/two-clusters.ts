/** Days on which two consoles have each recovered the cluster: an opening that leads there, and the day's end. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readBackup } from '../../../electron/engine/backups/backup-file.ts';
import { recover } from './data-orders.ts';
import { keysInSnapshot } from './holdings.ts';
import { parseSnapshot } from './node/snapshot-bytes.ts';
import type { Opening } from './openings.ts';
import type { Operator } from './operator.ts';
import { atCluster, hostIdOf, type Order, previewed } from './order.ts';
import { remediesIn } from './remedies.ts';
import type { World } from './world.ts';

/** Longer than the opening. */
const AWAY_MS = 3_600_000;
const NOTICED_MS = 8000;
/** Together they outlast the lock of a killed console. */
const MAX_ROUNDS = 8;

/** Each console reaches one host, and recovers the cluster there while the other console is closed. */
export const rivalRecoveries: Opening = {
  size: 3,
  async play({ world, operator, nodes, addOperator }) {
    const operators = [operator, await addOperator()];
    for (const one of operators) one.close();
    for (const { host } of nodes) world.takeAway(host, AWAY_MS, 'loses power');
    for (const [at, one] of operators.entries()) {
      const host = nodes[at]?.host ?? '';
      world.bringBack(host);
      await sleep(NOTICED_MS);
      if (world.random.chance(0.3))
        await one.give(recover(), { killAt: { from: 'recover: Plan again', step: world.random.integer(1, 8) } });
      await one.give(recover());
      await sleep(NOTICED_MS);
      one.close();
      world.takeAway(host, AWAY_MS, 'loses power');
    }
    world.returnAll();
    await sleep(NOTICED_MS);
  },
};

/** Keeps either cluster as long as a status advises it. Then only one may run, and backups must have the other's writes. */
export async function keepOneCluster(world: World, operators: readonly Operator[]): Promise<void> {
  const { random, story, clients } = world;
  await sleep(NOTICED_MS);
  const before = world.generationsWithQuorum();
  const operator = random.pick(operators);
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const { found } = await operator.look();
    const advised = (found === null ? [] : remediesIn(found)).filter(({ kind }) => kind.startsWith('keepCluster'));
    if (advised.length === 0 && world.generationsWithQuorum().size < 2) break;
    const killAt = round === 0 && random.chance(0.5) ? { script: random.integer(1, 20) } : undefined;
    if (advised.length > 0) await operator.give(keep(random.pick(advised).host), { killAt });
    await sleep(NOTICED_MS * (1 + round));
  }
  if (before.size < 2) return;
  const after = world.generationsWithQuorum();
  if (after.size !== 1)
    return story.fail('the remedies lead to a serving cluster', `${after.size} of the two clusters have a quorum`);
  if (world.hasDamagedLog) return;
  story.count('checks of a cluster that was given up');
  const saved = await keysInGivenUpBackups(world);
  const lost = clients.acknowledged.filter(
    ({ generationId, key }) => before.has(generationId) && !after.has(generationId) && !saved.has(key),
  );
  if (lost.length > 0)
    story.fail('acknowledged writes are kept', `no backup has ${lost.length} writes of the cluster that was given up`);
}

/** `host`: one of the cluster to keep. Missing: the console's own cluster. */
function keep(host: string | undefined): Order {
  return {
    title: `keep ${host === undefined ? 'this cluster' : `the cluster on ${host}`}`,
    preview: atCluster((seat) => {
      const hostId = host === undefined ? undefined : hostIdOf(seat, host);
      return previewed(seat.calls, { kind: 'clusterKeep', clusterId: seat.clusterId, hostId });
    }),
  };
}

async function keysInGivenUpBackups({ folder }: World): Promise<Set<string>> {
  const keys: string[] = [];
  for (const path of globSync('**/given-up-*.backup', { cwd: folder })) {
    const chunks: Buffer[] = [];
    await readBackup(join(folder, path), async (chunk) => void chunks.push(Buffer.from(chunk)));
    keys.push(...(await keysInSnapshot(parseSnapshot(Buffer.concat(chunks)))));
  }
  return new Set(keys);
}
