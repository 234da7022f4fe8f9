import { randomInt } from 'node:crypto';
import { FIRST_FRESH_SEED } from '../simulation/fleet/fleet-seeds.ts';

export const SIMULATOR = 'test/simulation/main.ts';
export const FLEET_SIMULATION = { words: ['fleet'], seeds: 3000 };
/** Every simulation, with the words that select it and the number of seeds in a long run. */
export const SIMULATIONS = [
  { words: [], seeds: 5000 },
  { words: ['--recovery'], seeds: 2000 },
  { words: ['--forgetting'], seeds: 2000 },
  { words: ['--leases'], seeds: 2000 },
  { words: ['--server'], seeds: 2000 },
  { words: ['--races'], seeds: 200 },
  FLEET_SIMULATION,
];

export const drawFirstSeed = () => randomInt(FIRST_FRESH_SEED, 2 * FIRST_FRESH_SEED);
