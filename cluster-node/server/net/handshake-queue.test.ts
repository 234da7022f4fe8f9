import { setImmediate as iteration } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import {
  HANDSHAKE_BATCH_INTERVAL,
  HANDSHAKE_BATCH_SIZE,
  HandshakeQueue,
  MAX_QUEUED_HANDSHAKES,
} from './handshake-queue.ts';

function setUp() {
  const seen = { nowMs: 0, accepted: 0, started: [] as number[], closed: 0, overloads: 0 };
  const queue = new HandshakeQueue<{ id: number; destroy(): void }>({
    start: ({ id }) => seen.started.push(id),
    onOverload: () => seen.overloads++,
    nowMs: () => seen.nowMs,
  });
  onTestFinished(() => queue.clear());
  const accept = () => queue.add({ id: seen.accepted++, destroy: () => seen.closed++ });
  /** Returns the number of handshakes that started in each iteration. */
  async function run(iterations: number, inEach = () => {}) {
    const counts: number[] = [];
    while (counts.length < iterations) {
      const before = seen.started.length;
      inEach();
      await iteration();
      counts.push(seen.started.length - before);
    }
    return counts;
  }
  return { seen, queue, accept, run };
}

test('a connection that arrives alone does not wait', async () => {
  const { seen, accept, run } = setUp();
  accept();
  await run(HANDSHAKE_BATCH_INTERVAL.usual);
  accept();
  expect(seen.started).toEqual([0, 1]);
});

test('a crowd is accepted first, and then starts in order, in batches with other work in between', async () => {
  const { seen, accept, run } = setUp();
  expect((await run(100, accept)).filter(Boolean)).toEqual([1, HANDSHAKE_BATCH_SIZE]);
  expect(await run(9)).toEqual([HANDSHAKE_BATCH_SIZE, 0, 0, 0, HANDSHAKE_BATCH_SIZE, 0, 0, 0, HANDSHAKE_BATCH_SIZE]);
  await run(50);
  expect(seen.started).toEqual(Array.from({ length: 100 }, (_, id) => id));
});

test('the queue is bounded although connections arrive without end', async () => {
  const { seen, accept, run } = setUp();
  await run(3 * MAX_QUEUED_HANDSHAKES, accept);
  expect(seen.accepted - seen.started.length).toBeLessThanOrEqual(MAX_QUEUED_HANDSHAKES);
});

test('overload is reported only while a connection has waited long', async () => {
  const { seen, queue, accept, run } = setUp();
  await run(30, accept);
  expect(seen.overloads).toBe(0);
  seen.nowMs = 250;
  await run(1);
  queue.clear();
  await run(10);
  expect(seen).toMatchObject({ overloads: 1, closed: 30 - 1 - HANDSHAKE_BATCH_SIZE });
  expect(queue.isCrowded).toBe(true);
  seen.nowMs += 5000;
  expect(queue.isCrowded).toBe(false);
});
