import { setImmediate as iteration } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import {
  HANDSHAKE_BATCH_INTERVAL,
  HANDSHAKE_BATCH_SIZE,
  HandshakeQueue,
  MAX_QUEUED_HANDSHAKES,
  OVERLOAD,
} from './handshake-queue.ts';

function setUp({ areAdmitted = true } = {}) {
  const seen = { nowMs: 0, accepted: 0, started: [] as number[], closed: 0, overloads: 0 };
  const queue = new HandshakeQueue<{ id: number; destroy(): void }>({
    start: ({ id }) => seen.started.push(id),
    connectedClients: () => (areAdmitted ? seen.started.length : 0),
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

test('the TLS handshake of a connection that arrives alone starts at once, without queueing', async () => {
  const { seen, accept, run } = setUp();
  accept();
  await run(HANDSHAKE_BATCH_INTERVAL.usual);
  accept();
  expect(seen.started).toEqual([0, 1]);
});

test('a burst of connections is accepted first, and their TLS handshakes then start in order, in spaced batches', async () => {
  const { seen, accept, run } = setUp();
  expect((await run(100, accept)).filter(Boolean)).toEqual([1, HANDSHAKE_BATCH_SIZE]);
  expect(await run(9)).toEqual([HANDSHAKE_BATCH_SIZE, 0, 0, 0, HANDSHAKE_BATCH_SIZE, 0, 0, 0, HANDSHAKE_BATCH_SIZE]);
  await run(50);
  expect(seen.started).toEqual(Array.from({ length: 100 }, (_, id) => id));
});

test('the queue of waiting TLS handshakes stays bounded while connections keep arriving', async () => {
  const { seen, accept, run } = setUp();
  await run(3 * MAX_QUEUED_HANDSHAKES, accept);
  expect(seen.accepted - seen.started.length).toBeLessThanOrEqual(MAX_QUEUED_HANDSHAKES);
});

test.for([
  { about: 'a crowd that waits for seconds is an overload', clients: 200, areAdmitted: true, overloads: 2 },
  { about: 'a burst that is served within a second is no overload', clients: 70, areAdmitted: true, overloads: 0 },
  { about: 'a crowd of connections that are refused is no overload', clients: 200, areAdmitted: false, overloads: 0 },
])('in the TLS handshake queue, $about', async ({ clients, areAdmitted, overloads }) => {
  const { seen, accept, run } = setUp({ areAdmitted });
  for (let client = 0; client < clients; client++) accept();
  await run(200, () => (seen.nowMs += OVERLOAD.forMs / 40));
  expect([seen.started.length, seen.overloads]).toEqual([clients, overloads]);
});

test('clearing the queue of TLS handshakes closes the connections that still wait', async () => {
  const { seen, queue, accept, run } = setUp();
  await run(30, accept);
  queue.clear();
  expect(seen.closed).toBe(29);
});
