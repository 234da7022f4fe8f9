import { expect, it } from 'vitest';
import { simulateServer } from '../../../simulation/server/simulate-server.ts';
import { outcomesOf, seenIn } from '../../../simulation/stories.ts';

it("the simulation of a node's client API finds no violation while clients read, renew leases and disconnect, and their abandoned calls are undone", async () => {
  const outcomes = await outcomesOf(simulateServer, { firstSeed: 1, seeds: 3 });
  expect(outcomes.filter(({ violation }) => violation !== null)).toEqual([]);
  const calls = ['put', 'read', 'renewal', 'reservedSlot', 'undone', 'keptByUndo', 'closes', 'timesOut'];
  expect(Object.keys(seenIn(outcomes))).toEqual(expect.arrayContaining([...calls, 'crash', 'cutOff']));
  expect(await simulateServer(1)).toEqual(outcomes[0]);
});
