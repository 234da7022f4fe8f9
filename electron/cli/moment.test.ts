import { expect, it } from 'vitest';
import { stretchOf } from './moment.ts';

const at = (hour: number, minute: number) => new Date(2026, 5, 10, hour, minute).getTime();
const stretch = (from: string, to = 'now') => Object.values(stretchOf({ from, to }, at(14, 5)));

it('reads ages, times of the day and dates', () => {
  expect(stretch('15m')).toEqual([at(13, 50), at(14, 5)]);
  expect(stretch('2026-06-10 13:00', '14:02')).toEqual([at(13, 0), at(14, 2)]);
  expect(stretch('99999999999d')).toEqual([0, at(14, 5)]);
});

it('ends now where the end is yet to come, and refuses an end before the start', () => {
  expect(stretch('14:00', '14:30')).toEqual([at(14, 0), at(14, 5)]);
  expect(() => stretch('14:00', '13:30')).toThrow('must not be later');
});

it.each(['5', '6/10 13:04', '2026-02-30', 'noon'])('does not guess what %s means', (text) => {
  expect(() => stretch(text)).toThrow('is not a time');
});
