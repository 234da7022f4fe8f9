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

/** A talker with `messages` messages; each takes `costMs`. */
function talker(messages: number, costMs: number) {
  return {
    heard: 0,
    hear(untilMs: number) {
      do {
        nowMs += costMs;
        this.heard += 1;
      } while (this.heard < messages && nowMs < untilMs);
      return this.heard < messages;
    },
  };
}

function pass(ms: number): void {
  nowMs += ms;
  vi.advanceTimersByTime(ms);
}

test('who says little is heard at once', () => {
  const slices = new TimeSliceQueue(new TaskThrottle());
  for (let count = 0; count < 9; count++) {
    const little = talker(1, 0.1);
    slices.ask(little);
    expect(little.heard).toBe(1);
  }
  pass(0);
  expect(vi.getTimerCount()).toBe(0);
});

test('who talks without end leaves most of the time, and their turn to others', () => {
  const slices = new TimeSliceQueue(new TaskThrottle());
  const endless = [talker(Infinity, 0.01), talker(Infinity, 0.01)];
  for (const one of endless) slices.ask(one);
  const little = talker(1, 0.01);
  slices.ask(little);
  expect(little.heard).toBe(0);
  pass(10);
  expect(little.heard).toBe(1);
  while (nowMs < 3000) pass(1);
  const heardMs = endless.map(({ heard }) => heard * 0.01);
  for (const ms of heardMs) expect(ms / nowMs).toBeGreaterThan(0.1);
  expect(heardMs.reduce((sum, ms) => sum + ms) / nowMs).toBeLessThan(0.35);
});

test('a client with many streams has one turn where another client has one', () => {
  const clients = new TimeSliceQueue(new TaskThrottle());
  const [many, one] = [new TimeSliceQueue(clients), new TimeSliceQueue(clients)];
  for (let count = 0; count < 100; count++) many.ask(talker(Infinity, 0.01));
  const little = talker(1, 0.01);
  one.ask(little);
  for (let rest = 0; rest < 2; rest++) {
    expect(little.heard).toBe(0);
    pass(3);
  }
  expect(little.heard).toBe(1);
});

test('who was held up by something else does not rest for long', () => {
  const slices = new TimeSliceQueue(new TaskThrottle());
  slices.ask(talker(1, 30_000));
  const next = talker(1, 0.01);
  slices.ask(next);
  expect(next.heard).toBe(0);
  pass(20);
  expect(next.heard).toBe(1);
});

test('who has gone is not heard any more', () => {
  const slices = new TimeSliceQueue(new TaskThrottle());
  const one = talker(Infinity, 0.01);
  slices.ask(one);
  const { heard } = one;
  slices.delete(one);
  pass(10);
  expect(one.heard).toBe(heard);
});

test('short messages cause a rest only when many come in one turn of the event loop', () => {
  const slices = new TimeSliceQueue(new TaskThrottle());
  const isHeard = () => {
    const one = talker(1, 0.25);
    slices.ask(one);
    return one.heard === 1;
  };
  for (let count = 0; count < 20; count++, pass(0)) expect(isHeard()).toBe(true);
  expect(Array.from({ length: 5 }, isHeard)).toEqual([true, true, true, true, false]);
});

test('messages keep their share of the time while other work makes the event loop slow', () => {
  const endless = talker(Infinity, 0.125);
  new TimeSliceQueue(new TaskThrottle()).ask(endless);
  for (let count = 0; count < 100; count++) {
    nowMs += 20;
    vi.advanceTimersToNextTimer();
  }
  expect((endless.heard * 0.125) / nowMs).toBeGreaterThan(0.2);
  expect((endless.heard * 0.125) / nowMs).toBeLessThan(0.35);
});
