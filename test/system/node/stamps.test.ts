/** Times and authors on real nodes, written by etcdctl. */
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { CONSOLE_USER } from '../../../cluster-node/shared/contract/clients/console-user.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { issueCertificate, userLeafRequest } from '../../../electron/engine/state/certificates/certificates.ts';
import { endpointOf } from '../../../electron/engine/state/store/records.ts';
import { base64 } from '../../fixtures/etcd/any-call.ts';
import { clientOf, etcdctlOf } from '../../fixtures/etcd/node-clients.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 30_000 });

let cluster: TestCluster;
afterEach(() => cluster.close());

async function connect(node: TestNode, name = CONSOLE_USER): Promise<EtcdClient> {
  const { certificate: cert, key } = await issueCertificate(cluster.authority, userLeafRequest(name), Date.now());
  const tls = { ca: cluster.authority.certificate, cert, key };
  const way = { endpoint: endpointOf(node.member), tls, operator: 'änn@desk', why: 'ticket 7\n100 %' };
  const client = new EtcdClient(way, { callMs: 30_000, connectMs: 30_000 });
  onTestFinished(() => client.close());
  return client;
}

/** Oldest first. */
async function stampsAt(node: TestNode, key: string) {
  const client = await connect(node);
  const request = { key, upTo: null, limit: 100, serializable: false };
  const { versions } = await until(`${node.member.name} to answer`, () => client.inspect('Versions', request));
  return versions.map(({ stamp }) => stamp).toReversed();
}

async function lead(node: TestNode): Promise<void> {
  await until(`${node.member.name} to lead`, async () => {
    const leader = await cluster.leader();
    if (leader !== node) await leader.admin('transferLeadership', { target: node.member.memberSlot, timeoutMs: 2000 });
    return leader === node;
  });
}

it("all nodes agree on each write's author and time, despite restarts and a leader's clock a day ahead", async () => {
  cluster = await createTestCluster(3, { recordChanges: true });
  const [wrong, second] = cluster.nodes as [TestNode, TestNode];
  wrong.nodeOptions = ['--import', 'data:text/javascript,const now=Date.now;Date.now=()=>now()+864e5'];
  await cluster.begin();
  await cluster.level();
  await lead(wrong);
  const beganUnixMs = Date.now();
  const etcdctl = await etcdctlOf(cluster, wrong);
  await etcdctl('put k client');
  await (await connect(second)).put('k', 'console');
  await (await connect(second, 'liar')).put('k', 'claims to be a console');
  const lease = (await etcdctl('lease grant 5')).split(' ')[1];
  await etcdctl(`put k leased --lease ${lease}`);
  await until('the lease to expire', async () => (await etcdctl('get k')) === '');
  for (const words of ['user add root:pw', 'user grant-role root root', 'user add bob:pw', 'role add k'])
    await etcdctl(words);
  for (const words of ['role grant-permission k readwrite k', 'user grant-role bob k', 'auth enable'])
    await etcdctl(words);
  await lead(second);
  await etcdctl('--user bob:pw put k user');

  const stamps = await stampsAt(second, 'k');
  const address = expect.stringMatching(/^127\./);
  const client = { kind: 'client', address, certificate: 'operator', user: null };
  expect(stamps.map((stamp) => stamp?.author)).toEqual([
    client,
    { kind: 'console', address, operator: 'änn@desk', why: 'ticket 7\n100 %' },
    { ...client, certificate: 'liar' },
    client,
    { kind: 'expiry', lease },
    { ...client, user: 'bob' },
  ]);
  // A reading of another node's clock is as late as its message.
  const times = [beganUnixMs - 10_000, ...stamps.map((stamp) => stamp!.atUnixMs), Date.now()];
  expect(times).toEqual(times.toSorted((a, b) => a - b));

  const stranger = await connect(second, 'bob');
  await expect(stranger.inspect('RevisionAt', { unixMs: 0, serializable: true })).rejects.toThrow('permission denied');
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  // A write waits at the wrong clock, which knows no other yet.
  wrong.start();
  const lone = await connect(wrong);
  await until('the lone node to answer', () => lone.get('k', { serializable: true }).then(() => true));
  const patient = await clientOf(cluster, wrong, CONSOLE_USER);
  const early = until('a leader', () => patient.must('kv/put', { key: base64('k') }));
  for (const node of cluster.nodes.slice(1)) node.start();
  await early;
  for (const node of cluster.nodes) expect((await stampsAt(node, 'k')).slice(0, stamps.length)).toEqual(stamps);
  expect((await stampsAt(wrong, 'k')).at(-1)?.atUnixMs).toBeLessThanOrEqual(Date.now());
});

it('turning on the recording of write authors in an existing cluster gives only later writes an author and a time', async () => {
  const snapshotRule = { slotInterval: 1024, minBytes: 0, maxSlots: 1024 };
  cluster = await createTestCluster(3, { snapshotRule });
  const [first, , last] = cluster.nodes as [TestNode, TestNode, TestNode];
  await cluster.begin();
  const client = await connect(first);
  const fill = () => Promise.all(Array.from({ length: 1100 }, () => client.put('filler', 'x')));
  await client.put('k', 'unrecorded');
  await fill();
  await cluster.level();
  expect(await stampsAt(first, 'k')).toEqual([null]);

  for (const node of cluster.nodes) {
    await node.kill();
    node.editConfig((config) => Object.assign(config, { recordChanges: true }));
    node.start();
    await node.ready();
  }
  await until('recording to begin', async () => {
    const found = await client.inspect('RevisionAt', { unixMs: Date.now(), serializable: false });
    return found.kind === 'known';
  });
  await cluster.level();
  await client.put('k', 'recorded');
  await fill();
  await until('snapshots with stamps', async () => (await cluster.level()).every((one) => one.snapshotSlot >= 2048));
  await last.kill();
  last.start();
  const stamps = await stampsAt(last, 'k');
  expect(stamps).toEqual([null, expect.objectContaining({ author: expect.objectContaining({ kind: 'console' }) })]);
  expect(await stampsAt(first, 'k')).toEqual(stamps);
  expect((await cluster.level()).flatMap(({ activeAlarms }) => activeAlarms)).toEqual([]);
});
