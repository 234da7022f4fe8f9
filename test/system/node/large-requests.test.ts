/** Requests beyond the default limits, among real nodes with different settings and of different releases. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { MAX_REQUEST_BYTES } from '../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import * as pb from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { KvClient } from '../../fixtures/kv-client.ts';
import { PREVIOUS_RELEASE, releasedBundle, hasReleased } from '../../fixtures/released-bundle.ts';
import { createTestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

const WAIT_MS = 30_000;
const RULE = { slotInterval: 1024, minBytes: 0, maxSlots: 1024 };

function transact(client: KvClient, success: pb.RequestOp[]) {
  const codecs = { request: pb.TxnRequest, response: pb.TxnResponse };
  return client.call('/etcdserverpb.KV/Txn', codecs, { compare: [], success, failure: [] }, WAIT_MS);
}

const puts = (prefix: string, length: number) =>
  Array.from({ length }, (_, at) =>
    pb.RequestOp.create({ request: { $case: 'requestPut', value: { key: Buffer.from(`${prefix}/${at}`) } } }),
  );

test('every node applies requests above the default size limits, whatever its settings and release', {
  timeout: 180_000,
}, async ({ skip }) => {
  skip(!hasReleased(), 'the released version is not in this copy of the repository');
  const cluster = await createTestCluster(3, { electionTimeoutMs: 3000, snapshotRule: RULE });
  onTestFinished(() => cluster.close());
  const released = releasedBundle(PREVIOUS_RELEASE);
  const [raised, plain, last] = cluster.nodes as [TestNode, TestNode, TestNode];
  raised.editConfig((config) => Object.assign(config, { maxTxnOps: 2000, maxRequestBytes: MAX_REQUEST_BYTES }));
  // It usually leads, so that the large requests are forwarded to a node without these settings.
  plain.editConfig((config) => Object.assign(config, { electionTimeoutMs: 1000 }));
  for (const node of cluster.nodes) node.start(node.configPath, node === last ? released : undefined);
  const [client, plainClient] = [cluster.client(raised), cluster.client(plain)];
  onTestFinished(() => [client, plainClient].forEach((one) => one.close()));
  await cluster.level(cluster.nodes, WAIT_MS);

  // The nodes delete these in steps.
  for (let round = 0; round < 10; round++) await transact(client, puts(`small/${round}`, 128));
  const deletion = { key: Buffer.from('s'), rangeEnd: Buffer.from('t'), prevKv: false };
  await transact(client, [{ request: { $case: 'requestDeleteRange', value: deletion } }]);
  const fill = () => Promise.all(Array.from({ length: RULE.slotInterval }, () => client.put('filler', '', WAIT_MS)));
  await fill();
  const [own, theirs] = await until('snapshots', () =>
    [raised, last].map(({ dir }) => readFileSync(join(dir, 'data/snapshots/0000000000001024.snapshot'), 'base64')),
  );
  expect(own === theirs, 'both releases write the same snapshot').toBe(true);

  // It misses much log and little state, so it is offered the snapshot although the log is whole.
  await last.kill();
  const absent = { key: Buffer.alloc(2 ** 20, 'a'), rangeEnd: Buffer.alloc(0), prevKv: false };
  for (let round = 0; round < 18; round++)
    await transact(client, [{ request: { $case: 'requestDeleteRange', value: absent } }]);
  await fill();
  for (const node of [raised, plain]) await until('a snapshot', async () => (await node.sample()).snapshotSlot >= 2048);
  last.start(last.configPath, released);
  await cluster.level(cluster.nodes, WAIT_MS);
  expect(last.log).toContain('received a snapshot');

  await transact(client, puts('many', 2000));
  await expect(transact(client, puts('more', 2001))).rejects.toThrow('too many operations');
  await expect(transact(plainClient, puts('more', 129))).rejects.toThrow('too many operations');
  const value = 'x'.repeat(MAX_REQUEST_BYTES - 100);
  await until('the largest put', () => client.put('large', value, WAIT_MS).then(() => true), 2 * WAIT_MS);
  await expect(client.put('large', `${value}${'x'.repeat(100)}`, WAIT_MS)).rejects.toThrow('request is too large');
  await cluster.level(cluster.nodes, WAIT_MS);
  expect(await plainClient.get('many/1999', { timeoutMs: WAIT_MS })).toBe('');
  expect((await plainClient.get('large', { timeoutMs: WAIT_MS }))?.length).toBe(value.length);
  const lastClient = cluster.client(last);
  onTestFinished(() => lastClient.close());
  expect(await lastClient.get('many/1999', { timeoutMs: WAIT_MS })).toBe('');

  // A restarted node does not wait for a member that is down.
  await Promise.all([last.kill(), raised.kill()]);
  raised.start();
  await until('a large write', () => transact(client, puts('again', 129)), WAIT_MS);
});
