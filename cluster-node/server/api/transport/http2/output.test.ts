import { once } from 'node:events';
import { Writable } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { Http2FrameWriter } from './output.ts';
import { HTTP2_BULK_WRITE_BYTES, MAX_BULK_WRITE_BUFFERS, HTTP2_WRITE_BUFFER_BYTES } from './output-memory.ts';
import { HTTP2_FRAME_HEADER_BYTES, http2FrameType } from './wire.ts';

const FRAME_BYTES = 1024;

/** A connection with an endless response of `mark` bytes, whose client reads only when it is told to. */
function connection(mark: number) {
  const writes: { bytes: Buffer; done: (error?: Error) => void }[] = [];
  const socket = new Writable({ write: (bytes: Buffer, _, done) => void writes.push({ bytes, done }) });
  const output = new Http2FrameWriter(socket, () => {});
  const payload = Buffer.alloc(FRAME_BYTES - HTTP2_FRAME_HEADER_BYTES, mark);
  const fill = () => {
    while (output.hasRoom()) output.frame({ type: http2FrameType.data, flags: 0, streamId: 1 }, payload);
  };
  /** Completes one write, and returns its size. */
  const read = () => {
    const { bytes, done } = writes.shift() as (typeof writes)[number];
    expect(bytes.subarray(-payload.length).equals(payload)).toBe(true);
    done();
    fill();
    return bytes.length;
  };
  const close = async () => {
    if (socket.destroyed) return;
    await once(socket.destroy(), 'close');
    writes.shift()?.done(new Error('the connection was reset'));
  };
  onTestFinished(close);
  fill();
  return { output, read, close };
}

test('long HTTP/2 responses are sent in larger socket writes, and connections never share a write buffer', () => {
  const connections = [connection(1), connection(2)];
  for (const bytes of [
    HTTP2_WRITE_BUFFER_BYTES,
    HTTP2_BULK_WRITE_BYTES,
    HTTP2_BULK_WRITE_BYTES,
    HTTP2_BULK_WRITE_BYTES,
  ])
    expect(connections.map(({ read }) => read())).toEqual([bytes, bytes]);
});

test('HTTP/2 clients that stop reading hold a bounded number of large write buffers, until they disconnect', async () => {
  for (let round = 0; round < 2; round++) {
    const stalled = Array.from({ length: MAX_BULK_WRITE_BUFFERS }, (_, at) => {
      const one = connection(at);
      one.read();
      return one;
    });
    const heldBytes = stalled.reduce((sum, { output }) => sum + output.unsent, 0);
    expect(heldBytes).toBe(MAX_BULK_WRITE_BUFFERS * (HTTP2_BULK_WRITE_BYTES + HTTP2_WRITE_BUFFER_BYTES));
    await Promise.all(stalled.map(({ close }) => close()));
  }
});
