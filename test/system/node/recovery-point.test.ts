/**
 * The recovery point in the status can be restored without the hosts: by a new console, from a copy of the destination,
 * and with only the current key. SYNOD_CRASH_SEED selects another order of events.
 */
import { chmodSync, globSync, rmSync, statSync, truncateSync } from 'node:fs';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Random } from '../../../cluster-node/shared/basics/random.ts';
import { crashSeed } from '../../fixtures/crash/patience.ts';
import {
  buildResources,
  type EngineUnderTest,
  makeStateDir,
  startEngine,
} from '../../fixtures/engine/engine-under-test.ts';
import type { TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';
import { BackupSite } from './backup-site.ts';

const PATIENCE_MS = 180_000;
const stateDir = makeStateDir();
let under: EngineUnderTest;
beforeAll(async () => void (under = await startEngine(stateDir, await buildResources(join(stateDir, 'dist')))));
afterAll(() => under.engine.close());

async function restoredRevision({ path, identity }: BackupSite): Promise<number> {
  const from = join(stateDir, 'copy');
  rmSync(from, { recursive: true, force: true });
  // Its exit code does not matter: unfinished files may vanish meanwhile.
  spawnSync('cp', ['-r', path, from]);
  for await (const event of await under.client.restores.replay({ from, identity, target: { kind: 'latest' } }))
    if (event.kind === 'done' && event.manifest) return event.manifest.revision;
  throw new Error('the replay has no result');
}

/** Returns whether the status promises anything. */
async function expectPromiseKept(site: BackupSite): Promise<boolean> {
  const { promised } = await site.status();
  if (promised === null) return false;
  expect(await restoredRevision(site)).toBeGreaterThanOrEqual(promised);
  return true;
}

const verified = (site: BackupSite, revision = 1) =>
  until(
    `revision ${revision} to be verified`,
    async () => ((await site.status()).promised ?? 0) >= revision,
    PATIENCE_MS,
  );
const reported = (site: BackupSite, words: string) =>
  until(`the status to say "${words}"`, async () => (await site.status()).problem?.text.includes(words), PATIENCE_MS);

async function stop(node: TestNode): Promise<void> {
  node.signal('SIGTERM');
  expect(await node.exited()).toBe(0);
}

/** Each leaves a destination that works, or that the nodes can repair. */
const events: Record<string, (site: BackupSite, random: Random) => Promise<unknown>> = {
  'a new key': (site) => site.replaceKey(),
  'a new member': (site) => site.replaceFollower(),
  async 'a killed node'(site, random) {
    const node = random.pick(site.members);
    await node.kill();
    await site.put();
    site.start(node);
  },
  async 'local disks'(site) {
    site.sendTo('local');
    await reported(site, 'not shared');
    expect(await expectPromiseKept(site)).toBe(false);
    site.sendTo('setgid');
  },
  async 'a share without a common group'(site) {
    site.sendTo('withoutGroup');
    await reported(site, 'permission denied');
    expect(await expectPromiseKept(site)).toBe(false);
    site.sendTo('group');
  },
  async 'an outage of the share'(site, random) {
    const [{ mode }, node] = [statSync(site.path), random.pick(site.members)];
    chmodSync(site.path, 0);
    await site.put();
    await stop(node);
    site.start(node);
    await reported(site, 'cannot read');
    await expectPromiseKept(site);
    chmodSync(site.path, mode);
  },
  async 'truncated segments'(site) {
    await verified(site, await site.put());
    for (const path of globSync(join(site.path, '*.log/*.age'))) truncateSync(path, statSync(path).size - 1);
    // Damage to a verified file is found by the next check.
    await verified(site, await site.put());
  },
};

it.skipIf(process.getuid?.() !== 0)(
  `the backup destination alone restores at least the revision that the status reports as backed up (seed ${crashSeed})`,
  { timeout: 900_000 },
  async () => {
    const [site, random] = [await BackupSite.open(), new Random(crashSeed)];
    await site.replaceKey();
    site.sendTo(random.pick(['setgid', 'group'] as const));
    await verified(site);
    const order = Object.entries(events).map((entry) => ({ entry, place: random.next() }));
    for (const {
      entry: [name, happen],
    } of order.sort((a, b) => a.place - b.place)) {
      process.stdout.write(`next: ${name}\n`);
      await site.put();
      await happen(site, random);
      await expectPromiseKept(site);
      await verified(site, random.next() < 0.3 ? await site.put() : 1);
      await expectPromiseKept(site);
    }

    // A planned stop of all nodes archives the writes since the last segment.
    await verified(site, await site.put());
    expect(await expectPromiseKept(site)).toBe(true);
    const last = await site.put();
    await Promise.all(site.members.map(stop));
    expect(await restoredRevision(site), site.members.map(({ log }) => log.slice(-1000)).join('\n')).toBe(last);
  },
);
