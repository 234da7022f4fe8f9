/** No layer of a real node adds a round trip to those of the core (cluster-node/paxos/message-delays.test.ts). */
import { afterEach, expect, test, vi } from 'vitest';
import * as lock from '../../../cluster-node/shared/contract/etcd/lock.ts';
import * as pb from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { creation, keepAlive, watch } from '../../fixtures/conversation.ts';
import { delayLinksFrom } from '../../fixtures/slow-links.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 60_000 });

/** Far more than a request's own work, even on a busy machine. */
const ONE_WAY_MS = 100;
const ATTEMPTS = 4;
const TIMEOUT_MS = 10_000;
const LEASE = 7n;
let cluster: TestCluster;
afterEach(() => cluster.close());

/** The whole one-way delays of the fastest attempt. */
async function delaysOf(attempt: () => Promise<number>): Promise<number> {
  const timesMs: number[] = [];
  while (timesMs.length < ATTEMPTS) timesMs.push(await attempt());
  return Math.round(Math.min(...timesMs) / ONE_WAY_MS - 0.4);
}

async function timed(act: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await act();
  return performance.now() - startMs;
}

test.for([
  { voters: 3, delays: { put: 2, txn: 2, read: 2, renewal: 2, lockAndUnlock: 4, event: 1 } },
  { voters: 5, delays: { put: 3, txn: 3, read: 2, renewal: 3, lockAndUnlock: 6, event: 2 } },
])('a follower of $voters voters serves requests in the minimum of message delays', async ({ voters, delays }) => {
  cluster = await createTestCluster(voters, { electionTimeoutMs: 3000 });
  const leader = await cluster.begin(30_000);
  for (const node of cluster.nodes) await delayLinksFrom(cluster, node, ONE_WAY_MS);
  const atLeader = cluster.client(leader);
  const client = cluster.client(cluster.nodes.find((node) => node !== leader) as TestNode);
  const grantTypes = { request: pb.LeaseGrantRequest, response: pb.LeaseGrantResponse };
  await client.call('/etcdserverpb.Lease/LeaseGrant', grantTypes, { ID: LEASE, TTL: 120n }, TIMEOUT_MS);
  const put = pb.PutRequest.create({ key: Buffer.from('key'), value: Buffer.from('v') });
  const txn = pb.TxnRequest.create({ success: [{ request: { $case: 'requestPut', value: put } }] });
  const txnTypes = { request: pb.TxnRequest, response: pb.TxnResponse };
  const holder = keepAlive(client.client);
  const renew = () => {
    holder.send({ ID: LEASE });
    return holder.next();
  };
  const lockAndUnlock = async () => {
    const types = { request: lock.LockRequest, response: lock.LockResponse };
    const { key } = await client.call('/v3lockpb.Lock/Lock', types, { name: put.key, lease: LEASE }, TIMEOUT_MS);
    const unlockTypes = { request: lock.UnlockRequest, response: lock.UnlockResponse };
    await client.call('/v3lockpb.Lock/Unlock', unlockTypes, { key }, TIMEOUT_MS);
  };
  const requests = {
    put: await delaysOf(() => timed(() => client.put('key', 'v', TIMEOUT_MS))),
    txn: await delaysOf(() => timed(() => client.call('/etcdserverpb.KV/Txn', txnTypes, txn, TIMEOUT_MS))),
    read: await delaysOf(() => timed(() => client.get('key', { timeoutMs: TIMEOUT_MS }))),
    renewal: await delaysOf(() => timed(renew)),
    lockAndUnlock: await delaysOf(() => timed(lockAndUnlock)),
  };
  const watcher = watch(client.client);
  watcher.send(creation('watched'));
  await watcher.next();
  const event = await delaysOf(async () => {
    const [, ms] = await Promise.all([atLeader.put('watched', 'v', TIMEOUT_MS), timed(() => watcher.next())]);
    return ms;
  });
  for (const open of [holder, watcher, client, atLeader]) open.close();
  expect({ ...requests, event }).toEqual(delays);
});
