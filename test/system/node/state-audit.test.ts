/**
 * A node's memory is corrupted: its log matches the others, but its state does not. A test build flips one bit of a
 * stored value after it was checked and hashed. All other code is unchanged.
 */
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { etcdMemberIdOf } from '../../../cluster-node/server/api/services/basics/etcd-ids.ts';
import { AlarmType } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { nodeExitCodes } from '../../../cluster-node/shared/contract/common/exit-codes.ts';
import { buildNodeBundle } from '../../fixtures/node-bundle.ts';
import { createTestCluster, type TestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

// Real processes on a machine that may be busy.
vi.setConfig({ testTimeout: 90_000, hookTimeout: 60_000 });

const SABOTAGE = {
  file: 'cluster-node/kv/store.ts',
  instead: '    this.#noteChange(ref, ref);\n  }',
  put: `    this.#noteChange(ref, ref);
    if (Buffer.from(key).toString() === 'poisoned') this.versions.value(ref)[0] ^= 1;
  }`,
};

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster(3, { snapshotRule: { slotInterval: 1024, minBytes: 0, maxSlots: 1024 } });
});
afterAll(() => cluster.close());

test("a node whose state checksum differs from the majority's exits, and rebuilds its state on restart", async () => {
  const bad = cluster.node(3);
  const bundle = await buildNodeBundle(cluster.root, { name: 'sabotaged.cjs', sabotage: SABOTAGE });
  cluster.node(1).start();
  cluster.node(2).start();
  bad.start(bad.configPath, bundle);
  await cluster.leader();
  await cluster.node(1).ready();
  const client = cluster.client(cluster.node(1));
  await client.put('poisoned', 'value');
  const read = async () => {
    const own = cluster.client(bad);
    return own.get('poisoned', { serializable: true }).finally(() => own.close());
  };
  await until('the damage', async () => (await read()) === 'walue');
  const writer = cluster.write(cluster.node(1), 'on', 16);
  expect(await bad.exited()).toBe(nodeExitCodes.stateDiverged);
  expect(bad.log).toMatch(/this node differs from the majority in the full state checksum at slot \d+/);
  const alarms = await until('the others to say so', async () => {
    const samples = await Promise.all([1, 2].map((slot) => cluster.node(slot).sample()));
    return (
      samples.every((sample) => sample.activeAlarms.length > 0) && samples[0]?.activeAlarms.map(({ text }) => text)
    );
  });
  expect(alarms.join()).toMatch(/node-3 differs from the majority in the full state checksum at slot \d+/);
  const corrupt = { memberID: etcdMemberIdOf(bad.member.nodeId), alarm: AlarmType.CORRUPT };
  expect(await client.alarms()).toEqual([corrupt]);

  bad.start();
  await bad.ready();
  await until(
    'the others to take it back',
    async () => {
      const samples = await Promise.all([1, 2].map((slot) => cluster.node(slot).sample()));
      return samples.every((sample) => sample.activeAlarms.length === 0);
    },
    30_000,
  );
  expect(await client.alarms()).toEqual([]);
  await writer.stop();
  await cluster.level();
  expect(await read()).toBe('value');
  client.close();
});

test('peers refuse a node that runs on an older copy of its disk until the newest copy is back', async () => {
  const back = cluster.node(3);
  const [data, older, newest] = ['data', 'older', 'newest'].map((name) => join(back.dir, name)) as [
    string,
    string,
    string,
  ];
  const alarmed = async (member: number) => {
    const { activeAlarms } = await cluster.node(member).sample();
    return activeAlarms.some(({ text }) => /member 3 comes with an older copy of its disk/.test(text));
  };
  const copyTo = async (folder: string) => {
    await back.kill();
    cpSync(data, folder, { recursive: true });
    back.start();
    await back.ready();
    // It tells the others how long its log is when it connects.
    await until('its links to both', async () => (await back.sample()).peers.every(({ connected }) => connected));
    await cluster.level();
  };
  const startFrom = async (folder: string) => {
    await back.kill();
    rmSync(data, { recursive: true });
    renameSync(folder, data);
    back.start();
  };
  await copyTo(older);
  const client = cluster.client(cluster.node(1));
  for (let count = 0; count < 20; count++) await client.put('key', `value ${count}`, 10_000);
  client.close();
  await cluster.level();
  await copyTo(newest);
  await startFrom(older);
  for (const other of [1, 2]) await until(`node ${other} to say so`, () => alarmed(other));
  await until('the reason in its own log', () =>
    /refused by the peer: member 3 comes with an older copy/.test(back.log),
  );
  expect((await back.sample()).quorumConnected).toBe(false);
  await startFrom(newest);
  await back.ready();
  await cluster.level();
  for (const other of [1, 2]) await until(`node ${other} to take it back`, async () => !(await alarmed(other)));
});

test('a node with a wiped disk and its old certificates is not allowed to vote', async () => {
  const wiped = cluster.node(2);
  await wiped.kill();
  rmSync(join(wiped.dir, 'data'), { recursive: true });
  rmSync(join(wiped.dir, 'born.json'));
  wiped.start();
  await wiped.ready();
  const reason =
    /member 2 comes with another disk \([0-9a-f]{16}\) than it had \([0-9a-f]{16}\): what it promised is lost/;
  for (const other of [1, 3])
    await until(`node ${other} to say so`, async () =>
      (await cluster.node(other).sample()).activeAlarms.some(({ text }) => reason.test(text)),
    );
  // It is one of two that are left: nothing is decided on its word.
  await cluster.node(3).kill();
  const client = cluster.client(cluster.node(1));
  await expect(client.put('key', 'value', 3000)).rejects.toThrow(/no leader|timed out|DEADLINE|UNAVAILABLE/);
  client.close();
  expect((await wiped.sample()).decidedUpTo).toBe(0);
});
