/** etcdctl keeps failing at a real node, while another etcdctl at the same address works. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { lastingFailuresIn } from '../../../cluster-node/shared/contract/clients/serving.ts';
import { clientApiLeafRequest, issueCertificate } from '../../../electron/engine/state/certificates/certificates.ts';
import { endpointOf } from '../../../electron/engine/state/store/records.ts';
import { enableAuth } from '../../fixtures/etcd/any-call.ts';
import { clientOf } from '../../fixtures/etcd/node-clients.ts';
import { ETCDCTL } from '../../fixtures/etcd/real-etcd.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 90_000 });
const WAIT_MS = 90_000;

let cluster: TestCluster;
let node: TestNode;
beforeAll(async () => {
  cluster = await createTestCluster(1, { clientCertificates: 'optional' });
  const { dir, member } = cluster.node(1);
  const withoutLocalhost = { ...clientApiLeafRequest(member.nodeId), hosts: [member.address] };
  const { certificate, key } = await issueCertificate(cluster.authority, withoutLocalhost, Date.now());
  writeFileSync(join(dir, 'tls/client.pem'), certificate);
  writeFileSync(join(dir, 'tls/client.key'), key);
  node = await cluster.begin(WAIT_MS);
  writeFileSync(join(node.dir, 'only-ca.pem'), cluster.authority.certificate);
});
afterAll(() => cluster.close());

const PUT = ['put', 'a/1', 'x'];

function etcdctl(user: string, { endpoint = endpointOf(node.member), timeout = '10s', words = PUT } = {}) {
  const flags = [`--endpoints=${endpoint}`, `--cacert=${join(node.dir, 'only-ca.pem')}`, `--user=${user}`];
  const timeouts = [`--dial-timeout=${timeout}`, `--command-timeout=${timeout}`];
  return promisify(execFile)(ETCDCTL, [...flags, ...timeouts, ...words]);
}

/** Repeats the failing attempt beside a good put, until the node reports this failure with this error. */
function reportOn(fail: () => Promise<unknown>, failure: string, error: RegExp) {
  const attempt = async () => {
    await Promise.all([etcdctl('alice:secret of alice'), fail().catch(() => null)]);
    const all = lastingFailuresIn((await node.sample()).serving);
    return all.find((one) => one.failure === failure && error.test(one.lastError ?? ''));
  };
  return until(`the error ${error}`, attempt, WAIT_MS);
}

test('a node reports no failing client for bare TCP port checks and a single wrong password', async () => {
  await enableAuth(await clientOf(cluster, node));
  await etcdctl('alice:secret of alice');
  await expect(etcdctl('alice:typo')).rejects.toThrow('authentication failed');
  for (let count = 0; count < 10; count++) {
    const socket = connect(node.member.clientPort, node.member.address);
    await once(socket, 'connect');
    socket.destroy();
  }
  const { serving } = await node.sample();
  expect([serving.refusal, lastingFailuresIn(serving)]).toEqual([null, []]);
});

test('a node reports a user that it has never served as failing when its puts are denied, but not when only its health checks are', async () => {
  const namesNow = async () => lastingFailuresIn((await node.sample()).serving).map(({ client }) => client);
  for (const name of ['monitor', 'batch'])
    await etcdctl('root:secret of root', { words: ['user', 'add', `${name}:sesame`] });
  const check = () => etcdctl('monitor:sesame', { words: ['endpoint', 'health'] }).catch(() => null);
  // The health checks begin first, and so would be reported first.
  for (let count = 0; count < 3; count++) await check();
  await reportOn(() => check().then(() => etcdctl('batch:sesame')), 'denied', /permission denied/);
  expect(await namesNow()).toEqual(['batch at 127.0.0.1']);
});

test('a node reports a client that retries an old password with a short timeout as failed logins of that user, not as timeouts', async () => {
  const found = await reportOn(() => etcdctl('root:old', { timeout: '1s' }), 'unauthenticated', /"root" exists/);
  expect(found).toMatchObject({
    client: 'root at 127.0.0.1',
    lastError: 'Auth/Authenticate: the user "root" exists, but the password was wrong',
  });
  const { calls } = (await node.sample()).clients.total;
  expect(calls.unauthenticated).toBeGreaterThan(2 * (calls.timedOut ?? 0));
});

test('a node reports clients that fail because its certificate lacks the host name that they connect to', async () => {
  const endpoint = `https://localhost:${node.member.clientPort}`;
  const found = await reportOn(() => etcdctl('alice:secret of alice', { endpoint, timeout: '1s' }), 'aborted', /lacks/);
  expect(found.lastError).toBe(`the node's certificate lacks the name "localhost", which the client asked for`);
});

test('a node reports a host name missing from its certificate even if the client checks the name only after the TLS handshake', async () => {
  const to = { host: node.member.address, port: node.member.clientPort, ca: cluster.authority.certificate };
  const attempt = async () => {
    const socket = connectTls({ ...to, servername: 'late.example', checkServerIdentity: () => undefined });
    await once(socket, 'secureConnect');
    await once(socket.end().resume(), 'close');
  };
  expect(await reportOn(attempt, 'aborted', /"late.example"/)).toMatchObject({ client: '127.0.0.1' });
});
