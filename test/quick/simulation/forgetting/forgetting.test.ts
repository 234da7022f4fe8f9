import { describe, expect, it } from 'vitest';
import { outcomesOf, seenIn } from '../../../simulation/stories.ts';
import { CORRECT_COMPARISON, FORGETTING_CONTROLS } from '../../../simulation/forgetting/controls.ts';
import { simulateForgetting } from '../../../simulation/forgetting/simulate-forgetting.ts';

const SEEDS = 15;
/** These bugs show only in a race. `npm run sim -- --forgetting --controls` says where, if a change moves them. */
const FIRST_SEEDS: Partial<Record<string, number>> = {
  'does not confirm under a new leader': 166,
  'does not compare when idle': 84,
};
/**
 * A node has accepted what another's decided log contradicts; one against one; a read just as a partition heals; a
 * read through a relay, because the node refuses the leader's disk; a catch-up after many refused answers; a catch-up
 * while the two most advanced peers do not follow the leader. They tell these stories only without invitations and polls.
 */
const RARE_SEEDS = [101, 294, 5243, 536_303_320, 536_303_476, 702_003];

describe('the simulation of disks that lose synced writes', () => {
  it('finds that diverged replicas are identified and never serve, with no false alarm', async () => {
    const outcomes = await outcomesOf(simulateForgetting, { firstSeed: 1, seeds: SEEDS });
    outcomes.push(...RARE_SEEDS.map((seed) => simulateForgetting(seed, { ...CORRECT_COMPARISON, peerRelease: 8 })));
    outcomes.push(...Object.values(FIRST_SEEDS).map((seed) => simulateForgetting(seed as number)));
    expect(outcomes.filter(({ violation }) => violation !== null)).toEqual([]);
    expect(Object.entries(seenIn(outcomes)).filter(([, seeds]) => seeds === 0)).toEqual([]);
    expect(simulateForgetting(1)).toEqual(outcomes[0]);
  });

  it.each(Object.entries(FORGETTING_CONTROLS))('catches a node that %s', async (name, control) => {
    const seeds = { firstSeed: FIRST_SEEDS[name] ?? 1, seeds: SEEDS };
    expect((await outcomesOf((seed) => simulateForgetting(seed, control), seeds)).at(-1)?.violation).not.toBeNull();
  });
});
