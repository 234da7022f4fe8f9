import { expect, test } from 'vitest';
import { MAX_PEER_QUEUE_BYTES, OutboundPeerQueue } from './outbound-queue.ts';

test('a full send queue to a peer drops heartbeats first, then the oldest frames', () => {
  const queue = new OutboundPeerQueue();
  const frame = (mark: number, isEssential: boolean) => ({
    bytes: Buffer.alloc(MAX_PEER_QUEUE_BYTES / 8, mark),
    isEssential,
  });
  for (let mark = 1; mark <= 8; mark++) queue.push(frame(mark, mark % 2 === 0));
  expect(queue.droppedFrames).toBe(0);
  queue.push(frame(9, true));
  const kept = queue.take(MAX_PEER_QUEUE_BYTES);
  const marks = new Set(Buffer.concat(kept));
  expect([...marks]).toEqual([4, 6, 8, 9]);
  expect(queue.droppedFrames).toBe(5);
  expect(queue.isEmpty).toBe(true);
});

test("a peer's send queue yields frames in order, in batches within the requested size unless one frame exceeds it", () => {
  const queue = new OutboundPeerQueue();
  for (const size of [3, 3, 10, 1]) queue.push({ bytes: Buffer.alloc(size, size), isEssential: true });
  const chunks: number[] = [];
  while (!queue.isEmpty) chunks.push(Buffer.concat(queue.take(6)).length);
  expect(chunks).toEqual([6, 10, 1]);
});

test("a peer's send queue accepts one frame that is larger than its byte limit, and drops a second such frame", () => {
  const queue = new OutboundPeerQueue();
  const huge = Buffer.alloc(MAX_PEER_QUEUE_BYTES + 1);
  for (const bytes of [huge, Buffer.alloc(1), huge]) queue.push({ bytes, isEssential: true });
  const takeSizes = () => queue.take(1).map(({ length }) => length);
  expect([takeSizes(), takeSizes(), queue.isEmpty]).toEqual([[huge.length], [1], true]);
  expect(queue.droppedFrames).toBe(1);
});
