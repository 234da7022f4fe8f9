import { expect, test } from 'vitest';
import { ballotOf } from '../../../../../cluster-node/shared/contract/cluster/ballot.ts';
import type { AcceptorProgress, StoredSlot } from '../../../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import type { SlotVerdict } from '../../../../contract/monitoring/slots.ts';
import { type AcceptorAnswer, slotRows } from './slot-rows.ts';

const SLOT = 10;
const first = ballotOf(1, 1);
const second = ballotOf(2, 2);

type Configuration = AcceptorProgress['configuration'];
const threeVoters: Configuration = { configId: 1, fromSlot: 1, voters: [1, 2, 3], quorumSizes: null };

/** A member and what it holds in the slot: [ballot, digest], nothing, "faulty", or no answer. */
function member(
  memberSlot: number,
  has: readonly [number, number] | 'nothing' | 'faulty' | 'silent',
  reported: Partial<AcceptorProgress> = {},
): AcceptorAnswer {
  const frontiers: AcceptorProgress = {
    promised: second,
    acceptedUpTo: SLOT,
    decidedUpTo: SLOT - 1,
    appliedUpTo: SLOT - 1,
    firstSlot: 1,
    firstHole: null,
    configuration: threeVoters,
    ...reported,
  };
  const isSilent = has === 'silent';
  return {
    acceptor: {
      nodeId: `n-0000000${memberSlot}`,
      name: `node-${memberSlot}`,
      memberSlot,
      frontiers: isSilent ? null : frontiers,
      reason: isSilent ? 'it is down' : null,
      heardAtUnixMs: null,
    },
    held: heldBy(has),
  };
}

function heldBy(has: Parameters<typeof member>[1]): StoredSlot[] {
  if (has === 'faulty') return [{ slot: SLOT, state: 'faulty', ballot: first }];
  if (typeof has === 'string') return [];
  const [ballot, digest] = has;
  return [{ slot: SLOT, state: 'value', ballot, digest, kind: 'command', valueBytes: 5 }];
}

function judge(...answers: AcceptorAnswer[]): SlotVerdict {
  const [row] = slotRows({ fromSlot: SLOT, upToSlot: SLOT }, answers);
  return (row as { judgement: SlotVerdict }).judgement;
}

test('a value that a quorum accepted under one ballot is chosen, even if no node knows that yet', () => {
  const judgement = judge(member(1, [first, 7]), member(2, [first, 7]), member(3, 'nothing'));
  expect(judgement).toEqual({
    state: 'chosen',
    quorum: [1, 2],
    ballot: first,
    reason: 'node-1 and node-2 hold it under ballot 1.1; 2 of 3 form a quorum.',
  });
});

test('the slot view calls a value on one of three acceptors not chosen if the others hold nothing, and undetermined if one cannot be read', () => {
  expect(judge(member(1, [first, 7]), member(2, 'nothing'), member(3, 'nothing')).state).toBe('notChosen');
  expect(judge(member(1, [first, 7]), member(2, 'silent'), member(3, 'nothing'))).toMatchObject({
    state: 'open',
    quorum: [],
    reason: 'node-1 holds it. The slot is unknown on node-2, so a quorum may have accepted a value.',
  });
  expect(judge(member(1, [first, 7]), member(2, 'faulty'), member(3, 'nothing')).state).toBe('open');
});

test('the slot view calls two different accepted values not chosen, but the same value under two ballots undetermined', () => {
  expect(judge(member(1, [first, 7]), member(2, [second, 8]), member(3, 'nothing')).state).toBe('notChosen');
  expect(judge(member(1, [first, 7]), member(2, [second, 7]), member(3, 'nothing')).state).toBe('open');
});

test('the slot view calls a slot without a known value empty if one of three acceptors does not answer, and undetermined if two do not', () => {
  expect(judge(member(1, 'nothing'), member(2, 'nothing'), member(3, 'silent')).state).toBe('empty');
  expect(judge(member(1, 'nothing'), member(2, 'silent'), member(3, 'silent')).state).toBe('open');
  expect(judge(member(1, 'silent'), member(2, 'silent'), member(3, 'silent')).state).toBe('open');
});

