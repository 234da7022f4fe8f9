/** Real nodes whose client certificates are optional. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import http2 from 'node:http2';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { createClientServer } from '../../../cluster-node/server/api/client-server.ts';
import { gatewayCalls } from '../../../cluster-node/server/api/transport/http/gateway-calls.ts';
import { grpcFrame } from '../../../cluster-node/server/api/transport/grpc/framing.ts';
import { CONSOLE_USER } from '../../../cluster-node/shared/contract/clients/console-user.ts';
import {
  createCertificateAuthority,
  issueCertificate,
  userLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { endpointOf } from '../../../electron/engine/state/store/records.ts';
import { AnyClient, base64, enableAuth } from '../../fixtures/etcd/any-call.ts';
import { clientOf } from '../../fixtures/etcd/node-clients.ts';
import { ETCDCTL } from '../../fixtures/etcd/real-etcd.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 90_000 });

const WAIT_MS = 60_000;
const own = { key: base64('a/1') };
const OPEN = ['Authenticate', 'MemberList', 'Status'];

let cluster: TestCluster;
let node: TestNode;
beforeAll(async () => {
  cluster = await createTestCluster(3, { electionTimeoutMs: 1500, clientCertificates: 'optional' });
  node = await cluster.begin(WAIT_MS);
});
afterAll(() => cluster.close());

function anonymous(to = node, pair = { certificate: '', key: '' }): AnyClient {
  const tls = { ca: cluster.authority.certificate, cert: pair.certificate, key: pair.key };
  const client = new AnyClient({ endpoint: endpointOf(to.member), tls });
  onTestFinished(() => client.close());
  return client;
}

/** The gRPC status of an empty request, or the HTTP status of a page. */
function statusOf(path: string, isGrpc: boolean): Promise<unknown> {
  const session = http2.connect(endpointOf(node.member), { ca: cluster.authority.certificate });
  const headers = isGrpc && { ':method': 'POST', 'content-type': 'application/grpc', 'user-agent': 'test' };
  return new Promise((resolve) => {
    const stream = session.on('error', () => resolve('closed')).request({ ':path': path, ...headers });
    stream.on('response', (first) =>
      isGrpc ? first['grpc-status'] && resolve(first['grpc-status']) : resolve(first[':status']),
    );
    stream
      .on('data', () => resolve('answered'))
      .on('error', () => resolve('closed'))
      .on('close', () => resolve('closed'));
    if (isGrpc) stream.end(grpcFrame(new Uint8Array()));
  }).finally(() => session.destroy());
}

test('with client certificates optional but authentication off, a connection without a certificate is closed', async () => {
  expect([await statusOf('/version', false), await statusOf('/etcdserverpb.KV/Range', true)]).toEqual([
    'closed',
    'closed',
  ]);
});

test('with optional client certificates, authentication cannot be disabled through the API', async () => {
  const first = await clientOf(cluster, node);
  await until('all members known', () => first.must('auth/role/add', { name: `r${Date.now()}` }), WAIT_MS);
  await enableAuth(first);
  const root = await clientOf(cluster, node, CONSOLE_USER);
  expect(await root.call('auth/disable')).toMatchObject({ code: 9, message: expect.stringContaining('optional') });
});

test.for([undefined, '999999.1.cm9vdA.forged'])(
  "a client with no certificate and the token %s can make only a library's start-up calls",
  async (token) => {
    const client = anonymous();
    const passed = new Set<string>();
    for (const [path, { rpc }] of gatewayCalls)
      for (const way of path.startsWith('/v3/') ? (['grpc', 'json'] as const) : []) {
        const answer = await client.call(path.slice('/v3/'.length), { create_request: own }, { way, token });
        if (!/user name is empty|invalid auth token/.test(String(answer['message'] ?? answer['cancel_reason'])))
          passed.add(rpc.split('/').at(-1) ?? '');
      }
    expect([...passed].toSorted()).toEqual(OPEN);
  },
);

test('an anonymous client gets only the member list, status, health and version, and no metrics', async () => {
  const port = new SingleMachinePort();
  await createClientServer(port, null).close(0);
  const paths = [...port.meter.methods.keys()].filter((path) => path.startsWith('/'));
  expect(paths).toEqual(expect.arrayContaining(['/etcdserverpb.Maintenance/Snapshot', '/synod.Inspection/Access']));
  const answering = [];
  for (const path of paths) if ((await statusOf(path, true)) === 'answered') answering.push(path);
  expect(answering.toSorted()).toEqual([
    '/etcdserverpb.Cluster/MemberList',
    '/etcdserverpb.Maintenance/Status',
    '/grpc.health.v1.Health/Check',
    '/grpc.health.v1.Health/Watch',
  ]);
  expect([await statusOf('/version', false), await statusOf('/metrics', false)]).toEqual([200, 403]);
});

test('a certificate that no trusted CA has signed is refused, whatever it names', async () => {
  const foreign = await createCertificateAuthority('c-foreign1', Date.now());
  const pair = await issueCertificate(foreign, userLeafRequest(CONSOLE_USER), Date.now());
  await expect(anonymous(node, pair).must('kv/range', own, { way: 'json' })).rejects.toThrow(
    /ECONNRESET|hang up|EPIPE/,
  );
});

test('with client certificates optional, a large request needs an auth token, and a client with a stale token is told to log in', async () => {
  const client = anonymous();
  const large = { ...own, value: base64('x'.repeat(1_200_000)) };
  const token = await client.login('alice', 'secret of alice');
  for (const way of ['grpc', 'json'] as const) {
    await client.must('kv/put', large, { way, token });
    expect(await client.call('auth/authenticate', { name: 'x'.repeat(1_200_000) }, { way })).toMatchObject({ code: 8 });
  }
  expect(await client.call('kv/put', large, { way: 'json', token: 'old' })).toMatchObject({ code: 16 });
  expect(await client.call('kv/range', { key: base64('b/1') }, { token })).toMatchObject({ code: 7 });
});

test('etcdctl needs only the CA file and a password, also after the leader is killed', async () => {
  const ca = join(node.dir, 'only-ca.pem');
  writeFileSync(ca, cluster.authority.certificate);
  const endpoints = cluster.nodes.map(({ member }) => endpointOf(member)).join();
  const flags = [`--endpoints=${endpoints}`, `--cacert=${ca}`, '--user=alice:secret of alice'];
  const etcdctl = async (...words: string[]) =>
    (await promisify(execFile)(ETCDCTL, [...flags, ...words])).stdout.trim();
  expect(await etcdctl('lock', 'a/lock', 'echo', 'held')).toBe('held');
  await node.kill();
  node = await cluster.leader(
    cluster.nodes.filter((one) => one !== node),
    WAIT_MS,
  );
  expect(await until('a put', () => etcdctl('put', 'a/2', 'x'), WAIT_MS)).toBe('OK');
});

test('password guessing is throttled without slowing clients that have a token or a certificate', async () => {
  const [client, known] = [anonymous(), await clientOf(cluster, node)];
  const token = await client.login('alice', 'secret of alice');
  let guesses = 0;
  const guess = () => client.call('auth/authenticate', { name: 'nobody', password: `guess ${guesses++}` });
  for (let count = 0; count < 12; count++) await guess();
  const answers: unknown[] = [];
  const flood = Array.from({ length: 30 }, async () => answers.push((await guess())['code']));
  await client.must('kv/put', own, { token });
  await known.login('alice', 'secret of alice');
  expect(answers.length).toBeLessThan(10);
  await Promise.all(flood);
  expect(answers.filter((code) => code === 8).length).toBeGreaterThanOrEqual(18);
});
