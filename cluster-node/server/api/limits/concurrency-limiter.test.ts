import { expect, test } from 'vitest';
import { FairQueue } from './fair-queue.ts';
import { MAX_LIMITER_SEATS, ConcurrencyLimiter } from './concurrency-limiter.ts';

const client = (certificate: string, address = '10.0.0.1') => ({
  key: `${certificate} ${address}`,
  client: { address, certificate, user: null },
});
type Who = ReturnType<typeof client>;

/** Callers in closed loops, at a server that finishes `perMs` requests in order, each after at least `idleMs`. */
function simulate(callers: readonly Who[], { perMs = 10, idleMs = 1, isContended = true } = {}) {
  let nowMs = 0;
  const slices: (() => void)[] = [];
  const running: { readonly dueMs: number; readonly finish: () => void }[] = [];
  const lane = new ConcurrencyLimiter({
    minSeats: 8,
    minSeatsPerMs: 0,
    targetMs: () => idleMs + 4,
    isContended: () => isContended,
    nowMs: () => nowMs,
    afterSlice: (run) => slices.push(run),
  });
  const served: { who: Who; tookMs: number }[] = [];
  const idle = [...callers];
  for (; nowMs < 2000; nowMs++) {
    for (let count = 0; count < perMs && (running[0]?.dueMs ?? Infinity) <= nowMs; count++) running.shift()?.finish();
    for (const slice of slices.splice(0)) slice();
    for (const who of idle.splice(0)) {
      const sentAtMs = nowMs;
      const start = (release: () => void) => {
        const finish = () => {
          release();
          if (nowMs >= 1000) served.push({ who, tookMs: nowMs - sentAtMs });
          idle.push(who);
        };
        running.push({ dueMs: nowMs + idleMs, finish });
      };
      if (lane.enter(1, nowMs)) start(() => lane.leave(1));
      else lane.submit({ who, bytes: 1, start });
    }
  }
  const slowestMs = (who: Who) => Math.max(...served.filter((one) => one.who === who).map(({ tookMs }) => tookMs));
  return { served, slowestMs, running };
}

const many = (count: number, who: (at: number) => Who) => Array.from({ length: count }, (_, at) => who(at));
const quiet = client('quiet');

test.each([
  ['another application', () => client('noisy')],
  ['another address with its name', () => client('quiet', '10.0.0.2')],
  ['an application at a thousand addresses', (at: number) => client('noisy', String(at))],
])("a quiet client's request overtakes 100 ms of requests queued by %s, and the server stays busy", (_, noisy) => {
  const { served, slowestMs } = simulate([...many(1000, noisy), quiet]);
  expect(slowestMs(quiet)).toBeGreaterThan(0);
  expect(slowestMs(quiet)).toBeLessThan(12);
  expect(served).toHaveLength(10_000);
});

test('the concurrency limiter gives two heavy clients equal shares, however many requests they send at once', () => {
  const { served } = simulate([...many(2000, () => client('noisy')), ...many(100, () => quiet)]);
  expect(served.filter(({ who }) => who === quiet).length / served.length).toBeCloseTo(0.5, 1);
});

test('light clients that together use up the concurrency limit do not starve the clients in the queue', () => {
  const callers = many(40, (at) => client('fleet', String(at)));
  const { served } = simulate(callers, { perMs: 1 });
  expect(new Set(served.map(({ who }) => who)).size).toBe(callers.length);
});

test("a burst of short requests does not wait for another client's long ones", () => {
  const slices: (() => void)[] = [];
  const lane = new ConcurrencyLimiter({
    minSeats: 8,
    minSeatsPerMs: 0,
    targetMs: () => -1,
    isContended: () => true,
    nowMs: () => 0,
    afterSlice: (run) => slices.push(run),
  });
  const started = { long: 0, short: 0 };
  for (const who of many(100, () => client('noisy'))) lane.submit({ who, bytes: 1, start: () => started.long++ });
  const start = (release: () => void) => {
    started.short++;
    release();
  };
  for (const who of many(20, () => quiet)) lane.submit({ who, bytes: 1, start });
  for (const slice of slices) slice();
  expect(started).toEqual({ long: 8, short: 20 });
});

test('the concurrency limiter does not mistake a slow link for overload', () => {
  expect(
    simulate(
      many(300, () => quiet),
      { idleMs: 20, perMs: 1000 },
    ).slowestMs(quiet),
  ).toBe(20);
});

test('a client without competition is limited only by the maximum concurrency', () => {
  expect(
    simulate(
      many(5000, () => quiet),
      { isContended: false },
    ).running,
  ).toHaveLength(MAX_LIMITER_SEATS);
});

test("the concurrency limiter's queue serves applications round-robin, and each application's addresses too", () => {
  const queue = new FairQueue<string>();
  for (const item of ['a1x', 'a1y', 'a2x', 'b1x', 'b1y']) queue.push(client(item.charAt(0), item.charAt(1)), item);
  expect(Array.from({ length: 6 }, () => queue.shift())).toEqual(['a1x', 'b1x', 'a2x', 'b1y', 'a1y', undefined]);
});
