import { expect, test } from 'vitest';
import { formatRatio, ratioOf, rotated, summariseRatios } from '../../bench/paired.ts';

test.for([
  { pairs: 3, low: 1, high: 3, confidence: 0.75 },
  { pairs: 5, low: 1, high: 5, confidence: 0.9375 },
  { pairs: 8, low: 2, high: 7, confidence: 0.9297 },
  { pairs: 20, low: 6, high: 15, confidence: 0.9586 },
])(
  "a benchmark's confidence interval for the median of $pairs ratios spans ranks $low to $high",
  ({ pairs, low, high, confidence }) => {
    const summary = summariseRatios(Array.from({ length: pairs }, (_, at) => pairs - at));
    expect(summary).toEqual({ median: (pairs + 1) / 2, low, high, confidence: expect.closeTo(confidence, 3) });
  },
);

test("a benchmark's ratio of two counts is 1 if both are zero, and 0 or infinite if only one is", () => {
  const summary = summariseRatios([ratioOf(0, 0, false), ratioOf(0, 3, false), ratioOf(3, 0, false)]);
  expect(summary && formatRatio(summary)).toBe('1.00 (0.00–∞)');
});

test('the order of benchmarked systems rotates, so that each runs first in turn', () => {
  expect([0, 1, 2, 3].map((pass) => rotated(['a', 'b', 'c'], pass).join(''))).toEqual(['abc', 'bca', 'cab', 'abc']);
});
