/** Users on real nodes: through a killed leader and a restart, and with etcdctl. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { CONSOLE_USER } from '../../../cluster-node/shared/contract/clients/console-user.ts';
import { base64, enableAuth } from '../../fixtures/etcd/any-call.ts';
import { clientOf, etcdctlOf } from '../../fixtures/etcd/node-clients.ts';
import { hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { createTestCluster, type TestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 30_000 });

const WAIT_MS = 60_000;
const calm = { electionTimeoutMs: 1500 };
const own = { key: base64('a/1') };
const foreign = { key: base64('b/1') };

let cluster: TestCluster;
afterEach(() => cluster.close());

test('an auth token outlives the node that issued it, certificates name users, and no plaintext password is stored', async () => {
  cluster = await createTestCluster(3, calm);
  const leader = await cluster.begin(WAIT_MS);
  const first = await clientOf(cluster, leader);
  await until('all members known', () => first.must('auth/role/add', { name: `r${Date.now()}` }), WAIT_MS);
  await enableAuth(first);
  const alice = { token: await first.login('alice', 'secret of alice') };
  await expect(first.login('alice', 'secret of root')).rejects.toThrow('authentication failed');
  await leader.kill();
  for (const node of [...cluster.nodes.filter((one) => one !== leader), leader]) {
    if (node.hasEnded) node.start();
    await node.ready();
    const client = await clientOf(cluster, node);
    await until('a write', () => client.must('kv/put', own, alice), WAIT_MS);
    expect(await client.call('kv/range', { ...foreign, serializable: true }, alice)).toMatchObject({ code: 7 });
  }
  for (const way of ['grpc', 'json'] as const) {
    const codesAs = async (name: string) => {
      const client = await clientOf(cluster, leader, name);
      const answers = await Promise.all(
        [own, foreign].map((key) => client.call('kv/range', { ...key, serializable: true }, { way })),
      );
      return answers.map((answer) => answer['code'] ?? 0);
    };
    expect(await codesAs('operator')).toEqual([3, 3]);
    expect(await codesAs('alice')).toEqual([0, 7]);
    expect(await codesAs(CONSOLE_USER)).toEqual([0, 0]);
  }
  await leader.kill();
  const files = readdirSync(join(leader.dir, 'data'), { recursive: true, withFileTypes: true }).filter((one) =>
    one.isFile(),
  );
  const stored = Buffer.concat([
    Buffer.from(leader.log),
    ...files.map(({ parentPath, name }) => readFileSync(join(parentPath, name))),
  ]).toString('latin1');
  expect(['$2b$10$', 'secret of', alice.token].map((text) => stored.includes(text))).toEqual([true, false, false]);
});

test.skipIf(!hasEtcdctl)(
  'etcdctl sets up users, roles and authentication as the manual shows (skipped: no etcdctl where it is not installed)',
  async () => {
    cluster = await createTestCluster(1, calm);
    const etcdctl = await etcdctlOf(cluster, await cluster.begin(WAIT_MS));
    await etcdctl('user add root:sésame');
    await etcdctl('role add app');
    await etcdctl('role grant-permission app readwrite app/ --prefix');
    await etcdctl('user add app:pw');
    await etcdctl('user grant-role app app');
    expect(await etcdctl('auth enable')).toBe('Authentication Enabled');
    expect(await etcdctl('--user app:pw put app/x 1')).toBe('OK');
    expect(await etcdctl('--user app:pw lock app/lock echo held')).toBe('held');
    await expect(etcdctl('--user app:pw get other')).rejects.toThrow('permission denied');
    await expect(etcdctl('get app/x')).rejects.toThrow('user name is empty');
    expect(await etcdctl('--user root:sésame auth disable')).toBe('Authentication Disabled');
    expect(await etcdctl('get app/x')).toBe('app/x\n1');
  },
);
