/** The server's simulation finds deliberate bugs. */
import { expect, it } from 'vitest';
import { SERVER_CONTROLS } from '../../../simulation/server/controls.ts';
import { simulateServer } from '../../../simulation/server/simulate-server.ts';
import { outcomesOf } from '../../../simulation/stories.ts';

it.each(Object.entries(SERVER_CONTROLS))('the server simulation catches a node that %s', async (_, control) => {
  const outcomes = await outcomesOf((seed) => simulateServer(seed, control), { firstSeed: 1, seeds: 100 });
  expect(outcomes.at(-1)?.violation?.invariant).toBe(control.invariant);
});
