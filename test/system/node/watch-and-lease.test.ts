/** Watchers and leases of three real nodes, whose leader is killed. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import * as pb from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { creation, keepAlive, watch } from '../../fixtures/conversation.ts';
import { createTestCluster, type TestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

const TTL_SECONDS = 3;
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster(3);
  await cluster.begin();
});
afterAll(() => cluster.close());

test('after a leader is killed, a resumed watch misses no event and a lease lasts until renewals stop', async () => {
  const leader = await cluster.leader();
  const [first, second] = cluster.nodes.filter((node) => node !== leader) as [typeof leader, typeof leader];
  const [writing, other] = [cluster.client(first), cluster.client(second)];
  const heard: string[] = [];
  let next = 2n;
  const follow = (client: typeof writing) => {
    const stream = watch(client.client);
    stream.send(creation('\0', { rangeEnd: Buffer.alloc(1), startRevision: next }));
    const take = () => {
      for (const { events } of stream.received.splice(0))
        for (const { type, kv } of events) {
          heard.push(`${type === 1 ? '-' : ''}${Buffer.from(kv?.key ?? []).toString()}`);
          next = (kv?.modRevision ?? 0n) + 1n;
        }
    };
    return { stream, take };
  };

  const grant = { request: pb.LeaseGrantRequest, response: pb.LeaseGrantResponse };
  const asked = { ID: 7n, TTL: BigInt(TTL_SECONDS) };
  await writing.call('/etcdserverpb.Lease/LeaseGrant', grant, asked, 5000);
  const leased = pb.PutRequest.create({ key: Buffer.from('leased'), value: Buffer.from('v'), lease: 7n });
  await writing.call('/etcdserverpb.KV/Put', { request: pb.PutRequest, response: pb.PutResponse }, leased, 5000);
  const holder = keepAlive(writing.client);
  const putAndRenew = async (at: number) => {
    await writing.put(`key-${at}`, 'v', 10_000);
    holder.send({ ID: 7n });
    expect((await holder.next()).TTL).toBe(BigInt(TTL_SECONDS));
  };

  const watching = follow(writing);
  for (let at = 0; at < 50; at++) await putAndRenew(at);
  await until('the first events', () => (watching.take(), heard.length === 51));
  watching.stream.close();

  await leader.kill();
  const stillThere = async () => (await writing.get('leased', { timeoutMs: 10_000 })) === 'v';
  const killedAtMs = performance.now();
  for (let at = 50; at < 100; at++) await putAndRenew(at);
  let renewedAtMs = 0;
  await until('twice its time', async () => {
    renewedAtMs = performance.now();
    holder.send({ ID: 7n });
    expect((await holder.next()).TTL).toBe(BigInt(TTL_SECONDS));
    expect(await stillThere()).toBe(true);
    return performance.now() > killedAtMs + 2 * TTL_SECONDS * 1000;
  });
  holder.close();
  const after = follow(other);
  await until('the end of the lease', () => (after.take(), heard.at(-1) === '-leased'));
  expect(performance.now() - renewedAtMs).toBeGreaterThan(TTL_SECONDS * 1000 - 500);
  expect(heard).toEqual(['leased', ...Array.from({ length: 100 }, (_, at) => `key-${at}`), '-leased']);
  after.stream.close();
  for (const client of [writing, other]) client.close();
});
