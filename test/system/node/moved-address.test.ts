/**
 * Nodes get new addresses. A moved node announces its address, and if all move, their configuration files supply them.
 */
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster(3);
  await cluster.begin();
});
afterAll(() => cluster.close());

/** Its file says where on this computer each node is by now, in their order; null: where it was. */
function tell(node: TestNode, addresses: readonly (string | null)[]): void {
  const contacts = cluster.nodes.flatMap(({ member }, at) => {
    const address = addresses[at] ?? null;
    return address === null ? [] : [{ ...member, address }];
  });
  node.editConfig((config) => Object.assign(config, { contacts }));
}

const expectReachedByAll = () =>
  until('every node connected with every other', async () => {
    const samples = await Promise.all(cluster.nodes.map((node) => node.sample()));
    return samples.every(({ peers }) => peers.every(({ connected }) => connected));
  });

test('a node that changes its address is found by its peers without their restart', async () => {
  const third = cluster.node(3);
  await third.kill();
  const pids = cluster.nodes.slice(0, 2).map(({ pid }) => pid);
  tell(third, [null, null, '127.0.0.3']);
  third.start();
  await third.ready();
  await expectReachedByAll();
  await cluster.level();
  expect(cluster.nodes.slice(0, 2).map(({ pid }) => pid)).toEqual(pids);
  const client = cluster.client(cluster.node(1));
  await client.put('moved', 'one', 10_000);
  client.close();
});

test("a node that is configured too early with its peers' new addresses still reaches the old ones", async () => {
  const first = cluster.node(1);
  await first.kill();
  tell(first, ['127.0.0.5', '127.0.0.5', '127.0.0.3']);
  first.start();
  await first.ready();
  await expectReachedByAll();
  await cluster.level();
});

test('when all nodes change addresses at once, they find each other through their configuration files', async () => {
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) tell(node, ['127.0.0.4', '127.0.0.4', '127.0.0.4']);
  cluster.start();
  await Promise.all(cluster.nodes.map((node) => node.ready()));
  await expectReachedByAll();
  const [sample] = await cluster.level();
  expect(sample?.configuration.configId).toBe(1);
});
