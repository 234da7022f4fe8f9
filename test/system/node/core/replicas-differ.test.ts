/** A disk forgets confirmed writes while a second node is down, so that two values are chosen for the same slots. */
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { PEER_DISKS_FILE } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../../fixtures/test-cluster.ts';
import { until } from '../../../fixtures/until.ts';
import { surveyDisk } from '../../../../cluster-node/programs/inspect/salvage/survey.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 30_000 });

let cluster: TestCluster;
afterEach(() => cluster.close());

const dataOf = (node: TestNode, name = '') => join(node.dir, 'data', name);
const alarmsOf = async (node: TestNode) =>
  (await node.sample()).activeAlarms.map(({ kind, memberSlot }) => `${kind} ${memberSlot ?? ''}`.trim());
const raises = (node: TestNode, alarm: string) =>
  until(`${alarm} at ${node.member.name}`, async () => (await alarmsOf(node)).includes(alarm));

async function write(node: TestNode, owner: string, count: number): Promise<void> {
  const client = cluster.client(node);
  let left = count;
  const work = async () => {
    while (left-- > 0) await until('a put', () => client.put('owner', owner).then(() => true));
  };
  await Promise.all(Array.from({ length: 32 }, work));
  client.close();
}

function read(node: TestNode, serializable = false): Promise<string | null> {
  const client = cluster.client(node);
  return client.get('owner', { serializable, timeoutMs: 10_000 }).finally(() => client.close());
}

async function restart(node: TestNode): Promise<void> {
  node.signal('SIGTERM');
  await node.exited();
  node.start();
  await node.ready();
}

/** Node 1 has acknowledged alice and is down, with node 3. The disk of node 2 has forgotten her. */
async function forgetAlice(count: number): Promise<[TestNode, TestNode, TestNode]> {
  const [keeper, forgetful, absent] = cluster.nodes as [TestNode, TestNode, TestNode];
  await cluster.begin();
  await write(keeper, 'nobody', 1);
  await cluster.level();
  await Promise.all([absent.kill(), forgetful.kill()]);
  const platter = join(cluster.root, 'platter');
  cpSync(dataOf(forgetful), platter, { recursive: true });
  forgetful.start();
  await write(keeper, 'alice', count);
  // A node notes its decided slots once in a heartbeat. What it has only accepted would be overwritten.
  const { appliedUpTo } = await keeper.sample();
  const noted = async () => (await surveyDisk({ dataDir: dataOf(keeper), stateDir: null })).chosenUpTo;
  await until('the note of the decided slots', async () => (await noted()) >= appliedUpTo);
  await forgetful.kill();
  keeper.signal('SIGTERM');
  await keeper.exited();
  rmSync(dataOf(forgetful), { recursive: true });
  cpSync(platter, dataOf(forgetful), { recursive: true });
  return [keeper, forgetful, absent];
}

/** The majority goes on with bob. Node 1 no longer knows how long the log of node 2 was, as after a power cut. */
async function diverge({ alices, bobs }: { alices: number; bobs: number }) {
  const nodes = await forgetAlice(alices);
  rmSync(dataOf(nodes[0], PEER_DISKS_FILE));
  for (const node of nodes.slice(1)) node.start();
  await write(nodes[1], 'bob', bobs);
  await cluster.level(nodes.slice(1));
  return nodes;
}

test('a diverged node whose snapshot is ahead of the majority serves no read, even after a restart', async () => {
  cluster = await createTestCluster(3, { snapshotRule: { slotInterval: 1024, minBytes: 0, maxSlots: 1024 } });
  const [odd, ...others] = await diverge({ alices: 1030, bobs: 2 });
  odd.start();
  await odd.ready();
  const { appliedUpTo } = await odd.sample();
  await expect(read(odd, true)).rejects.toThrow(/server stopped/);
  await raises(odd, 'logDiffers');
  await expect(read(odd)).rejects.toThrow(/server stopped/);
  for (const node of others) {
    await raises(node, 'peerLogDiffers 1');
    expect(await alarmsOf(node)).toEqual(['peerLogDiffers 1']);
    expect(await read(node)).toBe('bob');
    expect((await node.sample()).appliedUpTo).toBeLessThan(100);
  }
  await Promise.all(others.map((node) => node.kill()));
  await restart(odd);
  await expect(read(odd, true)).rejects.toThrow(/server stopped/);
  expect(await odd.sample()).toMatchObject({ appliedUpTo, votes: false });
});

test('two nodes that have decided different values for the same slots serve no client until the third node gives one of them a majority', async () => {
  cluster = await createTestCluster(3);
  const [odd, second, third] = await diverge({ alices: 3, bobs: 20 });
  third.signal('SIGTERM');
  await third.exited();
  // Otherwise it may remember that the third agreed with it, and that is a majority.
  await restart(second);
  odd.start();
  for (const node of [odd, second]) {
    await raises(node, 'logsSplit');
    await expect(read(node, true)).rejects.toThrow(/server stopped/);
  }
  third.start();
  await raises(odd, 'logDiffers');
  await write(second, 'carol', 1);
  expect([await alarmsOf(odd), await alarmsOf(second)]).toEqual([['logDiffers'], ['peerLogDiffers 1']]);
});

test('a peer reports a node whose disk lost synced writes, even after its log has grown again', async () => {
  cluster = await createTestCluster(3);
  const [witness, forgetful, third] = await forgetAlice(1);
  for (const node of [forgetful, third]) node.start();
  await write(forgetful, 'bob', 30);
  witness.start();
  await raises(witness, 'peerLog 2');
});
