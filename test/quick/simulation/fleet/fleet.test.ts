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

test('the fleet simulator finds no invariant violation in 12 sample seeds', () => {
  const stories = outcomes.filter(({ violation }) => violation !== null).map(({ seed, lines }) => ({ seed, lines }));
  expect(stories).toEqual([]);
  expect(outcomes).toHaveLength(SAMPLE.count);
});

test('the sample seeds cover killed commands, incidents and the checks of writes', () => {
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

test('a seed gives the same trace in a fresh thread and after other seeds', { timeout: WITHIN_MS }, async () => {
  expect(await seeds.run({ ...SAMPLE, count: 1 })).toEqual(outcomes.slice(0, 1));
});
