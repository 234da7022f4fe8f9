import { expect, it } from 'vitest';
import { lagInWords } from './lag.ts';

it.each([
  [null, 'follower', 100, null],
  [0, 'leader', 100, 'in sync'],
  [60, 'leader', 100, '60 behind'],
  [0, 'follower', null, 'in sync'],
  [50, 'follower', 100, 'in sync'],
  [51, 'follower', 100, '51 behind'],
  [0, 'minority', 100, null],
  [1, 'follower', null, '1 behind'],
] as const)('%s slots behind as %s under %s writes/s reads "%s"', (behindSlots, condition, rate, words) => {
  expect(lagInWords({ behindSlots, condition }, { writesPerSecond: rate })).toBe(words);
});
