/** Real nodes with a cluster's settings: automatic compaction, the quota, and the port for metrics. */
import { afterEach, expect, test, vi } from 'vitest';
import * as pb from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import type { KvClient } from '../../fixtures/kv-client.ts';
import { createTestCluster, type TestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 120_000 });
const WAIT_MS = 30_000;

let cluster: TestCluster;
afterEach(() => cluster.close());

const statusAt = (client: KvClient) =>
  client.call(
    '/etcdserverpb.Maintenance/Status',
    { request: pb.StatusRequest, response: pb.StatusResponse },
    {},
    WAIT_MS,
  );
const put = (client: KvClient, value: string) =>
  until('a put', () => client.put('key', value, WAIT_MS).then(() => true), WAIT_MS);

function isCompacted(client: KvClient, revision: bigint): Promise<boolean> {
  const request = pb.RangeRequest.fromPartial({ key: Buffer.from('key'), revision, serializable: true });
  return client
    .call('/etcdserverpb.KV/Range', { request: pb.RangeRequest, response: pb.RangeResponse }, request, WAIT_MS)
    .then(
      () => false,
      (error: Error) => error.message.includes('has been compacted'),
    );
}

test('key history is compacted automatically on all nodes, also after the leader was killed', async () => {
  cluster = await createTestCluster(3, { autoCompaction: { mode: 'periodic', retentionMs: 1000 } });
  const first = await cluster.begin(WAIT_MS);
  const clients = cluster.clients(cluster.nodes.filter((node) => node !== first));
  const client = clients[0]!;
  for (const value of ['with the first leader', 'without it']) {
    await put(client, 'old');
    const { revision } = (await statusAt(client)).header!;
    await put(client, value);
    for (const one of clients) await until('a compaction', () => isCompacted(one, revision), WAIT_MS);
    expect(await client.get('key', { serializable: true, timeoutMs: WAIT_MS })).toBe(value);
    await first.kill();
  }
  for (const one of clients) one.close();
});

test('a node over its quota refuses puts and reports NOSPACE like etcd, until a compaction', async () => {
  const [port = 0] = await freePorts(1);
  const quotaBytes = 8 << 20;
  cluster = await createTestCluster(1, { quotaBytes, listenMetrics: { port } });
  const client = cluster.client(await cluster.begin(WAIT_MS));
  const metric = async (name: string) => {
    const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1]);
  };
  const fill = async () => {
    for (let count = 0; count < 200; count++) await client.put('key', '.'.repeat(200_000), WAIT_MS);
  };
  await expect(fill()).rejects.toThrow('database space exceeded');
  const { header, dbSize, errors } = await statusAt(client);
  expect(dbSize).toBeGreaterThan(quotaBytes);
  expect(errors).toEqual([`memberID:${header?.memberId} alarm:NOSPACE `]);
  expect(await metric('etcd_server_quota_backend_bytes')).toBe(quotaBytes);
  expect(await metric('etcd_mvcc_db_total_size_in_bytes')).toBe(Number(dbSize));

  const compaction = { revision: header!.revision - 1n, physical: false };
  await client.call(
    '/etcdserverpb.KV/Compact',
    { request: pb.CompactionRequest, response: pb.CompactionResponse },
    compaction,
    WAIT_MS,
  );
  await put(client, 'again');
  const after = await statusAt(client);
  expect(after.errors).toEqual([]);
  expect(after.dbSize).toBeLessThan(1 << 20);
  client.close();
});

test('the metrics port serves /health, /metrics and similar pages without a client certificate, but not the key-value API', async () => {
  const [port = 0] = await freePorts(1);
  cluster = await createTestCluster(1, { listenMetrics: { address: '127.0.0.1', port } });
  const node = await cluster.begin(WAIT_MS);
  const statusOf = async (path: string, init?: RequestInit) =>
    (await fetch(`http://127.0.0.1:${port}${path}`, init)).status;
  for (const path of ['/version', '/health?serializable=true', '/livez', '/readyz', '/metrics'])
    expect(await statusOf(path), path).toBe(200);
  expect(await statusOf('/v3/kv/range', { method: 'POST', body: '{"key":"AA=="}' })).toBe(404);
  node.signal('SIGTERM');
  expect(await node.exited()).toBe(0);
});
