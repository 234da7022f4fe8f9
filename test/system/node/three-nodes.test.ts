import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { DemoWriter } from '../../../electron/cli/demo/writer.ts';
import { expectQuick, measured } from '../../fixtures/measured.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

// Real processes on a machine that may be busy.
vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster(3);
  cluster.start();
  await Promise.all(cluster.nodes.map((node) => node.ready()));
});
afterAll(() => cluster.close());

const others = (node: TestNode) => cluster.nodes.filter((candidate) => candidate !== node);
const slotOf = (node: TestNode) => node.member.memberSlot;

async function expectNothingLost(writer: DemoWriter): Promise<void> {
  expect(writer.acknowledged.size).toBeGreaterThan(0);
  await cluster.level();
  for (const node of cluster.nodes) expect(await cluster.missingWrites(node, writer.acknowledged)).toEqual([]);
}

test('three nodes elect a leader and take writes at every node', async () => {
  const leader = await cluster.leader();
  for (const node of cluster.nodes) {
    const client = cluster.client(node);
    await client.put(`at-${node.member.name}`, 'written');
    expect(await client.get(`at-${node.member.name}`)).toBe('written');
    client.close();
  }
  await cluster.level();
  for (const node of cluster.nodes) {
    const client = cluster.client(node);
    for (const other of cluster.nodes)
      expect(await client.get(`at-${other.member.name}`, { serializable: true })).toBe('written');
    client.close();
  }
  expect(leader.log).toContain('becameLeader');
});

test('after kill -9 of the leader another one leads, writes go on, and the killed one catches up', async () => {
  const leader = await cluster.leader();
  const survivors = others(leader);
  const writer = cluster.write(survivors[0] as TestNode, 'kill');
  await until('first writes', () => writer.acknowledged.size > 20);
  const beganMs = performance.now();
  await leader.kill();
  const next = await cluster.leader(survivors);
  expect(next).not.toBe(leader);
  const before = writer.acknowledged.size;
  await until('writes under the new leader', () => writer.acknowledged.size > before + 20);
  const restartedAtMs = performance.now();
  leader.start();
  await leader.ready();
  await until('the killed node to catch up', async () => {
    const [mine, theirs] = await Promise.all([leader.sample(), next.sample()]);
    return theirs.appliedUpTo - mine.appliedUpTo < 10;
  });
  measured('catching up after kill -9', performance.now() - restartedAtMs, 'ms');
  await writer.stop();
  expectQuick('kill -9 of the leader, without an acknowledged write', writer.longestGapMs(beganMs), { limitMs: 5000 });
  await expectNothingLost(writer);
});

test('a node asked to stop hands leadership over first', async () => {
  const leader = await cluster.leader();
  const survivors = others(leader);
  const writer = cluster.write(survivors[0] as TestNode, 'stop');
  await until('first writes', () => writer.acknowledged.size > 20);
  const beganMs = performance.now();
  leader.signal('SIGTERM');
  expect(await leader.exited()).toBe(0);
  await cluster.leader(survivors);
  const before = writer.acknowledged.size;
  await until('writes under the new leader', () => writer.acknowledged.size > before + 20);
  await writer.stop();
  expectQuick('SIGTERM of the leader, without an acknowledged write', writer.longestGapMs(beganMs), { limitMs: 2000 });
  leader.start();
  await leader.ready();
  await expectNothingLost(writer);
});

test('a leadership transfer makes the requested member the leader, and loses no write', async () => {
  const target = others(await cluster.leader())[0] as TestNode;
  const writer = cluster.write(target, 'transfer');
  await until('first writes', () => writer.acknowledged.size > 20);
  const beganMs = performance.now();
  // On a machine that is very busy the lead may move by itself in the meantime: then whoever has it is asked.
  const leader = await until('a hand-over', async () => {
    const asked = await cluster.leader();
    if (asked === target) throw new Error('the target leads already');
    const answer = await asked.admin('transferLeadership', { target: slotOf(target), timeoutMs: 5000 });
    if (answer.outcome !== 'transferred') throw new Error(answer.reason);
    expect(answer.believedLeader).toBe(slotOf(target));
    return asked;
  });
  expect(await cluster.leader()).toBe(target);
  expect(await leader.admin('transferLeadership', { target: slotOf(target), timeoutMs: 5000 })).toMatchObject({
    outcome: 'notLeader',
    believedLeader: slotOf(target),
  });
  const before = writer.acknowledged.size;
  await until('writes under the new leader', () => writer.acknowledged.size > before + 20);
  await writer.stop();
  measured('transfer, without an acknowledged write', writer.longestGapMs(beganMs), 'ms');
  await expectNothingLost(writer);
});

