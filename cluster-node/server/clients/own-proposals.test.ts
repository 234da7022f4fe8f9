import { expect, it } from 'vitest';
import { mayProposeHousekeeping } from './own-proposals.ts';

const seed = { file: 'seed', slot: 40, sha256: '', revisionBump: 0 };
const generation = { number: 2, startedAtUnixMs: 1, nextMemberSlot: 4 };

it('the leader of a restored or recovered cluster expires no lease before a client has written to that cluster', () => {
  const at = (decidedUpTo: number) => mayProposeHousekeeping({ role: 'leader', decidedUpTo }, { generation, seed });
  expect([at(40), at(41)]).toEqual([false, true]);
});

it('in a new cluster the leader may expire leases at once, but a follower may not', () => {
  const as = (role: 'leader' | 'follower') => mayProposeHousekeeping({ role, decidedUpTo: 40 }, { seed });
  expect([as('leader'), as('follower')]).toEqual([true, false]);
});
