/** The simulator finds deliberate bugs. That tests the simulator and not the product, so it is a system test. */
import { describe, expect, it } from 'vitest';
import { CONTROLS, type ControlName } from '../../../simulation/controls.ts';
import { minimise } from '../../../simulation/minimise.ts';
import { faultsOf, type Outcome, simulate } from '../../../simulation/simulation.ts';

const CONTROL_SEEDS = 90;
/** These controls need more seeds than that; `npm run sim -- --controls` finds them. */
const RARE: readonly ControlName[] = ['ends a lease that was renewed since', 'answers each prepare with everything'];
/** The search begins at the seed that last caught the control, if that was a late one. */
const BEGINS_AT: ReadonlyMap<string, number> = new Map([
  ['binds the lowest ballot', 55],
  ['overlooks a missing page of a promise', 88],
  ['proposes before it learned what is decided', 23],
  ['believes a notice about any ballot', 11],
  ['counts what is decided for a leader that it has left', 47],
  ['takes a barrier for one of the leader that proposed it again', 38],
  ['proposes past a stop entry', 25],
  ['counts a learner as a voter', 23],
  ['counts by the quorums of the configuration before', 23],
  ['takes a damaged record for an empty slot', 10],
  ['counts a lost value as none', 36],
  ['takes a torn record for a whole one', 14],
  ['takes a misdirected record for good', 10],
  ['does not check digests', 11],
  ['leaves the sessions out of a snapshot', 98],
  ['takes a snapshot for one of the next slot', 11],
  ['leaves the configuration out of a snapshot', 28],
  ['trims the log above the snapshot', 28],
  ['forgets its promise when the log is trimmed', 426],
  ['reads past what earlier leaders decided', 14],
  ['reads without a round', 23],
  ['reads on the strength of an earlier round', 244],
  ['ends leases by a clock that runs twice as fast', 29],
  ['leaves the leases out of a snapshot', 109],
  ['never tells a follower to stop', 171],
  ['writes again for a retried request', 50],
]);
/** These controls break liveness only: the cluster does not recover in time. */
const ONLY_SLOW: ReadonlySet<string> = new Set(['never tells a follower to stop']);

describe('the simulator, given a deliberate bug', () => {
  const quick = Object.entries(CONTROLS).filter(([name]) => !RARE.some((rare) => rare === name));

  it('minimises a failing seed to fewer faults that violate the same invariant', () => {
    const control = CONTROLS['forgets its promise at a crash'];
    const seed = firstCaught(control, CONTROL_SEEDS);
    const failed = simulate(seed, { control });
    const { only, outcome } = minimise(failed, control);
    expect(only.length).toBeLessThan(faultsOf(seed).length);
    expect(outcome.violation?.invariant).toBe(failed.violation?.invariant);
    expect(simulate(seed, { control, only })).toEqual(outcome);
  });

  it.each(quick)('catches a node that %s', (name, control) => {
    let caught: Outcome['violation'] = null;
    const first = BEGINS_AT.get(name) ?? 1;
    for (let seed = first; seed < first + CONTROL_SEEDS && caught === null; seed++) {
      const { violation } = simulate(seed, { control });
      // It must be caught as unsafe; being slow in some seeds does not count.
      if (violation?.invariant !== 'liveness' || ONLY_SLOW.has(name)) caught = violation;
    }
    expect(caught).not.toBeNull();
    expect(caught?.invariant).not.toBe('no exception');
  });
});

function firstCaught(control: (typeof CONTROLS)[ControlName], upToSeed: number): number {
  for (let seed = 1; seed <= upToSeed; seed++) if (simulate(seed, { control }).violation !== null) return seed;
  throw new Error(`not caught within ${upToSeed} seeds`);
}
