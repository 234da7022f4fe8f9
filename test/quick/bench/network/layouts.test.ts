import { expect, it } from 'vitest';
import { type Layout, wrongDelays } from '../../../bench/network/layouts.ts';

const layout: Layout = { name: 'far', description: '', roundTripsMs: [2, 2, 40] };
const allButOne = [
  { from: 0, to: 1, ms: 1.1 },
  { from: 1, to: 0, ms: 1.2 },
  { from: 0, to: 2, ms: 20.1 },
  { from: 2, to: 0, ms: 20.2 },
  { from: 1, to: 2, ms: 20.1 },
];

it("the benchmark's check of its emulated network accepts delays that are slightly longer than configured", () => {
  expect(wrongDelays(layout, [...allButOne, { from: 2, to: 1, ms: 20.3 }])).toEqual([]);
});

it.for([0.1, 19.9, 21])("the benchmark's network check rejects a 20 ms link taking %d ms in one direction", (ms) => {
  expect(wrongDelays(layout, [...allButOne, { from: 2, to: 1, ms }])).toEqual([
    `host 3 to host 2: ${ms.toFixed(2)} ms instead of 20`,
  ]);
});

it("the benchmark's check of its emulated network rejects a link with an unmeasured direction", () => {
  expect(wrongDelays(layout, allButOne)).toEqual(['host 3 to host 2: unknown ms instead of 20']);
});
