import { expect, it } from 'vitest';
import { observedExample } from './observed-under-test.ts';
import { clusterView } from './views.ts';

/** node-1 leads at slot 1000, and 150 slots are on their way. */
function second(own: number, told: number, heardMsAgo = 20) {
  const peers = [{ memberSlot: 2, connected: true, roundTripMs: 1, heardMsAgo, decidedUpTo: told }];
  const change = { 1: { sample: { decidedUpTo: 1000, peers } }, 2: { sample: { decidedUpTo: own } } };
  const [leader, follower] = clusterView(observedExample({ voters: 3, change })).nodes;
  return { ...follower?.position, leaderLag: leader?.position?.lagSlots, hears: leader?.hears };
}

it('puts no follower ahead of its leader for a later sample, heard or not', () => {
  expect(second(1300, 995)).toEqual({ slot: 1000, lagSlots: 0, leaderLag: 0, hears: [2] });
  expect(second(1300, 995, 9000)).toEqual({ slot: 1000, lagSlots: 0, leaderLag: 0, hears: [] });
});

it('tells an earlier sample from a lag', () => {
  expect(second(700, 850)).toMatchObject({ slot: 850, lagSlots: 0 });
  expect(second(700, 849)).toMatchObject({ slot: 849, lagSlots: 151 });
});

it('shows a new leader that still catches up', () => {
  expect(second(2000, 2000)).toMatchObject({ slot: 2000, leaderLag: 1000 });
});
