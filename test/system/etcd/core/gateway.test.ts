/**
 * The JSON gateway, called as curl and Patroni call it: over HTTP/1.1 and HTTP/2, with the .proto files' field names.
 */
import { once } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, expect, test } from 'vitest';
import { NodeUnavailableError } from '../../../../cluster-node/server/api/backend/backend.ts';
import { createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { defaultClientServerLimits } from '../../../../cluster-node/server/api/limits/server-limits.ts';
import { PutRequest } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../../fixtures/until.ts';

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

async function serve(port = new SingleMachinePort(), bounds = defaultClientServerLimits): Promise<number> {
  const server = createClientServer(port, null, bounds);
  closing.push(() => server.close(10));
  return server.listen({ host: '127.0.0.1', port: 0 });
}

const tooLarge = { error: 'etcdserver: request is too large', message: 'etcdserver: request is too large', code: 3 };

const base64 = (text: string) => Buffer.from(text).toString('base64');

async function ask(port: number, path: string, body?: object | string): Promise<{ status: number; body: unknown }> {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const response = await fetch(
    `http://127.0.0.1:${port}${path}`,
    body === undefined ? {} : { method: 'POST', body: text },
  );
  const answered = await response.text();
  return { status: response.status, body: answered.startsWith('{') ? JSON.parse(answered) : answered };
}

test('the JSON gateway accepts field names in snake case and camel case, for puts, ranges and txns', async () => {
  const port = await serve();
  const put = await ask(port, '/v3/kv/put', { key: base64('a'), value: base64('1') });
  expect(put).toMatchObject({
    status: 200,
    body: { header: { revision: '2', cluster_id: expect.stringMatching(/^\d+$/) } },
  });
  await ask(port, '/v3/kv/put', { key: base64('b'), value: base64('2') });
  const { body: range } = await ask(port, '/v3/kv/range', {
    key: base64('a'),
    range_end: base64('c'),
    sort_order: 'DESCEND',
  });
  expect(range).toMatchObject({
    count: '2',
    kvs: [
      { key: base64('b'), create_revision: '3', mod_revision: '3', version: '1', value: base64('2') },
      { key: base64('a') },
    ],
  });
  expect(await ask(port, '/v3/kv/range', { key: base64('a'), rangeEnd: base64('c') })).toMatchObject({
    body: { count: '2' },
  });
  const txn = await ask(port, '/v3/kv/txn', {
    compare: [{ target: 'MOD', key: base64('a'), mod_revision: '2' }],
    success: [{ request_put: { key: base64('a'), value: base64('3') } }],
    failure: [],
  });
  expect(txn.body).toMatchObject({ succeeded: true, responses: [{ response_put: { header: { revision: '4' } } }] });
});

test('over HTTP/2, the JSON gateway reads an oversized request to its end and answers 413, and answers 404 for a wrong path', async () => {
  const session = http2.connect(`http://127.0.0.1:${await serve()}`);
  closing.push(() => session.destroy());
  const post = async (path: string, body: string) => {
    const stream = session.request({ ':method': 'POST', ':path': path }).end(body);
    const [headers] = await once(stream, 'response');
    return { status: headers[':status'], text: Buffer.concat(await stream.toArray()).toString() };
  };
  expect(await post('/v3/kv/put', JSON.stringify({ key: 'a'.repeat(8 << 20) }))).toMatchObject({ status: 413 });
  expect(session.socket.bytesWritten).toBeGreaterThan(8 << 20);
  expect(await post('/v3/kv/putt', '{}')).toEqual({ status: 404, text: '404 page not found\n' });
});

test("the JSON gateway returns etcd's status codes and messages for invalid requests", async () => {
  const port = await serve();
  expect(await ask(port, '/v3/kv/put', {})).toEqual({
    status: 400,
    body: { error: 'etcdserver: key is not provided', message: 'etcdserver: key is not provided', code: 3 },
  });
  expect(await ask(port, '/v3/kv/put', '{"key":')).toMatchObject({ status: 400, body: { code: 3 } });
  expect(await ask(port, '/v3/kv/range', { key: base64('a'), limit: 'many' })).toMatchObject({ status: 400 });
  for (const [body, message] of [
    [{ key: base64('a'), value: 'hello world' }, '"value" must be base64 in a string'],
    [{ key: 'foo', value: 'bar' }, '"key" must be base64 in a string'],
    [{ key: 'my-key12' }, '"key" must be base64 in a string'],
    [{ key: 5 }, '"key" must be base64 in a string'],
    [{ key: base64('a'), prev_kv: 'yes' }, '"prev_kv" must be true or false'],
    ['null', 'a JSON object is expected'],
  ] as const)
    expect(await ask(port, '/v3/kv/put', body)).toMatchObject({ status: 400, body: { message } });
  expect(await ask(port, '/v3/kv/range')).toMatchObject({ status: 405 });
  expect(await ask(port, '/v3/nothing', {})).toMatchObject({ status: 404 });
  expect(await ask(port, '/v3/kv/put', { key: 'a'.repeat(4 << 20) })).toEqual({ status: 413, body: tooLarge });
  const user = { name: 'root', password: 'x' };
  expect(await ask(port, '/v3/auth/authenticate', user)).toMatchObject({
    status: 400,
    body: { message: 'etcdserver: authentication is not enabled', code: 9 },
  });
});

test('the JSON gateway answers a lease renewal with 503 if there is no leader', async () => {
  const node = new SingleMachinePort();
  node.failure = new NodeUnavailableError('noLeader', false);
  expect(await ask(await serve(node), '/v3/lease/keepalive', { ID: 5 })).toMatchObject({
    status: 503,
    body: { code: 14 },
  });
});

test('the JSON gateway renews a lease, and streams one JSON line for each watch response', async () => {
  const port = await serve();
  const { body: lease } = await ask(port, '/v3/lease/grant', { TTL: 30 });
  const { ID } = lease as { ID: string };
  expect(await ask(port, '/v3/lease/keepalive', { ID })).toMatchObject({ body: { result: { ID, TTL: '30' } } });
  const lines: string[] = [];
  const watching = new Promise<void>((resolve) => {
    const request = http.request({ host: '127.0.0.1', port, path: '/v3/watch', method: 'POST' }, (response) => {
      response.setEncoding('utf8').on('data', (text: string) => {
        lines.push(...text.split('\n').filter(Boolean));
        if (lines.length === 1) void ask(port, '/v3/kv/put', { key: base64('a'), value: base64('1') });
        if (lines.length < 2) return;
        request.destroy();
        resolve();
      });
    });
    request.on('error', () => {});
    request.end(JSON.stringify({ create_request: { key: base64('a') } }));
  });
  await watching;
  expect(JSON.parse(lines[0] ?? '')).toMatchObject({ result: { created: true } });
  expect(JSON.parse(lines[1] ?? '')).toMatchObject({
    result: { events: [{ kv: { key: base64('a'), value: base64('1') } }] },
  });
});

test('the gateway also serves JSON over HTTP/2', async () => {
  const session = http2.connect(`http://127.0.0.1:${await serve()}`);
  closing.push(() => session.destroy());
  const stream = session.request({ ':method': 'POST', ':path': '/v3/kv/put', 'content-type': 'application/json' });
  stream.end(JSON.stringify({ key: base64('a'), value: base64('1') }));
  let text = '';
  for await (const chunk of stream) text += String(chunk);
  expect(JSON.parse(text)).toMatchObject({ header: { revision: '2' } });
});

const impatient = { ...defaultClientServerLimits, stalledMs: 100 };

/** Each sends a request and reads nothing of the answer. */
const deafClients = {
  'HTTP/1.1': (port: number, path: string, body: string) => {
    const socket = net.connect(port, '127.0.0.1').on('error', () => {});
    closing.push(() => socket.destroy());
    socket.write(`POST ${path} HTTP/1.1\r\nhost: x\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
  },
  'HTTP/2': (port: number, path: string, body: string) => {
    const session = http2.connect(`http://127.0.0.1:${port}`).on('error', () => {});
    closing.push(() => session.destroy());
    session
      .request({ ':method': 'POST', ':path': path })
      .on('error', () => {})
      .end(body);
  },
};

test.for(['HTTP/1.1', 'HTTP/2'] as const)(
  'the gateway aborts an unread snapshot over %s, but keeps an unread watch',
  { timeout: 60_000 },
  async (protocol) => {
    const node = new SingleMachinePort();
    const port = await serve(node, impatient);
    deafClients[protocol](port, '/v3/watch', JSON.stringify({ create_request: { key: base64('a') } }));
    await until('the watcher', () => Promise.resolve(node.watches.size === 1), 20_000);
    // More than the sockets' buffers hold.
    const request = PutRequest.fromPartial({ key: Buffer.from('a'), value: Buffer.alloc(1 << 20) });
    for (let count = 0; count < 16; count++) await node.propose({ kind: 'put', request });
    const content = node.machine.openContent();
    const { promise: isEnded, resolve: close } = Promise.withResolvers<void>();
    node.machine.openContent = () => ({ ...content, view: { ...content.view, close } });
    deafClients[protocol](port, '/v3/maintenance/snapshot', '{}');
    await isEnded;
    expect(node.watches.size).toBe(1);
  },
);

test('the JSON gateway closes an HTTP/1.1 request whose body never arrives', async () => {
  const port = await serve(new SingleMachinePort(), { ...impatient, newcomerMs: 600_000 });
  const socket = net.connect(port, '127.0.0.1').on('error', () => {});
  closing.push(() => socket.destroy());
  socket.resume().write('POST /v3/kv/put HTTP/1.1\r\nhost: x\r\ncontent-length: 100\r\n\r\n{');
  await new Promise((resolve) => socket.on('close', resolve));
  expect((await ask(port, '/health')).status).toBe(200);
});

test('the JSON gateway treats paths such as /__proto__ and /constructor as unknown', async () => {
  const port = await serve();
  const session = http2.connect(`http://127.0.0.1:${port}`);
  closing.push(() => session.destroy());
  for (const path of ['constructor', '/constructor', '__proto__', '/v3/__proto__']) {
    const stream = session.request({ ':method': 'GET', ':path': path });
    stream.on('error', () => {});
    await new Promise((resolve) => stream.once('close', resolve).resume());
  }
  expect((await ask(port, '/__proto__')).status).toBe(404);
  expect((await ask(port, '/health')).status).toBe(200);
});

test('/health fails during an alarm that affects the node, unless the query excludes it', async () => {
  const node = new SingleMachinePort();
  const port = await serve(node);
  const reasonOf = async (query = '') => ((await ask(port, `/health${query}`)).body as { reason: string }).reason;
  const other = { nodeId: 'n-bbbbbbbb', noSpace: false, corrupt: true };
  node.troubles = () => [other];
  expect(await reasonOf()).toBe('');
  // One of two voters is no quorum.
  other.noSpace = true;
  expect(await ask(port, '/health')).toEqual({ status: 503, body: { health: 'false', reason: 'ALARM NOSPACE' } });
  node.troubles = () => [{ ...other, nodeId: node.self.nodeId }];
  expect(await reasonOf('?exclude=NOSPACE')).toBe('ALARM CORRUPT');
  node.troubles = () => [];
  await ask(port, '/v3/maintenance/alarm', { action: 'ACTIVATE', memberID: 1, alarm: 'NOSPACE' });
  expect(await reasonOf()).toBe('ALARM NOSPACE');
  node.hasLeader = false;
  expect(await reasonOf('?exclude=NOSPACE')).toBe('RAFT NO LEADER');
  expect(await reasonOf('?exclude=NOSPACE&serializable=true')).toBe('');
});

test('/health and /readyz fail without a leader, and /version reports an etcd version', async () => {
  const port = await serve();
  expect(await ask(port, '/version')).toEqual({
    status: 200,
    body: { etcdserver: '3.6.14', etcdcluster: '3.6.0', storage: '3.6.0' },
  });
  expect(await ask(port, '/health')).toEqual({ status: 200, body: { health: 'true', reason: '' } });
  expect((await ask(port, '/readyz')).status).toBe(200);
  const orphan = new SingleMachinePort();
  orphan.status = () => ({ believedLeader: 0, decidedUpTo: 0, appliedUpTo: 0 });
  const alone = await serve(orphan);
  expect(await ask(alone, '/health')).toMatchObject({ status: 503, body: { health: 'false' } });
  expect([(await ask(alone, '/livez')).status, (await ask(alone, '/readyz')).status]).toEqual([200, 503]);
});

test("/readyz and /livez run etcd's checks, each also under its own path", async () => {
  const node = new SingleMachinePort();
  const port = await serve(node);
  const passed = '[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\n';
  expect(await ask(port, '/readyz')).toEqual({ status: 200, body: 'ok\n' });
  expect((await ask(port, '/readyz?verbose')).body).toBe(`${passed}ok\n`);
  expect((await ask(port, '/livez/serializable_read?verbose')).body).toBe('[+]serializable_read ok\nok\n');
  expect((await ask(port, '/livez/linearizable_read')).status).toBe(404);

  await ask(port, '/v3/maintenance/alarm', { action: 'ACTIVATE', alarm: 'NOSPACE' });
  expect((await ask(port, '/readyz')).status).toBe(200);
  await ask(port, '/v3/maintenance/alarm', { action: 'ACTIVATE', alarm: 'CORRUPT' });
  const corrupt = '[-]data_corruption failed: alarm activated: CORRUPT\n\n';
  expect(await ask(port, '/readyz/data_corruption')).toEqual({ status: 503, body: corrupt });
  expect((await ask(port, '/readyz?exclude=data_corruption')).status).toBe(200);

  // It knows a leader, but no read gets through.
  node.readBarrier = () => Promise.reject(new NodeUnavailableError('timeout', false));
  const late = 'etcdserver: request timed out';
  expect(await ask(port, '/readyz')).toEqual({
    status: 503,
    body: expect.stringContaining(`[-]linearizable_read failed: ${late}`),
  });
  const health = '/health?exclude=NOSPACE&exclude=CORRUPT';
  expect(await ask(port, health)).toEqual({ status: 503, body: { health: 'false', reason: `RANGE ERROR:${late}` } });
  for (const path of ['/livez', '/readyz/serializable_read', `${health}&serializable=true`])
    expect((await ask(port, path)).status, path).toBe(200);
});

test('the JSON gateway accepts transactions nested up to 128 levels, and refuses deeper ones', async () => {
  const node = new SingleMachinePort();
  const port = await serve(node, { ...defaultClientServerLimits, maxTxnOps: 1000 });
  const nested = (depth: number, op: object) =>
    ask(
      port,
      '/v3/kv/txn',
      `${'{"success":[{"request_txn":'.repeat(depth)}${JSON.stringify({ success: [op] })}${'}]}'.repeat(depth)}`,
    );
  const refusal = (words: string) => ({ status: 400, body: { message: expect.stringContaining(words) } });
  const put = { request_put: { key: base64('a'), value: base64('deep') } };
  const range = { request_range: { key: base64('a') } };
  expect(await nested(48, put)).toMatchObject({ status: 200, body: { header: { revision: '2' } } });
  expect(JSON.stringify(await nested(127, range))).toContain(base64('deep'));
  expect(await nested(127, put)).toMatchObject({ status: 200, body: { header: { revision: '3' } } });
  expect(await nested(128, put)).toMatchObject(refusal('nested at most 128 levels deep'));
  expect(await nested(128, range)).toMatchObject(refusal('nested at most 128 levels deep'));
  expect(await nested(20_000, range)).toMatchObject(
    refusal('nested at most 128 levels deep, and lists and objects 400'),
  );
});

test('a client that sends a 24 MiB body before reading still gets the 413 error', async () => {
  const socket = net.connect(await serve(), '127.0.0.1').pause();
  closing.push(() => socket.destroy());
  const body = Buffer.alloc(24 << 20, 'a');
  socket.write(`POST /v3/kv/put HTTP/1.1\r\nhost: node\r\ncontent-length: ${body.length}\r\n\r\n`);
  await new Promise((resolve, reject) => socket.on('error', reject).write(body, resolve));
  const [head, answer = ''] = (await text(socket)).split('\r\n\r\n');
  expect([head?.split(' ')[1], JSON.parse(answer)]).toEqual(['413', tooLarge]);
});

test('over HTTP/2, an oversized body gets the 413 error, and no part of it is executed', async () => {
  const node = new SingleMachinePort();
  // The answer cannot leave before the whole request has arrived.
  const session = http2.connect(`http://127.0.0.1:${await serve(node)}`, { settings: { initialWindowSize: 0 } });
  closing.push(() => session.destroy());
  const stream = session.request({ ':method': 'POST', ':path': '/v3/kv/put' });
  const [head, answer] = [once(stream, 'response'), text(stream)];
  await new Promise<void>((resolve) => stream.end(`{"key":"YQ=="}${' '.repeat(4 << 20)}`, resolve));
  session.settings({ initialWindowSize: 65_535 });
  expect([(await head)[0], JSON.parse(await answer)]).toMatchObject([{ ':status': 413 }, tooLarge]);
  expect(node.machine.keyCount).toBe(0);
});
