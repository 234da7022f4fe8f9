import { expect, it } from 'vitest';
import { describeConnectedGroups } from './groups-in-words.ts';
import type { LinkState } from './links.ts';

const slots = [1, 2, 3];
/** `states`: by link. All others are up. */
const said = (states: Record<string, LinkState>, others = false) =>
  describeConnectedGroups({
    slots,
    others,
    nameOf: (slot) => `node-${slot}`,
    links: slots.flatMap((from) =>
      slots
        .filter((to) => to !== from)
        .map((to) => ({ from, to, roundTripMs: null, state: states[`${from}>${to}`] ?? 'up' })),
    ),
  });

it('the topology summary does not count an unknown link as up', () => {
  expect(said({})).toBe('All nodes can reach each other, directly or through other nodes.');
  expect(said({}, true)).toBe('All other nodes can reach each other, directly or through other nodes.');
  const all = { '1>2': 'unknown', '2>1': 'unknown', '1>3': 'unknown', '3>1': 'unknown' } as const;
  expect(said({ ...all, '2>3': 'unknown', '3>2': 'unknown' })).toBe('It is unknown which nodes can reach each other.');
  expect(said({ '1>3': 'unknown', '2>3': 'unknown' })).toBe(
    'node-1 and node-2 can reach each other; the state of the other links is unknown.',
  );
});

it('the topology summary names the groups of nodes that are known to be separated', () => {
  expect(said({ '1>3': 'cut', '3>1': 'cut', '3>2': 'down' })).toBe('Split: node-3 cut off from node-1 and node-2.');
});
