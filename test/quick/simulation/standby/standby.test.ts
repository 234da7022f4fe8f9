import { expect, it } from 'vitest';
import { STANDBY_CONTROLS } from '../../../simulation/standby/controls.ts';
import { simulateStandby } from '../../../simulation/standby/simulate-standby.ts';
import { outcomesOf, seenIn } from '../../../simulation/stories.ts';

it('follows and promotes a standby through crashes and partitions', { timeout: 120_000 }, async () => {
  const outcomes = await outcomesOf(simulateStandby, { firstSeed: 1, seeds: 60 });
  expect(outcomes.at(-1)?.violation).toBeNull();
  expect(Object.keys(seenIn(outcomes))).toEqual(
    expect.arrayContaining([
      'planned promotion',
      'promotion with a loss',
      'order failed',
      'expiry after the promotion',
    ]),
  );
});

it.each(Object.entries(STANDBY_CONTROLS))('catches a standby that %s', { timeout: 120_000 }, async (_, control) => {
  const outcomes = await outcomesOf((seed) => simulateStandby(seed, control), { firstSeed: 1, seeds: 300 });
  expect(outcomes.at(-1)?.violation?.invariant).toBe(control.invariant);
});
