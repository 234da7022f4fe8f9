/** Checks the HTTP/2 server against RFC 9113 with single frames, and its limits against abusive clients. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { MAX_HTTP2_STREAMS } from '../../../cluster-node/server/api/transport/http2/connection.ts';
import {
  http2ErrorCode,
  http2FrameFlag,
  http2FrameType,
  HTTP2_PREFACE,
} from '../../../cluster-node/server/api/transport/http2/wire.ts';
import { until } from '../../fixtures/until.ts';
import { EchoServer } from './echo-server.ts';
import { data, frame, open, RawClient, requestBlock, settings, uint32s } from './raw-client.ts';

let server: EchoServer;
let port: number;
let clients: RawClient[] = [];

beforeEach(async () => {
  server = new EchoServer();
  port = await server.listen();
});
afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await server.close();
});

function connect(): RawClient {
  const client = new RawClient(port);
  clients.push(client);
  return client;
}

const { protocolError, flowControlError, streamClosed, frameSizeError, refusedStream, compressionError } =
  http2ErrorCode;
const half = requestBlock.subarray(0, 3);
const otherHalf = requestBlock.subarray(3);
const unended = frame(http2FrameType.headers, 1, { payload: half });
const padded = (payload: number[], flags = 0) => ({
  flags: http2FrameFlag.padded | flags,
  payload: Buffer.from(payload),
});

test.each<[string, number, Buffer[]]>([
  ['a first frame that is not SETTINGS', protocolError, []],
  ['a frame larger than 16 kB', frameSizeError, [settings(), data(1, Buffer.alloc(16_385))]],
  ['SETTINGS of a stream', protocolError, [settings(), frame(http2FrameType.settings, 1)]],
  ['SETTINGS of 5 bytes', frameSizeError, [frame(http2FrameType.settings, 0, { payload: Buffer.alloc(5) })]],
  [
    'an acknowledgement with settings',
    frameSizeError,
    [settings(), frame(4, 0, { flags: 1, payload: Buffer.alloc(6) })],
  ],
  ['ENABLE_PUSH of 2', protocolError, [settings([2, 2])]],
  ['a window of 2^31', flowControlError, [settings([4, 2 ** 31])]],
  ['frames of at most 16 383 bytes', protocolError, [settings([5, 16_383])]],
  ['DATA of no stream', protocolError, [settings(), data(0, 'x')]],
  ['DATA of a stream that was not opened', protocolError, [settings(), data(1, 'x')]],
  ['DATA that is all padding', protocolError, [settings(), open(1), frame(http2FrameType.data, 1, padded([3, 0, 0]))]],
  [
    'DATA without the length of its padding',
    protocolError,
    [settings(), open(1), frame(http2FrameType.data, 1, padded([]))],
  ],
  ['HEADERS of no stream', protocolError, [settings(), open(0)]],
  ['HEADERS of an even stream', protocolError, [settings(), open(2)]],
  ['HEADERS of a stream that is over', streamClosed, [settings(), open(3, true), open(3, true)]],
  ['HEADERS of a stream that was skipped', streamClosed, [settings(), open(3, true), open(1)]],
  ['a block that is not HPACK', compressionError, [settings(), open(1, false, Buffer.from([0x80]))]],
  ['a priority that is cut off', frameSizeError, [settings(), frame(1, 1, { flags: 0x24, payload: Buffer.alloc(4) })]],
  [
    'PRIORITY of no stream',
    protocolError,
    [settings(), frame(http2FrameType.priority, 0, { payload: Buffer.alloc(5) })],
  ],
  ['RST_STREAM of no stream', protocolError, [settings(), frame(http2FrameType.rstStream, 0, { payload: uint32s(8) })]],
  [
    'RST_STREAM before HEADERS',
    protocolError,
    [settings(), frame(http2FrameType.rstStream, 1, { payload: uint32s(8) })],
  ],
  ['RST_STREAM of 3 bytes', frameSizeError, [settings(), open(1), frame(3, 1, { payload: Buffer.alloc(3) })]],
  ['PUSH_PROMISE', protocolError, [settings(), open(1), frame(http2FrameType.pushPromise, 1, { payload: uint32s(2) })]],
  [
    'PING of a stream',
    protocolError,
    [settings(), open(1), frame(http2FrameType.ping, 1, { payload: Buffer.alloc(8) })],
  ],
  ['PING of 7 bytes', frameSizeError, [settings(), frame(http2FrameType.ping, 0, { payload: Buffer.alloc(7) })]],
  ['GOAWAY of a stream', protocolError, [settings(), frame(http2FrameType.goaway, 1, { payload: Buffer.alloc(8) })]],
  ['GOAWAY of 4 bytes', frameSizeError, [settings(), frame(http2FrameType.goaway, 0, { payload: Buffer.alloc(4) })]],
  [
    'WINDOW_UPDATE by nothing',
    protocolError,
    [settings(), frame(http2FrameType.windowUpdate, 0, { payload: uint32s(0) })],
  ],
  ['WINDOW_UPDATE before HEADERS', protocolError, [settings(), frame(8, 1, { payload: uint32s(1) })]],
  ['WINDOW_UPDATE of 3 bytes', frameSizeError, [settings(), frame(8, 0, { payload: Buffer.alloc(3) })]],
  ['a window beyond 2^31 - 1', flowControlError, [settings(), frame(8, 0, { payload: uint32s(2 ** 31 - 1) })]],
  ['CONTINUATION of nothing', protocolError, [settings(), frame(http2FrameType.continuation, 1, { flags: 4 })]],
  ['CONTINUATION of another stream', protocolError, [settings(), unended, frame(http2FrameType.continuation, 3)]],
  [
    'PING within a block',
    protocolError,
    [settings(), unended, frame(http2FrameType.ping, 0, { payload: Buffer.alloc(8) })],
  ],
])('the HTTP/2 server closes the connection for %s', async (_, code, frames) => {
  const client = connect().send(HTTP2_PREFACE, ...(frames.length > 0 ? frames : [open(1)]));
  expect(await client.goaway()).toBe(code);
  expect(server.closed).toBe(server.opened);
});

test.each<[string, number, Buffer[]]>([
  ['DATA after the end', streamClosed, [open(1, true), data(1, 'x')]],
  ['a window that grows by nothing', protocolError, [open(1), frame(8, 1, { payload: uint32s(0) })]],
  ['a window beyond 2^31 - 1', flowControlError, [open(1), frame(8, 1, { payload: uint32s(2 ** 31 - 1) })]],
  ['HEADERS that go on after a body', protocolError, [open(1), data(1, 'x'), open(1)]],
  ['a request without a path', protocolError, [open(1, true, Buffer.from([0x83, 0x86]))]],
  ['PRIORITY of 4 bytes', frameSizeError, [open(1), frame(http2FrameType.priority, 1, { payload: Buffer.alloc(4) })]],
])('the HTTP/2 server resets only the stream for %s', async (_, code, frames) => {
  const client = connect()
    .begin()
    .send(...frames);
  expect(await client.reset(1)).toBe(code);
  client.send(open(3), data(3, 'alive', true));
  await client.answered(3);
  expect(client.body(3).toString()).toBe('alive');
});

test('the HTTP/2 server accepts padding, priorities, continuations, trailers and unknown frames, byte by byte', async () => {
  const client = connect();
  const bytes = Buffer.concat([
    HTTP2_PREFACE,
    settings([0x99, 7]),
    frame(0x77, 0, { payload: Buffer.alloc(10) }),
    frame(http2FrameType.headers, 1, {
      flags: http2FrameFlag.padded | http2FrameFlag.priority,
      payload: Buffer.concat([Buffer.from([2, 0, 0, 0, 0, 1]), half, Buffer.alloc(2)]),
    }),
    frame(http2FrameType.continuation, 1),
    frame(http2FrameType.continuation, 1, { flags: http2FrameFlag.endHeaders, payload: otherHalf }),
    frame(http2FrameType.priority, 5, { payload: Buffer.alloc(5) }),
    frame(http2FrameType.data, 1, padded([3, 0x68, 0x69, 0, 0, 0])),
    open(1, true, Buffer.from([0x00, 1, 0x74, 1, 0x31])),
  ]);
  for (const byte of bytes) client.send(Buffer.from([byte]));
  await client.answered(1);
  expect(client.body(1).toString()).toBe('hi');
  expect(server.headers[0]?.get(':path')).toBe('/echo');
});

test('the HTTP/2 server echoes a PING, and acknowledges SETTINGS', async () => {
  const client = connect()
    .begin()
    .send(frame(http2FrameType.ping, 0, { payload: Buffer.from('12345678') }));
  await until('the answer', () => client.of(http2FrameType.ping, 0).length === 1);
  expect(client.of(http2FrameType.ping, 0)[0]).toMatchObject({
    flags: http2FrameFlag.ack,
    payload: Buffer.from('12345678'),
  });
  expect(client.of(http2FrameType.settings, 0).map(({ flags }) => flags)).toEqual([0, http2FrameFlag.ack]);
});

test('the server sends an HPACK table size update only in its first headers after the client sets one', async () => {
  const client = connect()
    .begin(settings([1, 0]))
    .send(open(1, true), open(3, true));
  await client.answered(3);
  expect(client.of(http2FrameType.headers, 1)[0]?.payload[0]).toBe(0x20);
  expect(client.of(http2FrameType.headers, 3)[0]?.payload[0]).toBe(0x88);
});

test("the HTTP/2 server obeys a stream's flow-control window as it grows and shrinks", async () => {
  const client = connect()
    .begin(settings([4, 10]))
    .send(open(1), data(1, '0123456789abcdefghij', true));
  await until('ten bytes', () => client.body(1).length === 10);
  client.send(frame(8, 1, { payload: uint32s(3) }));
  await until('three more', () => client.body(1).length === 13);
  // Less than was sent: the window is negative.
  client.send(
    settings([4, 5]),
    frame(8, 1, { payload: uint32s(5) }),
    frame(http2FrameType.ping, 0, { payload: Buffer.alloc(8) }),
  );
  await until('the pong', () => client.of(http2FrameType.ping, 0).length === 1);
  expect(client.body(1).length).toBe(13);
  client.send(settings([4, 100]));
  await client.answered(1);
  expect(client.body(1).toString()).toBe('0123456789abcdefghij');
});

test("all HTTP/2 streams share the connection's flow-control window", async () => {
  const client = connect().begin(settings([4, 2 ** 20]));
  for (const streamId of [1, 3])
    client.send(open(streamId), ...Array.from({ length: 4 }, () => data(streamId, Buffer.alloc(10_000))));
  await until('all of it', () => client.body(1).length + client.body(3).length === 65_535);
  client.send(frame(8, 0, { payload: uint32s(14_465) }));
  await until('the rest', () => client.body(1).length + client.body(3).length === 80_000);
});

test('the HTTP/2 server grants new flow-control window as it consumes a large body', async () => {
  const chunk = data(1, Buffer.alloc(16_000));
  // The echo cannot leave: only what the server takes back counts.
  const client = connect()
    .begin(settings([4, 0]))
    .send(open(1), ...Array.from({ length: 200 }, () => chunk));
  const granted = () => client.of(8, 1).reduce((sum, { payload }) => sum + payload.readUInt32BE(0), 0);
  await until('new windows', () => granted() > 2 ** 21);
  expect(client.of(http2FrameType.rstStream, 1)).toEqual([]);
});

test('HTTP/2 streams beyond the concurrency limit are refused, and the others are served', async () => {
  const client = connect().begin();
  for (let at = 0; at < MAX_HTTP2_STREAMS + 476; at++) client.send(open(2 * at + 1));
  await until('all', () => client.frames.filter(({ type }) => type === http2FrameType.rstStream).length === 476);
  expect(await client.reset(2 * MAX_HTTP2_STREAMS + 1)).toBe(refusedStream);
  expect(server.opened).toBe(MAX_HTTP2_STREAMS);
  client.send(data(1, 'x', true));
  await client.answered(1);
});

test('5,000 cancelled HTTP/2 streams are closed without affecting another stream', async () => {
  const client = connect().begin().send(open(1));
  for (let at = 1; at <= 5000; at++)
    client.send(open(2 * at + 1), frame(http2FrameType.rstStream, 2 * at + 1, { payload: uint32s(8) }));
  client.send(data(1, 'x', true));
  await client.answered(1);
  expect([server.opened, server.closed]).toEqual([5001, 5001]);
});

test('the HTTP/2 server closes a connection that provokes over 1,000 stream resets', async () => {
  const client = connect().begin();
  for (let at = 0; at < 1100; at++) client.send(open(2 * at + 1), frame(8, 2 * at + 1, { payload: uint32s(0) }));
  expect(await client.goaway()).toBe(http2ErrorCode.enhanceYourCalm);
  expect(server.closed).toBe(server.opened);
});

test.each([0, 500])('the server closes a connection with an endless header block (%i-byte pieces)', async (bytes) => {
  const client = connect().begin().send(unended);
  for (let at = 0; at < 5000; at++)
    client.send(frame(http2FrameType.continuation, 1, { payload: Buffer.alloc(bytes, 0x82) }));
  expect(await client.goaway()).toBe(http2ErrorCode.enhanceYourCalm);
});

test('the HTTP/2 server closes a connection whose small header block expands to megabytes', async () => {
  const field = Buffer.concat([Buffer.from([0x40, 1, 0x61, 0x7f, 0xa1, 0x1e]), Buffer.alloc(4000, 0x61)]);
  const client = connect()
    .begin()
    .send(open(1, false, Buffer.concat([requestBlock, field, Buffer.alloc(2000, 0xbe)])));
  expect(await client.goaway()).toBe(http2ErrorCode.enhanceYourCalm);
});

test.each([
  ['pings', frame(http2FrameType.ping, 0, { payload: Buffer.alloc(8) })],
  ['settings', settings([4, 5])],
])('the server closes a connection that floods it with %s and reads no response', async (_, bytes) => {
  const client = connect().begin();
  await until('the beginning', () => client.frames.length > 0);
  client.pause();
  const many = Buffer.concat(Array.from({ length: 10_000 }, () => bytes));
  await until('the end', () => {
    if (!client.isClosed) client.send(many);
    return server.connections[0]?.isOver;
  });
});

test('the HTTP/2 server disconnects a client that reads nothing, and resets a stalled stream', async () => {
  const slow = connect()
    .begin(settings([4, 2 ** 30]))
    .send(frame(8, 0, { payload: uint32s(2 ** 30) }));
  const stalled = connect()
    .begin(settings([4, 0]))
    .send(open(1), data(1, 'x', true));
  await until('both', () => server.opened === 1 && server.connections.length === 2);
  slow.pause();
  const body = Array.from({ length: 60 }, () => data(1, Buffer.alloc(16_000)));
  slow.send(open(1), ...body);
  const rounds = async (): Promise<boolean> => {
    for (const connection of server.connections) connection.resetStalled(2);
    return server.connections.some(({ isOver }) => isOver) && stalled.of(http2FrameType.rstStream, 1).length > 0;
  };
  await until('the end', async () => {
    if (!server.connections.some(({ isOver }) => isOver)) slow.send(...body);
    return rounds();
  });
  expect(await stalled.reset(1)).toBe(http2ErrorCode.cancel);
  await until('all closed', () => server.closed === server.opened);
});

test('a closing HTTP/2 connection finishes its open streams, and refuses new ones', async () => {
  const client = connect().begin().send(open(1));
  await until('the stream', () => server.opened === 1);
  server.connections[0]?.close();
  client.send(open(3, true), data(1, 'last words', true));
  await client.answered(1);
  expect(client.body(1).toString()).toBe('last words');
  expect(await client.reset(3)).toBe(refusedStream);
  expect(await client.goaway()).toBe(http2ErrorCode.noError);
});

test('an HTTP/2 response that ends before its request resets the stream with NO_ERROR, and later frames on it are ignored', async () => {
  const client = connect().begin().send(open(1), data(1, 'x'));
  await until('the echo', () => client.body(1).length === 1);
  server.streams[0]?.end(Buffer.from([0x88]));
  expect(await client.reset(1)).toBe(http2ErrorCode.noError);
  client.send(data(1, 'more'), open(1, true), open(3), data(3, 'x', true));
  await client.answered(3);
  expect(client.of(http2FrameType.rstStream, 1)).toHaveLength(1);
});

test('a connection without the HTTP/2 preface is closed at once', async () => {
  const client = connect().send(Buffer.from('GET /metrics HTTP/1.1\r\n\r\n'));
  await until('the end', () => client.isClosed);
  expect(client.frames).toEqual([]);
});
