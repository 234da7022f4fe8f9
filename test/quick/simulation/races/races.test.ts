import { expect, it } from 'vitest';
import { PAXOS_RULES, type PaxosRules } from '../../../../cluster-node/paxos/rules.ts';
import { CONTROLS } from '../../../simulation/controls.ts';
import { RACES } from '../../../simulation/races/races.ts';
import { simulateRaces } from '../../../simulation/races/simulate-races.ts';

it('finds no violation in the races', () => {
  expect(simulateRaces(1).violation).toBeNull();
});

it.each(Object.entries(RACES))('catches a node that %s', (_, race) => {
  expect(simulateRaces(1, race).violation?.invariant).toBe(race.invariant);
});

it('has a negative control for every rule', () => {
  const controls = [
    ...Object.values(CONTROLS).map(({ rules }) => rules),
    ...Object.values(RACES).map(({ broken }) => broken),
  ];
  const isBroken = (name: keyof PaxosRules) =>
    controls.some((rules) => name in rules && rules[name] !== PAXOS_RULES[name]);
  expect((Object.keys(PAXOS_RULES) as (keyof PaxosRules)[]).filter((name) => !isBroken(name))).toEqual([]);
});
