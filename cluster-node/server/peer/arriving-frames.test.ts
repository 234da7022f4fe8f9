import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { AsyncFrameReader } from './arriving-frames.ts';
import { FrameError } from './byte-cursor.ts';
import { encodeSnapshotChunkHeader, encodeSnapshotFrame } from './snapshot-frames.ts';

const bytes = Buffer.alloc(128 * 1024, 'x');
const frameAt = (offset: number) => encodeSnapshotFrame({ kind: 'chunk', offset, bytes });

test("a snapshot chunk's header and bytes, written separately, equal the peer protocol frame that every release reads", () => {
  expect(Buffer.concat([encodeSnapshotChunkHeader(2 ** 33, bytes.length), bytes]).equals(frameAt(2 ** 33))).toBe(true);
});

test("a peer socket stops reading while its consumer is busy, and the consumer still gets every complete frame before the connection's end", async () => {
  const socket = new PassThrough();
  const frames = new AsyncFrameReader(socket);
  socket.on('data', (chunk: Buffer) => {
    for (const part of [chunk.subarray(0, 2), chunk.subarray(2)]) frames.push(part);
  });
  const paused = once(socket, 'pause');
  for (let offset = 0; offset < 40; offset++) socket.write(frameAt(offset));
  socket.end(frameAt(40).subarray(0, 100));
  await paused;
  for (let offset = 0; offset < 40; offset++, frames.release())
    expect((await frames.next()).equals(frameAt(offset).subarray(4))).toBe(true);
  await expect(frames.next()).rejects.toThrow('the connection ended too early');
});

test('an invalid frame from a peer rejects the pending read without crashing the process', async () => {
  const frames = new AsyncFrameReader(new PassThrough());
  const next = frames.next();
  frames.push(Buffer.alloc(4));
  await expect(next).rejects.toThrow(FrameError);
});
