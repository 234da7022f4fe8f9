/** What other programs do to a running node: they delete its files, and use up its file descriptors. */
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, renameSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import type { AlarmKind } from '../../../../cluster-node/shared/contract/common/alarms.ts';
import { serializeDuties } from '../../../../cluster-node/shared/contract/services/duties.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../../fixtures/test-cluster.ts';
import { until } from '../../../fixtures/until.ts';

// Real processes on a machine that may be busy.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 60_000 });

let cluster: TestCluster;
afterEach(() => cluster.close());

const dataOf = (node: TestNode, ...names: string[]) => join(node.dir, 'data', ...names);
const filesIn = (node: TestNode, folder: string) =>
  readdirSync(dataOf(node, folder)).map((name) => dataOf(node, folder, name));
const rewritesOf = (node: TestNode) => node.log.split('alarm cleared: the state is durable again').length - 1;
const alarmOf = async (node: TestNode, wanted: AlarmKind) =>
  (await node.sample()).activeAlarms.find(({ kind }) => kind === wanted);

async function restartAll(): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await cluster.begin();
}

test('three nodes whose logs are deleted at once under load lose no acknowledged write', async () => {
  cluster = await createTestCluster(3);
  const writer = cluster.write(await cluster.begin(), 'k', 4);
  await until('writes', () => writer.acknowledged.size > 50);
  for (const node of cluster.nodes) for (const file of filesIn(node, 'log')) rmSync(file);
  await until('rewritten files', () => cluster.nodes.every((node) => rewritesOf(node) > 0));
  const before = writer.acknowledged.size;
  await until('further writes', () => writer.acknowledged.size > before + 50);
  expect((await alarmOf(cluster.node(1), 'filesRewritten'))?.text).toMatch(/log\/0+1\.log gone/);
  await writer.stop();
  await restartAll();
  await cluster.level();
  for (const node of cluster.nodes) expect(await cluster.missingWrites(node, writer.acknowledged)).toEqual([]);
});

test('a single node rewrites deleted data files, and acknowledges no write while it cannot', async () => {
  cluster = await createTestCluster(1);
  const node = await cluster.begin();
  const written = new Map<string, string>();
  const put = async (key: string, timeoutMs = 20_000) => {
    const client = cluster.client(node);
    await client.put(key, 'v', timeoutMs).finally(() => client.close());
    written.set(key, 'v');
  };
  const losses: Record<string, () => unknown> = {
    'cut short': () => filesIn(node, 'log').forEach((file) => truncateSync(file)),
    'written over, with the same size': () => {
      const [file] = filesIn(node, 'log') as [string];
      writeFileSync(file, Buffer.alloc(statSync(file).size), { flag: 'r+' });
    },
    'the snapshot replaced': () => {
      cpSync(dataOf(node, 'superblock'), dataOf(node, 'other'));
      renameSync(dataOf(node, 'other'), filesIn(node, 'snapshots').sort().at(-1) as string);
    },
    'the whole folder deleted': () => rmSync(dataOf(node), { recursive: true, maxRetries: 3 }),
  };
  for (const [name, lose] of Object.entries(losses)) {
    await put(`before ${name}`);
    const before = rewritesOf(node);
    await lose();
    await until(`a rewrite after: ${name}`, () => rewritesOf(node) > before);
  }

  renameSync(dataOf(node), join(node.dir, 'elsewhere'));
  await until('the alarm', async () => (await alarmOf(node, 'filesLost'))?.text.includes('put it back'));
  await expect(put('while it is away', 500)).rejects.toThrow(/deadline|timed out/i);
  expect((await node.sample()).votes).toBe(false);
  renameSync(join(node.dir, 'elsewhere'), dataOf(node));
  await put('when it is back');
  await restartAll();

  // No look comes between this and the stop.
  for (const file of filesIn(node, 'log')) rmSync(file);
  node.signal('SIGTERM');
  await node.exited();
  await cluster.begin();
  expect(await cluster.missingWrites(node, written)).toEqual([]);
});

test('alarms for exhausted file descriptors and a failed snapshot clear without a restart', async () => {
  cluster = await createTestCluster(1, { snapshotRule: { slotInterval: 1024, minBytes: 1, maxSlots: 1024 } });
  // With a receiver, the node samples itself all the time. This one has no URL, so nothing is sent.
  const alerts = {
    receivers: [{ name: 'chat', kind: 'webhook' as const, origin: 'http://127.0.0.1' }],
    silences: [],
    afterMs: 1000,
  };
  writeFileSync(
    join(cluster.node(1).dir, 'duties.json'),
    serializeDuties({ duties: { revision: 1, alerts }, secrets: {} }),
  );
  const node = await cluster.begin();
  await until('its alerts', async () => (await node.sample()).alerts);
  const limitTo = (files: number) => execFileSync('prlimit', ['--pid', String(node.pid), `--nofile=${files}:`]);
  const client = cluster.client(node);
  await client.put('first', 'v');

  limitTo(96);
  const knock = () => connect(node.member.clientPort, node.member.address).on('error', () => undefined);
  const leaked: ReturnType<typeof knock>[] = [];
  await until('refused connections', () => {
    leaked.push(...Array.from({ length: 10 }, knock));
    return node.log.includes('file descriptors are running out');
  });
  for (const socket of leaked) socket.destroy();

  // With no descriptor at all, the log cannot go on to its second segment.
  limitTo(3);
  const large = (async () => {
    for (let count = 0; count < 18; count++)
      await client.put('large', 'x'.repeat(1 << 20), 60_000).catch(() => undefined);
  })();
  await until('a stalled log', () => node.log.includes('no file descriptor is left for the log'));
  limitTo(1024);
  await large;

  const obstacle = dataOf(node, 'snapshots', 'writing.tmp');
  // The large puts may have started a snapshot, which has this name until it is written.
  await until('the obstacle', () =>
    mkdir(obstacle).then(
      () => true,
      () => false,
    ),
  );
  const writer = cluster.write(node, 'k', 32);
  await until('a failed snapshot', () => alarmOf(node, 'snapshotFailed'), 60_000);
  await writer.stop();
  rmSync(obstacle, { recursive: true });
  await until('no alarm', async () => (await node.sample()).activeAlarms.length === 0);
  client.close();
  expect((await node.sample()).snapshotSlot).toBeGreaterThanOrEqual(1024);
  expect(await cluster.missingWrites(node, writer.acknowledged)).toEqual([]);
});
