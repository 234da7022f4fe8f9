import { expect, it } from 'vitest';
import type { AcceptorView } from '../../../../electron/contract/monitoring/slots.ts';
import { paxosLogLandmarksOf } from './positions.ts';

const acceptor = (name: string, appliedUpTo: number | null, firstHole: number | null = null) =>
  ({
    name,
    frontiers: appliedUpTo === null ? null : { appliedUpTo, decidedUpTo: appliedUpTo, firstSlot: 1, firstHole },
  }) as AcceptorView;
const read = (...acceptors: AcceptorView[]) =>
  Object.fromEntries(paxosLogLandmarksOf(acceptors).map(({ name, text }) => [name, text]));

it('the Paxos log view shows the log start, the first hole, and the applied and chosen slots', () => {
  expect(read(acceptor('a', 6981), acceptor('b', 6749))).toEqual({
    'Log start': '1',
    'First hole': 'none',
    'Applied on all nodes': '6,749',
    Chosen: '6,981',
  });
  expect(read(acceptor('a', 6981), acceptor('b', 0))['Applied on all nodes']).toBe('none');
});

it('the Paxos log view shows cluster-wide slot positions as unknown or as upper bounds if a node does not answer', () => {
  expect(read(acceptor('a', 6981), acceptor('b', null))).toEqual({
    'Log start': '1',
    'First hole': 'unknown',
    'Applied on all nodes': 'at most 6,981',
    Chosen: '6,981',
  });
  expect(new Set(Object.values(read(acceptor('a', null))))).toEqual(new Set(['unknown']));
});
