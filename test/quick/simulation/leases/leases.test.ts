import { expect, it } from 'vitest';
import { outcomesOf, seenIn } from '../../../simulation/stories.ts';
import { LEASE_CONTROLS, simulateLeases } from '../../../simulation/leases/simulate-leases.ts';

it('the lease simulation finds no lease that expires early or late under leader changes', async () => {
  const outcomes = await outcomesOf(simulateLeases, { firstSeed: 1, seeds: 5 });
  expect(outcomes.filter(({ violation }) => violation !== null)).toEqual([]);
  expect(Object.keys(seenIn(outcomes))).toEqual(expect.arrayContaining(['heldLock', 'crash', 'transfer']));
});

it.each(Object.entries(LEASE_CONTROLS))('the lease simulation catches a node that %s', async (_, control) => {
  const outcomes = await outcomesOf((seed) => simulateLeases(seed, control), { firstSeed: 1, seeds: 20 });
  expect(outcomes.at(-1)?.violation?.invariant).toMatch(/^a lease (ends|lasts its time)$/);
});
