import { expect, it } from 'vitest';
import { periodOf } from './moment.ts';

const at = (hour: number, minute: number) => new Date(2026, 5, 10, hour, minute).getTime();
const period = (from: string, to = 'now') => Object.values(periodOf({ from, to }, at(14, 5)));

it('reads ages, times of the day and dates', () => {
  expect(period('15m')).toEqual([at(13, 50), at(14, 5)]);
  expect(period('2026-06-10 13:00', '14:02')).toEqual([at(13, 0), at(14, 2)]);
  expect(period('1900-01-01')).toEqual([0, at(14, 5)]);
  expect(period('99999999999d')).toEqual([0, at(14, 5)]);
});

it('takes an end without a date from the date of the start', () => {
  const lengthMs = (from: string, to: string) => period(from, to).reduce((start, end) => end - start);
  expect(lengthMs('2026-06-03 14:00', '14:05')).toBe(5 * 60_000);
  expect(lengthMs('2026-06-03 23:50', '00:10')).toBe(20 * 60_000);
  expect(period('2026-06-10 14:00', '14:30')).toEqual([at(14, 0), at(14, 5)]);
});

it.each(['2026/06/10 13:00', '10 Jun 2026 13:00', 'Wed Jun 10 13:00:00 2026'])('reads %s', (text) => {
  expect(period(text)).toEqual([at(13, 0), at(14, 5)]);
});

it('ends now where the end is yet to come, and refuses an end before the start', () => {
  expect(period('14:00', '14:30')).toEqual([at(14, 0), at(14, 5)]);
  expect(() => period('14:00', '13:30')).toThrow('must not be later');
});

it.each(['5', '6/10 13:04', '2026-02-30', 'noon', '1402', '03.06.2026 14:02', '3/6/2026', 'node 2026'])(
  'does not guess what %s means',
  (text) => {
    expect(() => period(text)).toThrow(`--from ${text}: `);
  },
);
