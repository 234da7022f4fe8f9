import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { TaskThrottle, TimeSliceQueue } from './time-slices.ts';

let nowMs = 0;
beforeEach(() => {
  nowMs = 0;
  vi.useFakeTimers({ toFake: ['setTimeout', 'setImmediate'] });
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

/** A task with `messages` messages; each takes `costMs`. */
function task(messages: number, costMs: number) {
  return {
    processed: 0,
    runSlice(untilMs: number) {
      do {
        nowMs += costMs;
        this.processed += 1;
      } while (this.processed < messages && nowMs < untilMs);
      return this.processed < messages;
    },
  };
}

function pass(ms: number): void {
  nowMs += ms;
  vi.advanceTimersByTime(ms);
}

test('the time-slice scheduler for messages of client streams runs a short task at once', () => {
  const slices = new TimeSliceQueue(new TaskThrottle());
  for (let count = 0; count < 9; count++) {
    const little = task(1, 0.1);
    slices.schedule(little);
    expect(little.processed).toBe(1);
  }
  pass(0);
  expect(vi.getTimerCount()).toBe(0);
});

test("client streams that send endlessly get about a third of the node's time, and do not starve a stream with little work", () => {
  const slices = new TimeSliceQueue(new TaskThrottle());
  const endless = [task(Infinity, 0.01), task(Infinity, 0.01)];
  for (const one of endless) slices.schedule(one);
  const little = task(1, 0.01);
  slices.schedule(little);
  expect(little.processed).toBe(0);
  pass(10);
  expect(little.processed).toBe(1);
  while (nowMs < 3000) pass(1);
  const busyMs = endless.map(({ processed }) => processed * 0.01);
  for (const ms of busyMs) expect(ms / nowMs).toBeGreaterThan(0.1);
  expect(busyMs.reduce((sum, ms) => sum + ms) / nowMs).toBeLessThan(0.35);
});

test('a client with many gRPC streams gets no more processing time than a client with one', () => {
  const clients = new TimeSliceQueue(new TaskThrottle());
  const [many, one] = [new TimeSliceQueue(clients), new TimeSliceQueue(clients)];
  for (let count = 0; count < 100; count++) many.schedule(task(Infinity, 0.01));
  const little = task(1, 0.01);
  one.schedule(little);
  for (let rest = 0; rest < 2; rest++) {
    expect(little.processed).toBe(0);
    pass(3);
  }
  expect(little.processed).toBe(1);
});

test('the processing of client streams pauses for at most 20 ms after a task that stalled', () => {
  const slices = new TimeSliceQueue(new TaskThrottle());
  slices.schedule(task(1, 30_000));
  const next = task(1, 0.01);
  slices.schedule(next);
  expect(next.processed).toBe(0);
  pass(20);
  expect(next.processed).toBe(1);
});

test('a task that is removed from the time-slice scheduler for client streams does not run again', () => {
  const slices = new TimeSliceQueue(new TaskThrottle());
  const one = task(Infinity, 0.01);
  slices.schedule(one);
  const { processed } = one;
  slices.delete(one);
  pass(10);
  expect(one.processed).toBe(processed);
});

test('the processing of client streams pauses for short messages only if many arrive in one event loop iteration', () => {
  const slices = new TimeSliceQueue(new TaskThrottle());
  const runsAtOnce = () => {
    const one = task(1, 0.25);
    slices.schedule(one);
    return one.processed === 1;
  };
  for (let count = 0; count < 20; count++, pass(0)) expect(runsAtOnce()).toBe(true);
  expect(Array.from({ length: 5 }, runsAtOnce)).toEqual([true, true, true, true, false]);
});

test('messages of client streams keep their share of the processing time while other work makes the event loop slow', () => {
  const endless = task(Infinity, 0.125);
  new TimeSliceQueue(new TaskThrottle()).schedule(endless);
  for (let count = 0; count < 100; count++) {
    nowMs += 20;
    vi.advanceTimersToNextTimer();
  }
  expect((endless.processed * 0.125) / nowMs).toBeGreaterThan(0.2);
  expect((endless.processed * 0.125) / nowMs).toBeLessThan(0.35);
});
