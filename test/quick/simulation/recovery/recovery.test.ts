import { describe, expect, it } from 'vitest';
import { outcomesOf, seenIn } from '../../../simulation/stories.ts';
import { RECOVERY_CONTROLS } from '../../../simulation/recovery/controls.ts';
import { simulateRecovery } from '../../../simulation/recovery/simulate-recovery.ts';

const SEEDS = 20;
/** These bugs show only in a race. `npm run sim -- --recovery --controls` says where, if a change moves them. */
const FIRST_SEEDS: Partial<Record<string, number>> = {
  'recovers the value of the lowest ballot': 9,
  'only stops a former member of an earlier release': 30,
};

describe('a simulated disaster recovery', () => {
  it(`violates no invariant in ${SEEDS} seeds, including some in which former members still serve`, async () => {
    const outcomes = await outcomesOf(simulateRecovery, { firstSeed: 1, seeds: SEEDS });
    expect(outcomes.filter(({ violation }) => violation !== null)).toEqual([]);
    expect(Object.entries(seenIn(outcomes)).filter(([, seeds]) => seeds === 0)).toEqual([]);
    expect(simulateRecovery(1)).toEqual(outcomes[0]);
  });

  it.each(Object.entries(RECOVERY_CONTROLS))('with a planted bug is caught if it %s', async (name, control) => {
    const seeds = { firstSeed: FIRST_SEEDS[name] ?? 1, seeds: SEEDS };
    const outcomes = await outcomesOf((seed) => simulateRecovery(seed, control), seeds);
    expect(outcomes.at(-1)?.violation).not.toBeNull();
  });
});
