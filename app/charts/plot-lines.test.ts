import { expect, it } from 'vitest';
import { rowsOf } from '../live/rows.ts';
import { pointsOf } from './plot-lines.tsx';

const recorded = (...values: (number | null)[]) => ({
  rows: rowsOf({ atUnixMs: values.map((_, index) => index * 25), series: { a: values } }),
  fromUnixMs: 0,
  toUnixMs: 100,
  notice: null,
});

it('starts at the left edge, puts high values above low ones, and leaves gaps for unknown values', () => {
  expect(pointsOf(recorded(0, null, 10), 'a', 10)).toEqual([
    { x: 0, y: 100 },
    { x: 250, y: null },
    { x: 500, y: 0 },
  ]);
});

it('draws values outside the axis at its end, and omits rows before the period', () => {
  const points = pointsOf({ ...recorded(5, 99), fromUnixMs: 25 }, 'a', 10);
  expect(points.filter(({ y }) => y !== null)).toEqual([{ x: 0, y: 0 }]);
});

it('draws nothing for a missing series', () => {
  expect(pointsOf(recorded(1, 2), 'b', 10).every(({ y }) => y === null)).toBe(true);
});
