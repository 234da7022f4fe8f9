import { afterAll, beforeAll, expect, test } from 'vitest';
import { type FleetOutcome, type FleetSeeds, startFleetSeeds } from '../../../simulation/fleet/fleet-seeds.ts';

/** Nothing here waits for real time, so this only ends a simulation that hangs. */
const WITHIN_MS = 900_000;
/** Every theme, and a slow day. */
const SAMPLE = { seed: 1, count: 12, hasTrace: true };

let seeds: FleetSeeds;
let outcomes: FleetOutcome[];

beforeAll(async () => {
  seeds = await startFleetSeeds(1);
  outcomes = await seeds.run(SAMPLE);
}, WITHIN_MS);
afterAll(() => seeds.close());

test('the simulation of the management tool with its hosts and nodes finds no invariant violation in 12 sample seeds', () => {
  const stories = outcomes.filter(({ violation }) => violation !== null).map(({ seed, lines }) => ({ seed, lines }));
  expect(stories).toEqual([]);
  expect(outcomes).toHaveLength(SAMPLE.count);
});

test('the sample seeds of the whole-system simulation exercise killed CLI commands, incidents and the checks of client writes', () => {
  const seen = outcomes.flatMap((outcome) => Object.keys(outcome.seen));
  expect(seen).toEqual(
    expect.arrayContaining([
      'commands killed',
      'commands succeeded',
      'checks of the writes',
      'checks of the write gap',
      'checks of a slow command',
      expect.stringMatching(/^incidents with/),
    ]),
  );
});

test('a simulation seed gives the same trace in a fresh thread and after others', { timeout: WITHIN_MS }, async () => {
  expect(await seeds.run({ ...SAMPLE, count: 1 })).toEqual(outcomes.slice(0, 1));
});
