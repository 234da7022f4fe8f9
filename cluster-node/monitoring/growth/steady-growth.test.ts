import { expect, test } from 'vitest';
import { HOUR_MS, detectSteadyGrowth } from './steady-growth.ts';

type Curve = (day: number) => number | null;
const DAY_MS = 24 * HOUR_MS;
const tooth = (day: number, days: number, height: number) => ((day % days) / days) * height;
const noise = (day: number) => Math.abs(Math.sin(day * 12_345.678) * 43_758.5453) % 1;
const workingDays = (day: number) => 5 * Math.floor(day / 7) + Math.min(5, day % 7);

/** The limit is 1,000. */
function predictAt(day: number, curve: Curve, { retentionDays = 0, isWarned = false } = {}) {
  const hour = Math.round(24 * day);
  const hours = Array.from({ length: hour }, (_, ago) => curve((hour - ago) / 24));
  return detectSteadyGrowth(hours, { limitBytes: 1000, isWarned, retentionMs: retentionDays * DAY_MS });
}

/** Every seventh hour, which meets every phase of a day. */
const daysFrom = (from: number, to: number) =>
  Array.from({ length: ((to - from) * 24) / 7 }, (_, at) => from + (7 * at) / 24);

test.for<[string, Curve, number?]>([
  ['a daily compaction', (day) => 100 + tooth(day, 1, 800), 1.5],
  ['a smaller daily compaction, from the first hour', (day) => 100 + tooth(day, 1, 350)],
  ['a compaction every three days', (day) => 100 + tooth(day, 3, 800), 3],
  ['a weekly compaction', (day) => 100 + tooth(day, 7, 800), 7],
  ['weeks of different load', (day) => 100 + tooth(day, 7, 400 + 300 * noise(Math.floor(day / 7))), 7],
  ['one import', (day) => (day < 20 ? 100 : 800) + day / 10],
  ['noise near the limit', (day) => 800 + 80 * noise(day)],
  ['a daily wave', (day) => 600 + 200 * Math.sin(2 * Math.PI * day), 1],
  ['growth that takes months', (day) => 100 + 5 * day + tooth(day, 1, 100)],
])('the storage growth forecast gives no warning for %s', ([, curve, from = 0]) => {
  expect(daysFrom(from, 45).filter((day) => predictAt(day, curve))).toEqual([]);
});

test.for<[string, Curve]>([
  ['a straight line', (day) => 400 + 10 * day],
  ['a line under a daily sawtooth', (day) => 100 + 10 * day + tooth(day, 1, 300)],
  ['a line under a weekly sawtooth', (day) => 100 + 10 * day + tooth(day, 7, 300)],
  ['a noisy line', (day) => 380 + 10 * day + 20 * noise(day)],
  ['growth on working days', (day) => 384 + 14 * workingDays(day)],
  ['a line with a spike and a gap', (day) => (day > 50 && day < 50.3 ? null : day === 47 ? 990 : 400 + 10 * day)],
  ['a leak that begins late', (day) => 250 + 50 * Math.max(0, day - 45)],
])('%s that fills the storage on day 60 gets one uninterrupted warning', ([, curve]) => {
  const days = daysFrom(30, 60);
  let isWarned = false;
  const warned = days.filter((day) => (isWarned = predictAt(day, curve, { isWarned }) !== undefined));
  expect(warned[0]).toBeGreaterThan(38);
  expect(warned[0]).toBeLessThan(50);
  expect(warned).toEqual(days.slice(-warned.length));
});

test('the storage growth forecast gives the rate and the time until the storage is full, also for a fast leak', () => {
  expect(predictAt(50, (day) => 400 + 10 * day)).toMatchObject({ bytesPerDay: 10, fullInMs: 10 * DAY_MS });
  expect(predictAt(0.5, (day) => 1000 * day)).toMatchObject({ bytesPerDay: 1000, fullInMs: DAY_MS / 2 });
});

test('the warning about storage growth ends when a cleanup frees space', () => {
  expect(predictAt(55.1, (day) => (day < 55 ? 400 + 10 * day : 300))).toBeUndefined();
});

test("key history that grows until compaction's retention period is reached gets a storage warning only if it will not fit", () => {
  const week = { retentionDays: 7 };
  expect(daysFrom(0, 20).filter((day) => predictAt(day, (one) => 100 * Math.min(7, one), week))).toEqual([]);
  expect(predictAt(2, (day) => 200 * day, week)).toBeDefined();
  expect(predictAt(8, (day) => 100 * day, week)).toBeDefined();
});
