import { setImmediate as iteration } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  HANDSHAKE_BATCH_INTERVAL,
  HANDSHAKE_BATCH_SIZE,
  HandshakeQueue,
  MAX_HELD_MS,
  MAX_QUEUED_HANDSHAKES,
} from './handshake-queue.ts';
import { BASE_HANDSHAKE_LIMIT, STALLED_HANDSHAKE_MS } from './handshake-limits.ts';

/** `isAnswered`: each handshake succeeds as soon as it starts. The first `silent` clients send nothing. */
function setUp({ isAnswered = true, silent = 0 } = {}) {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const seen = { nowMs: 0, accepted: 0, started: [] as number[], closed: 0, overloads: 0 };
  const connections: { id: number; destroy(): void }[] = [];
  const queue: HandshakeQueue<(typeof connections)[number]> = new HandshakeQueue({
    start: (connection) => {
      seen.started.push(connection.id);
      if (isAnswered) queue.onEnded(connection, true);
    },
    hasSent: ({ id }) => id >= silent,
    onOverload: () => seen.overloads++,
    nowMs: () => seen.nowMs,
  });
  onTestFinished(() => queue.clear());
  function accept(address = '192.0.2.1') {
    const connection = { id: seen.accepted++, destroy: () => seen.closed++ };
    connections.push(connection);
    queue.add(connection, address);
  }
  function end(from: number, to: number, hasSucceeded: boolean) {
    for (const connection of connections.slice(from, to)) queue.onEnded(connection, hasSucceeded);
  }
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
  /** Returns the number of handshakes that have started once no more can. */
  async function settle() {
    await run(300, () => void vi.runOnlyPendingTimers());
    return seen.started.length;
  }
  return { seen, queue, accept, end, run, settle };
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

test('the queue is bounded although connections arrive without end, and none finishes', async () => {
  const { seen, accept, run } = setUp({ isAnswered: false });
  await run(3 * MAX_QUEUED_HANDSHAKES, () => {
    accept();
    vi.runOnlyPendingTimers();
  });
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

function setUpCrowd(size: number, silent = 0) {
  const parts = setUp({ isAnswered: false, silent });
  for (let count = 0; count < size; count++) parts.accept();
  return parts;
}

test('an address gets a new handshake for each one that succeeds', async () => {
  const { end, settle } = setUpCrowd(100);
  expect(await settle()).toBe(BASE_HANDSHAKE_LIMIT);
  end(0, 5, true);
  expect(await settle()).toBe(BASE_HANDSHAKE_LIMIT + 5);
});

test('a client does not wait behind silent connections', async () => {
  const { seen, settle } = setUpCrowd(401, 400);
  expect(await settle()).toBe(BASE_HANDSHAKE_LIMIT / 2 + 1);
  expect(seen.started.at(-1)).toBe(400);
});

test('another address does not wait behind a crowd', async () => {
  const { seen, accept, settle } = setUpCrowd(100);
  accept('192.0.2.2');
  expect(await settle()).toBe(BASE_HANDSHAKE_LIMIT + 1);
  expect(seen.started.at(-1)).toBe(100);
});

test('waiting for other handshakes with the same address is an overload only if the client is then admitted', async () => {
  const { seen, end, settle } = setUpCrowd(100);
  await settle();
  seen.nowMs = STALLED_HANDSHAKE_MS;
  await settle();
  end(0, BASE_HANDSHAKE_LIMIT + 1, false);
  expect(seen.overloads).toBe(0);
  end(BASE_HANDSHAKE_LIMIT + 1, BASE_HANDSHAKE_LIMIT + 2, true);
  expect(seen.overloads).toBe(1);
});

test('handshakes that succeed slowly hold a connection only for a limited time', async () => {
  const { seen, end, settle } = setUpCrowd(500);
  for (; seen.nowMs + 900 < MAX_HELD_MS; seen.nowMs += 900) end(0, await settle(), true);
  expect(await settle()).toBeLessThan(250);
  seen.nowMs = MAX_HELD_MS;
  expect(await settle()).toBe(500);
});

test('a full queue of handshakes that never finish is started within five stalls', async () => {
  const { seen, settle } = setUpCrowd(MAX_QUEUED_HANDSHAKES);
  const started: number[] = [];
  for (let stalls = 0; stalls <= 5; stalls++) {
    seen.nowMs = stalls * STALLED_HANDSHAKE_MS;
    started.push(await settle());
  }
  expect(started).toEqual([16, 48, 112, 240, 496, MAX_QUEUED_HANDSHAKES]);
});

test('failures raise the limit of an address, and successes restore it', async () => {
  const { end, settle } = setUpCrowd(200);
  await settle();
  end(0, 10, false);
  expect((await settle()) - 10).toBe(BASE_HANDSHAKE_LIMIT + 10);
  end(10, 30, true);
  expect((await settle()) - 30).toBe(BASE_HANDSHAKE_LIMIT);
});
