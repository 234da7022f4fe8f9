/** What the client port counts, checked against what real connections did and got. */
import { once } from 'node:events';
import http2 from 'node:http2';
import net from 'node:net';
import tls from 'node:tls';
import { beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { NodeUnavailableError } from '../../../../cluster-node/server/api/backend/backend.ts';
import { createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { defaultClientServerLimits } from '../../../../cluster-node/server/api/limits/server-limits.ts';
import { grpcFrame } from '../../../../cluster-node/server/api/transport/grpc/framing.ts';
import { PROBE_HEADER } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { PutRequest } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  type KeyPair,
  userLeafRequest,
} from '../../../../electron/engine/state/certificates/certificates.ts';
import { AnyClient, base64, enableAuth } from '../../../fixtures/etcd/any-call.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../../fixtures/until.ts';

vi.setConfig({ testTimeout: 60_000 });

const SIX_YEARS_MS = 6 * 366 * 86_400_000;
let authority: KeyPair;
let leaf: KeyPair;
let api: KeyPair;
const texts = ({ certificate, key }: KeyPair) => ({ ca: authority.certificate, cert: certificate, key });

beforeAll(async () => {
  authority = await createCertificateAuthority('c-aaaaaaaa', Date.now());
  leaf = await issueCertificate(authority, clientApiLeafRequest('n-aaaaaaaa', '127.0.0.1'), Date.now());
  api = await issueCertificate(authority, userLeafRequest('api'), Date.now());
});

async function serve() {
  const node = new SingleMachinePort();
  const server = createClientServer(node, texts(leaf));
  const port = await server.listen({ host: '127.0.0.1', port: 0 });
  const endpoint = `https://127.0.0.1:${port}`;
  const client = new AnyClient({ endpoint, tls: texts(api) });
  onTestFinished(() => {
    client.close();
    return server.close(10);
  });
  return { node, port, endpoint, client, meter: node.meter };
}

describe.each(['grpc', 'json'] as const)("a node's client statistics over %s", (way) => {
  test('count each call under the outcome that its client saw, and only acknowledged writes as writes', async () => {
    const { node, client, meter } = await serve();
    const put = (key: string, more = {}) => client.call('kv/put', { key: base64(key), ...more }, { way });
    await put('/apps/web/1', { value: base64('x'.repeat(1000)) });
    expect(await put('/apps/web/2', { lease: '7' })).toMatchObject({ code: 5 });
    expect(await put('big/1', { value: base64('x'.repeat(1_600_000)) })).toMatchObject({ code: 3 });
    for (const [reason, mayHaveHappened] of [
      ['noLeader', false],
      ['noLeader', true],
      ['noSpace', false],
      ['busy', false],
    ] as const) {
      node.failure = new NodeUnavailableError(reason, mayHaveHappened);
      await put('/apps/web/3');
    }
    const sample = meter.sample(0);
    const calls = { ok: 1, rejected: 1, tooLarge: 1, unavailable: 1, timedOut: 1, noSpace: 1, overloaded: 1 };
    expect(sample.total.calls).toEqual(calls);
    expect(sample.top).toMatchObject([
      { address: '127.0.0.1', certificate: 'api', user: null, calls, lastFailure: { method: 'KV/Put' } },
    ]);
    expect(sample.failingForMs).not.toBeNull();
    expect(node.observed.write).toBe(1);
    const { largest, prefixes } = meter.traffic(0);
    expect(largest[0]).toMatchObject({ prefix: 'big/', outcome: 'tooLarge', receivedBytes: 1_600_011 });
    expect(prefixes.map(({ prefix }) => prefix)).toEqual(['/apps/web/', 'big/']);
  });

  test('mark a client without a user as failing after `auth enable`, but not one that is served', async () => {
    const { client, meter } = await serve();
    await enableAuth(client);
    const token = await client.login('alice', 'secret of alice');
    await client.call('kv/put', { key: base64('b/1') }, { way, token });
    await client.call('watch', { create_request: { key: base64('b/1') } }, { way, token });
    await client.must('kv/put', { key: base64('a/1') }, { way, token });
    await client.call('kv/put', { key: base64('a/1') }, { way });
    await client.must('maintenance/status', {}, { way });
    const rowOf = (user: string | null) => meter.sample(0).top.find((row) => row.user === user);
    expect(rowOf('alice')).toMatchObject({ calls: { ok: 1, denied: 2 }, failingForMs: null });
    expect(rowOf(null)).toMatchObject({ calls: { unauthenticated: 1 }, failingForMs: expect.any(Number) });
  });

  test('stop marking a client as failing once its watcher gets an event', async () => {
    const { node, endpoint, client, meter } = await serve();
    const writer = new AnyClient({
      endpoint,
      tls: texts(await issueCertificate(authority, userLeafRequest('writer'), Date.now())),
    });
    onTestFinished(() => writer.close());
    const failingForMs = () => meter.sample(0).top.find(({ certificate }) => certificate === 'api')?.failingForMs;
    const events = client.answers('watch', { create_request: { key: base64('w/1') } }, { way });
    await events.next();
    node.failure = new NodeUnavailableError('busy', false);
    await client.call('kv/put', { key: base64('w/1') }, { way });
    node.failure = null;
    expect(failingForMs()).toEqual(expect.any(Number));
    await writer.must('kv/put', { key: base64('w/1') });
    await events.next();
    expect(failingForMs()).toBeNull();
    await events.return();
  });

  test("count a running watch's bytes under its key prefix, and do not count its cancellation as a failure", async () => {
    const { client, meter } = await serve();
    const events = client.answers('watch', { create_request: { key: base64('w/1') } }, { way });
    await events.next();
    await client.must('kv/put', { key: base64('w/1'), value: base64('x'.repeat(5000)) });
    await events.next();
    expect(meter.traffic(0).prefixes[0]?.sentBytes).toBeGreaterThan(5000);
    await events.return();
    client.close();
    await until('the end of the watch', () => meter.totals().calls.cancelled === 1);
    expect(meter.sample(0)).toMatchObject({ total: { calls: { ok: 2, cancelled: 1 } }, failedMsAgo: null });
  });

  test('count a request above the message size limit as too large', async () => {
    const { client, meter } = await serve();
    const request = { key: base64('a'), value: base64('x'.repeat(2_500_000)) };
    await client.call('kv/put', request, { way }).catch(() => null);
    expect(meter.totals().calls).toEqual({ tooLarge: 1 });
  });
});

test.for([
  { whose: 'client has given up', timeout: '1H', cancels: true },
  { whose: 'deadline has passed', timeout: '500m', cancels: false },
])('a put whose $whose counts as timed out, even if it is applied later', async ({ timeout, cancels }) => {
  const { node, endpoint, meter } = await serve();
  const decided = Promise.withResolvers<void>();
  const propose = node.propose.bind(node);
  const proposed = vi
    .spyOn(node, 'propose')
    .mockImplementation((...all) => decided.promise.then(() => propose(...all)));
  const session = http2.connect(endpoint, texts(api));
  onTestFinished(() => session.destroy());
  const headers = { ':method': 'POST', 'content-type': 'application/grpc', 'grpc-timeout': timeout };
  const stream = session.request({ ...headers, ':path': '/etcdserverpb.KV/Put' });
  stream.end(grpcFrame(PutRequest.encode(PutRequest.fromPartial({ key: Buffer.from('a') })).finish()));
  await until('the proposal', () => proposed.mock.calls.length === 1);
  if (cancels) {
    vi.spyOn(meter, 'nowMs').mockImplementation(() => performance.now() + 1000);
    stream.close(http2.constants.NGHTTP2_CANCEL);
  }
  await until('the end of the call', () => meter.totals().calls.timedOut === 1);
  decided.resolve();
  await until('the write', () => node.machine.keyCount === 1);
  expect([meter.totals().calls, node.observed.write]).toEqual([{ timedOut: 1 }, 0]);
});

test("Synod's own health probe is not counted as a client call, but a write that carries the probe's header is", async () => {
  const { node, endpoint, meter } = await serve();
  const session = http2.connect(endpoint, texts(api));
  onTestFinished(() => session.destroy());
  for (const path of ['/v3/cluster/member/list', '/v3/kv/put']) {
    const stream = session.request({ ':method': 'POST', ':path': path, [PROBE_HEADER]: '1' });
    await once(stream.end(JSON.stringify({ key: base64('a') })).resume(), 'close');
  }
  expect(meter.traffic(0).methods).toMatchObject([{ method: 'KV/Put' }]);
  expect(node.observed.write).toBe(1);
});

test('refused TLS handshakes are counted by reason and address, but a bare port check is not', async () => {
  const { port, meter, client } = await serve();
  await client.must('maintenance/status');
  const failed = vi.spyOn(meter.lockouts, 'failed');
  const foreign = await createCertificateAuthority('c-bbbbbbbb', Date.now());
  const to = { host: '127.0.0.1', port, localAddress: '127.0.0.7' };
  const ended = (socket: net.Socket) =>
    new Promise((resolve) =>
      socket
        .on('error', () => {})
        .on('close', resolve)
        .resume(),
    );
  const secure = (options: tls.ConnectionOptions) => ended(tls.connect({ ...to, ...options }));
  await ended(net.connect(to).end());
  await secure(texts(await issueCertificate(authority, userLeafRequest('old'), Date.now() - SIX_YEARS_MS)));
  await secure(texts(await issueCertificate(foreign, userLeafRequest('stranger'), Date.now())));
  await secure({ ca: authority.certificate });
  await ended(net.connect(to).end('GET / HTTP/1.1\r\n\r\n'));
  await ended(net.connect(to).end(Buffer.from([22, 3, 1, 0, 100, 1])));
  await until('the end of all but one connection', () => meter.connections === 1);
  const refusedHandshakes = { expired: 1, untrusted: 1, noCertificate: 1, protocol: 1, aborted: 1 };
  await expect.poll(() => meter.totals().refusedHandshakes).toEqual(refusedHandshakes);
  expect(meter.sample(0).top).toContainEqual(expect.objectContaining({ address: '127.0.0.7', refusedHandshakes }));
  expect(failed.mock.calls.flatMap(([{ who }]) => who.client.certificate ?? [])).toEqual(['old', 'stranger']);
});

test('a client connection refused for being too slow or over the connection limit is counted once in the statistics', async () => {
  const node = new SingleMachinePort();
  const { meter } = node;
  const server = createClientServer(node, texts(leaf), {
    ...defaultClientServerLimits,
    connections: 1,
    newcomerMs: 1000,
  });
  onTestFinished(() => server.close(10));
  const port = await server.listen({ host: '127.0.0.1', port: 0 });
  const turnedAway = async () => {
    const socket = net.connect({ host: '127.0.0.1', port }).on('error', () => {});
    socket.write(Buffer.from([22, 3, 1, 0, 100, 1]));
    await new Promise((resolve) => socket.resume().on('close', resolve));
  };
  await turnedAway();
  await until('no connection', () => meter.connections === 0);
  // Only a client keeps its place against a new connection.
  const client = new AnyClient({ endpoint: `https://127.0.0.1:${port}`, tls: texts(api) });
  onTestFinished(() => client.close());
  await client.must('maintenance/status');
  await turnedAway();
  expect(meter.totals().refusedHandshakes).toEqual({ slow: 1, overLimit: 1 });
});
