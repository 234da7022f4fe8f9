import { expect, test, vi } from 'vitest';
import { encodeGrpcStatusMessage, GrpcFrameReader, grpcFrame, parseGrpcTimeout } from './framing.ts';

const messages = ['', 'a', 'some more bytes', 'x'.repeat(1000)].map((text) => Buffer.from(text));
const body = Buffer.concat(messages.map((message) => grpcFrame(message)));

function readAll(reader: GrpcFrameReader, chunk: Buffer): Uint8Array[] {
  reader.push(chunk);
  const messages: Uint8Array[] = [];
  for (let message = reader.next(); message; message = reader.next()) messages.push(message);
  return messages;
}

test.each([1, 2, 3, 4, 5, 6, 7, 100, 2000])('gRPC messages are reassembled from chunks of %d bytes', (size) => {
  const reader = new GrpcFrameReader(1000);
  const read: Uint8Array[] = [];
  for (let at = 0; at < body.length; at += size) read.push(...readAll(reader, body.subarray(at, at + size)));
  expect(read.map((message) => Buffer.from(message))).toEqual(messages);
  expect(reader.unreadBytes).toBe(0);
});

test('an incomplete gRPC message holds little more memory than its bytes, however it was split', () => {
  const reader = new GrpcFrameReader(50_000);
  const sent = grpcFrame(Buffer.from(Array.from({ length: 50_000 }, (_, at) => at % 251)));
  const made = vi.spyOn(Buffer, 'allocUnsafeSlow');
  for (const byte of sent.subarray(0, -1)) expect(readAll(reader, Buffer.of(byte))).toEqual([]);
  const sizes = made.mock.calls.map(([size]) => size);
  made.mockRestore();
  expect(Math.max(...sizes)).toBe(sent.length);
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(4 * sent.length);
  expect(readAll(reader, sent.subarray(-1)).map((message) => Buffer.from(message))).toEqual([sent.subarray(5)]);
});

test('the bytes that follow a large gRPC message do not keep that message in memory', () => {
  const reader = new GrpcFrameReader(50_000);
  const sent = Buffer.concat([grpcFrame(Buffer.alloc(50_000)), Buffer.of(0)]);
  readAll(reader, sent.subarray(0, 20_000));
  const made = vi.spyOn(Buffer, 'allocUnsafeSlow');
  expect(readAll(reader, sent.subarray(20_000))).toHaveLength(1);
  const sizes = made.mock.calls.map(([size]) => size);
  made.mockRestore();
  expect(sizes.at(-1)).toBe(1);
});

test('the gRPC reader refuses an oversized message from its length prefix alone', () => {
  expect(() => readAll(new GrpcFrameReader(999), grpcFrame(Buffer.alloc(1000)).subarray(0, 5))).toThrow(
    'grpc: received message larger than max (1000 vs. 999)',
  );
});

test('a compressed gRPC message is refused', () => {
  expect(() => readAll(new GrpcFrameReader(10), Buffer.from([1, 0, 0, 0, 0]))).toThrow('compressed');
});

test('the grpc-message trailer is percent-encoded UTF-8', () => {
  expect(encodeGrpcStatusMessage('100 % für\nalle')).toBe('100 %25 f%C3%BCr%0Aalle');
});

test.each([
  ['5S', 5000],
  ['100m', 100],
  ['2M', 120_000],
  ['1500u', 1.5],
  [undefined, Infinity],
  ['', null],
  ['5', null],
  ['123456789S', null],
])('the grpc-timeout %s is parsed as %s ms', (header, expected) => {
  expect(parseGrpcTimeout(header)).toBe(expected);
});
