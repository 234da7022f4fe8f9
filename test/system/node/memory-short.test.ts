/** A node that is short of memory refuses puts until keys are deleted and compacted. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import {
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
} from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { createTestCluster, type TestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 90_000, hookTimeout: 30_000 });

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster(1);
  cluster.node(1).nodeOptions = ['--max-old-space-size=256'];
  await cluster.begin();
});
afterAll(() => cluster.close());

test('a node refuses puts before it runs out of memory, and accepts them after a delete and compaction', async () => {
  const client = cluster.client(cluster.node(1));
  // Keys are what the heap holds, and two hundred megabytes of them more than it can.
  const longKey = (number: number) => `${number} `.padEnd(200_000, '.');
  let written = 0;
  await expect(
    (async () => {
      for (; written < 1000; written++) await client.put(longKey(written), '', 10_000);
    })(),
  ).rejects.toThrow('database space exceeded');
  expect(written).toBeGreaterThan(300);
  expect(await client.get(longKey(1), { timeoutMs: 10_000 })).toBe('');

  const everything = Buffer.alloc(1);
  const { header } = await client.call(
    '/etcdserverpb.KV/DeleteRange',
    { request: DeleteRangeRequest, response: DeleteRangeResponse },
    DeleteRangeRequest.fromPartial({ key: everything, rangeEnd: everything }),
    10_000,
  );
  const compact = (revision: bigint) =>
    client.call(
      '/etcdserverpb.KV/Compact',
      { request: CompactionRequest, response: CompactionResponse },
      CompactionRequest.fromPartial({ revision }),
      10_000,
    );
  await compact(header?.revision ?? 0n);
  // The deletions themselves stay until there is a later change, so one is let through.
  await client.put('a', 'later', 10_000);
  await compact((header?.revision ?? 0n) + 1n);
  // Two, because one is let through after the compaction even while what was compacted is still being swept.
  await until('room for more', async () => {
    await client.put('a', 'and');
    await client.put('a', 'more');
    return true;
  });
  await client.put(longKey(1), 'again', 10_000);
  client.close();
});