test('a partitioned leader steps down, the majority keeps writing, and the injected partition expires by itself', async () => {
  const leader = await cluster.leader();
  const majority = others(leader);
  const writer = cluster.write(majority[0] as TestNode, 'cut');
  await until('first writes', () => writer.acknowledged.size > 20);
  const beganMs = performance.now();
  const links = majority.flatMap((node) => [
    { from: slotOf(leader), to: slotOf(node) },
    { from: slotOf(node), to: slotOf(leader) },
  ]);
  const lease = { faultId: 'f-cutcut01', fault: { kind: 'partition' as const, links }, ttlMs: 60_000 };
  // Only the cut-off node drops: it hears and says nothing, which is enough.
  await leader.admin('injectFault', lease);
  await cluster.leader(majority);
  await until('the old leader to step down', async () => (await leader.sample()).role !== 'leader');
  expect((await leader.sample()).quorumConnected).toBe(false);
  const before = writer.acknowledged.size;
  await until('writes in the majority', () => writer.acknowledged.size > before + 20);
  const client = cluster.client(leader);
  await expect(client.put('cut-off', 'never', 500)).rejects.toThrow(/UNAVAILABLE|DEADLINE_EXCEEDED/);
  client.close();
  const [active] = (await leader.admin('listFaults', {})).faults;
  expect(active).toMatchObject({ faultId: lease.faultId });
  expect(active?.droppedMessages).toBeGreaterThan(0);
  expect((await leader.sample()).peers.every((peer) => peer.connected)).toBe(true);

  // A short lease takes over, so that nothing above has to be quick.
  await leader.admin('injectFault', { ...lease, faultId: 'f-cutcut02', ttlMs: 1000 });
  await leader.admin('healFault', { faultId: lease.faultId });
  await until('the lease to end', async () => (await leader.admin('listFaults', {})).faults.length === 0);
  await writer.stop();
  measured('cut of the leader, without an acknowledged write', writer.longestGapMs(beganMs), 'ms');
  await expectNothingLost(writer);
  const { events } = await leader.admin('events', { boot: null, afterSequence: 0 });
  expect(events.map((event) => event.kind)).toEqual(
    expect.arrayContaining(['faultInjected', 'steppedDown', 'faultEnded', 'leaderChanged']),
  );
  // It may be handed leadership, for a better disk, but must not take it.
  const afterwards = events.slice(events.findLastIndex((event) => event.kind === 'faultEnded'));
  const campaigns = afterwards.filter((event) => event.kind === 'electionStarted');
  expect(campaigns.filter((event) => !event.text.includes('transferred'))).toEqual([]);
});

test('an injected fault can be lifted before it expires, and lifting it twice is not an error', async () => {
  const node = cluster.node(1);
  const links = [{ from: 1, to: 2 }];
  await node.admin('injectFault', { faultId: 'f-heal0001', fault: { kind: 'partition', links }, ttlMs: 60_000 });
  expect((await node.sample()).faults).toMatchObject([{ faultId: 'f-heal0001' }]);
  expect(await node.admin('healFault', { faultId: 'f-heal0001' })).toEqual({ healed: true });
  expect(await node.admin('healFault', { faultId: 'f-heal0001' })).toEqual({ healed: false });
  await cluster.level();
});

test('no acknowledged write is lost when all nodes are killed at once', async () => {
  const writer = cluster.write(cluster.node(1), 'crash');
  await until('writes', () => writer.acknowledged.size > 100);
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await writer.stop();
  await cluster.begin();
  await expectNothingLost(writer);
});