test('the slot view calls a slot chosen if any node reports it as decided, and explains why no quorum of accepts is visible', () => {
  const knows = { decidedUpTo: SLOT };
  expect(judge(member(1, [first, 7], knows), member(2, 'silent'), member(3, 'silent'))).toMatchObject({
    state: 'chosen',
    quorum: [],
    ballot: null,
    reason: 'node-1 reports it as decided. Its quorum cannot be identified: not all members respond.',
  });
  const trimmed = { decidedUpTo: 100, firstSlot: 50 };
  const gone = judge(member(1, 'nothing', trimmed), member(2, 'nothing', trimmed), member(3, 'nothing', trimmed));
  expect(gone).toMatchObject({ state: 'chosen', reason: expect.stringContaining('a snapshot has replaced') });
});

test('the slot view decides whether a value is chosen by the configured quorum sizes, and does not count learners', () => {
  const flexible = { configuration: { ...threeVoters, voters: [1, 2, 3, 4], quorumSizes: { phase1: 3, phase2: 2 } } };
  const two = [member(1, [first, 7], flexible), member(2, [first, 7], flexible)];
  const rest = [member(3, 'nothing', flexible), member(4, 'nothing', flexible)];
  expect(judge(...two, ...rest)).toMatchObject({ state: 'chosen', quorum: [1, 2] });
  const majorities = { configuration: { ...flexible.configuration, quorumSizes: null } };
  const withMajorities = [member(1, [first, 7], majorities), member(2, [first, 7], majorities)];
  const others = [member(3, 'nothing', majorities), member(4, 'nothing', majorities)];
  expect(judge(...withMajorities, ...others).state).toBe('notChosen');
  const learner = { configuration: { ...threeVoters, voters: [1, 2, 4] } };
  const withLearner = [member(1, [first, 7], learner), member(2, 'nothing', learner), member(3, [first, 7], learner)];
  expect(judge(...withLearner, member(4, 'nothing', learner)).state).toBe('notChosen');
});

test('the slot view judges a slot by the earlier membership that it belongs to, if a node still reports that membership', () => {
  const later = { configuration: { configId: 2, fromSlot: 50, voters: [1, 2], quorumSizes: null }, decidedUpTo: 60 };
  const copies = [member(1, [first, 7], later), member(2, [first, 7], later)];
  expect(judge(...copies)).toMatchObject({
    state: 'chosen',
    quorum: [],
    reason: expect.stringContaining('the members have changed since'),
  });
  const behind = member(3, [first, 7], { decidedUpTo: SLOT });
  expect(judge(...copies, behind)).toMatchObject({ state: 'chosen', quorum: [1, 2, 3] });
  // Between its last decided slot and this one, it may have missed a new configuration.
  const farBehind = member(3, [first, 7], { decidedUpTo: 3 });
  expect(judge(...copies, farBehind).quorum).toEqual([]);
});

test('the slot view says why an acceptor has no value for a slot: hole, unwritten, none, trimmed or unknown', () => {
  const cellOf = (reported: Partial<AcceptorProgress>) =>
    slotRows({ fromSlot: SLOT, upToSlot: SLOT }, [member(1, 'nothing', reported)])[0]?.cells[0]?.state;
  expect(cellOf({ acceptedUpTo: 20 })).toBe('hole');
  expect(cellOf({ decidedUpTo: 20 })).toBe('unwritten');
  expect(cellOf({ acceptedUpTo: 9 })).toBe('none');
  expect(cellOf({ firstSlot: 11, decidedUpTo: 20 })).toBe('trimmed');
  expect(slotRows({ fromSlot: 1, upToSlot: 2 }, [member(1, 'silent')]).map(({ cells }) => cells[0]?.state)).toEqual([
    'unknown',
    'unknown',
  ]);
});
