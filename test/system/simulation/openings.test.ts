import assert from 'node:assert';
import { afterAll, expect, test } from 'vitest';
import { FIRST_FRESH_SEED, startFleetSeeds } from '../../simulation/fleet/fleet-seeds.ts';
import { KNOWN_SEEDS } from '../../simulation/fleet/known-seeds.ts';

/** Nothing here waits for real time, so this only ends a simulation that hangs. */
const options = { timeout: 900_000 };
const seeds = await startFleetSeeds(1);
afterAll(() => seeds.close());

/** Every fifth seed takes the next opening, and there are seventeen. */
const SAME_OPENING_EVERY = 85;

test.for([
  [5, 'abandonReseed: Check for writes that arrived before the stop'],
  [20, 'restart: Report the hosts that did not respond'],
  [25, 'apply: Report the hosts that did not respond'],
  [30, 'followHost: Report the hosts that did not respond'],
  [35, 'rotationRound: New certificates: bring the nodes their files'],
  [40, 'rotation: Replace the CA after a renewal'],
  [45, 'rotation: Create a CA to replace the lost CA'],
  [50, 'recover: Save the data that exists only in memory'],
  [55, 'restoreAsNew: Report the hosts that did not respond'],
  [60, 'rotation: Install the intermediate CA'],
] as const)('simulation seed %i reaches "%s", and breaks no invariant', options, async ([first, step]) => {
  let begun = 0;
  // An operator may change their mind before that step.
  for (let day = 0; day < 10 && begun === 0; day++) {
    const [outcome] = await seeds.run({ seed: first + day * SAME_OPENING_EVERY, count: 1 });
    expect(outcome).toMatchObject({ violation: null, lines: [] });
    begun = outcome?.seen[`begun ${step}`] ?? 0;
  }
  expect(begun).toBeGreaterThan(0);
});
test('simulations with point-in-time restores violate no invariant', options, async () => {
  let checks = 0;
  for (const seed of [4, 17]) {
    const [outcome] = await seeds.run({ seed, count: 1 });
    expect(outcome).toMatchObject({ violation: null, lines: [] });
    checks += outcome?.seen['checks of a restored moment'] ?? 0;
  }
  expect(checks).toBeGreaterThan(0);
});

test('simulations with an interrupted disaster recovery violate no invariant', options, async () => {
  const outcomes = [];
  for (const day of [8, 17, 62]) outcomes.push(...(await seeds.run({ seed: FIRST_FRESH_SEED + day, count: 1 })));
  expect(outcomes.filter(({ violation }) => violation !== null)).toEqual([]);
  expect(outcomes.flatMap(({ seen }) => Object.keys(seen))).toEqual(
    expect.arrayContaining(['a host gets a damaged record', 'recoveries that drop readable writes with consent']),
  );
});

test.for(seeds.controls)('a known seed fails only with the safeguard %s turned off', options, async (control) => {
  const [seed, invariant] = KNOWN_SEEDS[control] ?? assert.fail('the control has no known seed');
  expect(await seeds.run({ seed, count: 1, control })).toMatchObject([{ violation: { invariant } }]);
  expect(await seeds.run({ seed, count: 1 })).toMatchObject([{ violation: null }]);
});

test.for([600_666, 600_687])('a recovery that served new data cannot be abandoned (seed %i)', options, async (seed) => {
  expect(await seeds.run({ seed, count: 1 })).toMatchObject([{ violation: null }]);
});

test('a restore killed while it writes to the audit log counts as finished', options, async () => {
  expect(await seeds.run({ seed: 700_327, count: 1 })).toMatchObject([{ violation: null }]);
});

test.for([
  ['recovered nodes keep waiting when a second recovery stops one of the returned majority', 1_000_303],
  ['a recovery leaves out a replacement whose ports the removed node still has', 1_000_882],
  ['a new console tells an interrupted change from an interrupted creation', 1_000_984],
  ['a removal sees that another console has just stopped a node', 1_001_553],
  ['a console follows a recovery that has the number of an abandoned one', 1_002_017],
  ['a former member is stopped although the answer to the first attempt is lost', 992_633_783],
  ["a new console is refused until a lost computer's lock expires", 536_303_975],
  ['other consoles find the host of an unfinished replacement after its SSH port has changed', 46_764_093],
  ['a killed recovery does not excuse an outage of a cluster that has clients', 575_460_217],
  ['an adoption takes the certificates of a node whose installation was interrupted', 200_546_231],
  ['a console finds a recovered cluster that has left all the hosts that it knows', 935_969_084],
  ['a watching console notices a new CA that arrives after the last change of the record', 935_969_635],
  ['a host reports again soon after a cut during which its agent was restarted', 40_912_932],
  ['a new console watches a wiped host that it knows under two addresses', 812_423_533],
  ['writes go on while the leader returns to its first address', 812_423_659],
  ['a second attempt at a recovery keeps what it can read', 812_424_118],
  ['only a watching console knows of a destruction that missed one host', 619_208_449],
  ['only an earlier console knows of a recovery whose record a partial destruction has deleted', 998_635_438],
  ['a stop that leaves as the first write ends an outage begins no new one', 321_737_906],
  ['a stop ends before an earlier restore is admitted, which then starts all nodes', 769_629_457],
  ['only an earlier console knows of a recovery whose record was on a lost disk', 769_629_667],
  ['the node of an interrupted recovery serves no client when it returns after a second recovery', 1_822_541_844],
  ['two standbys that were promoted with consent each lack the writes of the other', 1_300_000_447],
  ['a cluster that replaces one of two rival successors serves beside the other', 1_400_000_113],
  ['a recovery that took former members back is abandoned before they have started', 1_500_000_876],
  ['a console that was closed notices a CA that replaces a lost one, although the record is unchanged', 1_730_000_030],
  ['a source is destroyed before its standby has reached any host', 1_637_211_118],
  ['a console that has missed a recovery does not replace the CA on its former members', 1_637_211_405],
  ['a source is not destroyed while its standby lacks a revocation', 1_637_211_454],
] as const)('no invariant is violated in this scenario: %s', options, async ([, seed]) => {
  expect(await seeds.run({ seed, count: 1 })).toMatchObject([{ violation: null }]);
});

test.for([
  1_000_100_124, 1_081_490_193, 1_081_490_379, 1_081_490_409, 1_081_490_667, 1_500_000_201, 1_500_000_402,
  1_500_000_585, 1_500_000_819, 1_500_000_867,
])(
  "following the advice resolves seed %i, where one console's recovery competes with another's",
  options,
  async (seed) => {
    expect(await seeds.run({ seed, count: 1 })).toMatchObject([{ violation: null }]);
  },
);
