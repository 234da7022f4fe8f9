/** The disk corrupts decided entries that a lagging peer needs, while their node runs. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { nodeExitCodes } from '../../../cluster-node/shared/contract/common/exit-codes.ts';
import { inspect, rot } from '../../fixtures/data-folder.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';

// Real processes on a machine that may be busy.
vi.setConfig({ testTimeout: 90_000, hookTimeout: 60_000 });

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster(3);
  await cluster.begin();
});
afterAll(() => cluster.close());

test('a running node that reads a corrupt log entry exits, and repairs it at the next start without loss', async () => {
  const [first, second, away] = [cluster.node(1), cluster.node(2), cluster.node(3)];
  away.signal('SIGTERM');
  await away.exited();
  await cluster.leader([first, second]);
  const client = cluster.client(first);
  const written = new Map(Array.from({ length: 60 }, (_, index) => [`key-${index}`, `value ${index}`]));
  for (const [key, value] of written) await client.put(key, value, 10_000);
  client.close();

  // Once started again they have the decided entries on disk only. Each loses another one while it runs.
  const reports = [];
  for (const node of [first, second]) {
    node.signal('SIGTERM');
    await node.exited();
    reports.push(inspect(node).report);
  }
  for (const node of [first, second]) node.start();
  await cluster.leader([first, second]);
  rot(first, reports[0] as (typeof reports)[0], { slots: [20], part: 'value' });
  rot(second, reports[1] as (typeof reports)[0], { slots: [40], part: 'value' });

  // What a person asks to see tells the damage, and harms nobody.
  const { slots } = await first.admin('heldSlots', { fromSlot: 1, count: 60 });
  expect(slots.filter(({ state }) => state === 'faulty').map(({ slot }) => slot)).toEqual([20]);
  expect((await first.admin('heldValue', { slot: 20 })).value).toBeNull();
  expect((await second.admin('heldValue', { slot: 20 })).value).toMatchObject({ kind: 'command', operationCount: 1 });

  const exits: (number | null)[] = [];
  const level = new AbortController();
  const keep = async (node: TestNode) => {
    for (;;) {
      const code = await node.exited();
      if (level.signal.aborted) return;
      exits.push(code);
      node.start();
    }
  };
  const kept = [keep(first), keep(second)];
  away.start();
  await cluster.level(cluster.nodes, 40_000);
  level.abort();
  expect(exits.length).toBeGreaterThan(0);
  expect(new Set(exits)).toEqual(new Set([nodeExitCodes.entryDamaged]));
  for (const node of cluster.nodes) expect(await cluster.missingWrites(node, written)).toEqual([]);
  await cluster.close();
  await Promise.all(kept);
});
