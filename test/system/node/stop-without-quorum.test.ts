/** Clients that wait at a node without a quorum. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 30_000 });

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster(3);
  await cluster.begin();
});
afterAll(() => cluster.close());

test('without a quorum, requests wait for a leader unless they require one or reach their deadline', async () => {
  const [alone, ...others] = cluster.nodes as [TestNode, ...TestNode[]];
  const [patient, impatient] = [cluster.client(alone), cluster.client(alone)];
  patient.headers = {};
  await patient.put('before', 'kept', 20_000);
  for (const node of others) node.signal('SIGSTOP');
  await until('no quorum', async () => {
    const { believedLeader, quorumConnected } = await alone.sample();
    return believedLeader === 0 && !quorumConnected;
  });
  const waiting = Promise.all([patient.put('during', 'kept', 20_000), patient.get('before', { timeoutMs: 20_000 })]);
  await Promise.all([
    expect(patient.put('late', 'dropped', 300)).rejects.toThrow(/DEADLINE|timed out/),
    expect(impatient.put('late', 'dropped', 20_000)).rejects.toThrow('no leader'),
  ]);
  for (const node of others) node.signal('SIGCONT');
  expect(await waiting).toEqual([undefined, 'kept']);
  expect(await patient.get('late', { timeoutMs: 20_000 })).toBeNull();
  for (const client of [patient, impatient]) client.close();
});

test('a node that is stopped without a quorum answers its pending puts with a timeout before it exits', async () => {
  const leader = await cluster.leader();
  const client = cluster.client(leader);
  await client.put('a', 'first', 10_000);
  for (const node of cluster.nodes) if (node !== leader) node.signal('SIGSTOP');
  const waiting = Promise.allSettled(['b', 'c'].map((key) => client.put(key, 'in vain', 20_000)));
  await until('puts that wait', async () => (await leader.sample()).queues.pendingRequests >= 2);
  leader.signal('SIGTERM');
  const outcomes = await waiting;
  client.close();
  // Whether they happened is not known: the others may have them.
  expect(outcomes).toMatchObject(
    ['b', 'c'].map(() => ({ reason: { details: expect.stringMatching(/request timed out/) } })),
  );
  expect(await leader.exited()).toBe(0);
});
