import { expect, it } from 'vitest';
import { describeLag } from './lag.ts';

it.each([
  [undefined, 'follower', null],
  [{ slot: 9, lagSlots: 0 }, 'leader', 'in sync'],
  [{ slot: 9, lagSlots: 60 }, 'minority', '60 behind'],
  [{ slot: 9, lagSlots: 0 }, 'minority', null],
] as const)('the lag of a node at %j in the condition %s is shown as "%s"', (position, condition, words) => {
  expect(describeLag({ position, condition })).toBe(words);
});
