import { expect, it } from 'vitest';
import { PAXOS_RULES, type PaxosRules } from '../../../../cluster-node/paxos/rules.ts';
import { CONTROLS } from '../../../simulation/controls.ts';
import { RACES } from '../../../simulation/races/races.ts';
import { simulateRaces } from '../../../simulation/races/simulate-races.ts';

it('the scripted Paxos races violate no invariant under the correct rules', () => {
  expect(simulateRaces(1).violation).toBeNull();
});

it.each(Object.entries(RACES))('the scripted Paxos races catch a node that %s', (_, race) => {
  expect(simulateRaces(1, race).violation?.invariant).toBe(race.invariant);
});

it('every Paxos rule has a negative control that breaks it', () => {
  const controls = [
    ...Object.values(CONTROLS).map(({ rules }) => rules),
    ...Object.values(RACES).map(({ broken }) => broken),
  ];
  const isBroken = (name: keyof PaxosRules) =>
    controls.some((rules) => name in rules && rules[name] !== PAXOS_RULES[name]);
  expect((Object.keys(PAXOS_RULES) as (keyof PaxosRules)[]).filter((name) => !isBroken(name))).toEqual([]);
});
