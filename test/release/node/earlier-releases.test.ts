/** Releases that cannot run beside this one: their clusters are upgraded by stopping all nodes. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { COMMIT_OF, hasReleased, PREVIOUS_RELEASE, releasedBundle } from '../../fixtures/released-bundle.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 180_000 });

const WAIT_MS = 60_000;
const snapshotRule = { slotInterval: 1024, minBytes: 0, maxSlots: 1024 };
const releases = Object.entries(COMMIT_OF).filter(([, commit]) => commit !== PREVIOUS_RELEASE);

/** Reads the folder, because this program cannot read the samples of these releases. */
function newestSnapshotSlot({ dir }: TestNode): number {
  const names = readdirSync(join(dir, 'data/snapshots')).filter((name) => name.endsWith('.snapshot'));
  return Math.max(0, ...names.map((name) => Number.parseInt(name, 10)));
}

async function startOn(commit: string): Promise<TestCluster> {
  const cluster = await createTestCluster(3, { snapshotRule, electionTimeoutMs: 1500 });
  onTestFinished(() => cluster.close());
  const released = releasedBundle(commit);
  for (const node of cluster.nodes) node.start(node.configPath, released);
  return cluster;
}

it.runIf(hasReleased()).for(releases)(
  'this release opens the data of %s nodes that were killed under load',
  async ([, commit]) => {
    const cluster = await startOn(commit);
    const before = cluster.write(cluster.node(1), 'before', 32);
    await until('snapshots', () => cluster.nodes.every((node) => newestSnapshotSlot(node) > 0), WAIT_MS);
    await before.progress(100, WAIT_MS);
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    await before.stop();

    await cluster.begin(WAIT_MS);
    // The nodes compare the digests of their next snapshots.
    const slot = Math.max(...cluster.nodes.map(newestSnapshotSlot));
    const after = cluster.write(cluster.node(2), 'after', 32);
    await until('new snapshots', () => cluster.nodes.every((node) => newestSnapshotSlot(node) > slot), WAIT_MS);
    await after.stop();
    expect((await cluster.level(cluster.nodes, WAIT_MS)).flatMap(({ activeAlarms }) => activeAlarms)).toEqual([]);
    for (const node of cluster.nodes) {
      expect(node.log).not.toMatch(/differs|diverged|older copy/i);
      expect(await cluster.missingWrites(node, new Map([...before.acknowledged, ...after.acknowledged]))).toEqual([]);
    }
  },
);

it.runIf(hasReleased()).for([
  ['0.1.0', /speaks no protocol that this node supports/],
  ['0.4.0', /no application protocol/],
] as const)('an upgraded node refuses a peer that runs %s', async ([version, reason]) => {
  const cluster = await startOn(COMMIT_OF[version]);
  const upgraded = cluster.node(1);
  await upgraded.kill();
  upgraded.start();
  await until('the refusal', () => reason.test(upgraded.log), WAIT_MS);
  const { peers, believedLeader } = await until('a sample', () => upgraded.sample(), WAIT_MS);
  expect([peers.map(({ connected }) => connected), believedLeader]).toEqual([[false, false], 0]);
});
