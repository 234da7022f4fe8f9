import { expect, it } from 'vitest';
import { clusterStatusOf, isServing } from './cluster-status.ts';
import { type Change, observedExample } from './observed-under-test.ts';

const stopped: Change = { service: { state: 'stopped', pid: null }, sample: false };
const unheard: Change = { ageMs: 60_000 };

/** The working nodes still believe in node 1, so only the count can tell. */
function statusOf(working: number, voters: number, others: Change) {
  const slots = Array.from({ length: voters - working }, (_, at) => working + at + 1);
  return clusterStatusOf(observedExample({ voters, change: Object.fromEntries(slots.map((slot) => [slot, others])) }));
}

it.each([
  [1, 1, true],
  [1, 2, false],
  [2, 2, true],
  [1, 3, false],
  [2, 3, true],
  [2, 4, false],
  [3, 4, true],
  [2, 5, false],
  [3, 5, true],
])('%i working nodes of %i are a quorum: %s', (working, voters, isQuorum) => {
  const status = statusOf(working, voters, stopped);
  expect(isServing(status)).toBe(isQuorum);
});

it('the quorum is unknown if one node of three works and the others do not report', () => {
  const status = statusOf(1, 3, unheard);
  expect(isServing(status)).toBeNull();
});
