/**
 * Negative controls: known bugs, each of which the checker must catch. They replace a rule, or part of the simulated
 * runtime, from outside; the product has no switch for them.
 */
import { nextBallot, type Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import { isBarrier } from '../../cluster-node/shared/contract/cluster/barrier.ts';
import type { Configuration } from '../../cluster-node/shared/contract/cluster/configuration.ts';
import type { LeaseRenewalAges } from '../../cluster-node/shared/contract/calls/member-call.ts';
import type { DurablePaxosRecord, RecoveredPaxosState } from '../../cluster-node/paxos/interface.ts';
import { uncheckedQuorumsOfSize } from '../../cluster-node/paxos/quorum.ts';
import { PAXOS_RULES, type PaxosRules } from '../../cluster-node/paxos/rules.ts';
import { NO_LOCKS } from './lock-table.ts';
import type { MachineRules, MachineSnapshot } from './register-machine.ts';
import type { Snapshot } from './snapshot-files.ts';

export interface Control extends MachineRules {
  readonly rules: PaxosRules;
  /** The runtime answers reads from whatever it has applied. */
  readonly readsBeforeApplied: boolean;
  /** An invitee counts the leader's accept as the leader's vote. */
  readonly takesAcceptAsVote: boolean;
  /** The runtime makes the value of a reservation when it asks for the slot. */
  readonly checksBeforeReserving: boolean;
  /** The core does not hear that a client has gone. */
  readonly ignoresDepartures: boolean;
  /** How fast the clocks run that end leases. */
  readonly leaseClockRate: number;
  /** Each new leader gives all leases their full time again. */
  readonly restartsLeases: boolean;
  /** What a node tells the others of the time that leases have used. */
  toldAges(ages: LeaseRenewalAges): LeaseRenewalAges;
  /** The decided slot is stored separately from the log, and reaches the disk first. */
  readonly decidedApart: boolean;
  /** Nodes are configured without limits. */
  readonly isUnbounded: boolean;
  /** Acceptors answer each prepare with all that they have. */
  readonly reportsAll: boolean;
  /** Senders ignore flow control and send large data all at once. */
  readonly sendsAll: boolean;
  /** The last record that a crash cut short counts as whole. */
  readonly takesTornRecord: boolean;
  /** A record that overwrote another one counts in its place. */
  readonly takesMisdirected: boolean;
  /** Quorums are those of the configuration before the one in force. */
  readonly countsByEarlierConfiguration: boolean;
  /** A node whose disk is lost starts with an empty one. */
  readonly amnesiacsVote: boolean;
  /** What is put on disk for a snapshot. */
  snapshot(snapshot: Snapshot, first: Configuration): Snapshot;
  /** How far the log is trimmed once a newer snapshot than the one of slot `before` is durable. */
  trimsUpTo(before: Slot, appliedUpTo: Slot): Slot;
  persists(record: DurablePaxosRecord): boolean;
  /** `firstSlot`: where the log begins. */
  recovered(state: RecoveredPaxosState, firstSlot: Slot): RecoveredPaxosState;
}

export const CORRECT: Control = {
  rules: PAXOS_RULES,
  readsBeforeApplied: false,
  takesAcceptAsVote: false,
  checksBeforeReserving: false,
  ignoresDepartures: false,
  retriedRequests: 'ignored',
  endsRenewedLeases: false,
  leaseClockRate: 1,
  restartsLeases: false,
  toldAges: (ages) => ages,
  decidedApart: false,
  isUnbounded: false,
  reportsAll: false,
  sendsAll: false,
  takesTornRecord: false,
  takesMisdirected: false,
  countsByEarlierConfiguration: false,
  amnesiacsVote: false,
  snapshot: (snapshot) => snapshot,
  trimsUpTo: (before) => before,
  persists: () => true,
  recovered: (state) => state,
};

/** The rules of releases up to 0.5.0. */
export const WITHOUT_BARRIERS: Partial<PaxosRules> = {
  needsBarrier: () => false,
  isLeftover: () => false,
  mayInvite: () => false,
};

function rule(change: Partial<PaxosRules>): Control {
  return { ...CORRECT, rules: { ...PAXOS_RULES, ...change } };
}

function runtime(change: Partial<Control>): Control {
  return { ...CORRECT, ...change };
}

function machineSnapshot(change: (machine: MachineSnapshot) => MachineSnapshot): Control {
  return runtime({ snapshot: (snapshot) => ({ ...snapshot, machine: change(snapshot.machine) }) });
}

/** Quorums in which one phase's size is too small. */
function smallQuorums(less: { readonly phase1: number; readonly phase2: number }): Control {
  return rule({
    quorums: (voters) => {
      const majority = Math.floor(voters.length / 2) + 1;
      return uncheckedQuorumsOfSize(voters, Math.max(1, majority - less.phase1), Math.max(1, majority - less.phase2));
    },
  });
}

export const CONTROLS = {
  // Paxos itself.
  'accepts below its promise': rule({ mayAccept: () => true }),
  'ignores accepted values': rule({ binding: () => undefined }),
  'binds the lowest ballot': rule({
    binding: (known, reported) => (known === undefined || reported.ballot < known.ballot ? reported : known),
  }),
  'quorum minus one in phase 1': smallQuorums({ phase1: 1, phase2: 0 }),
  'quorum minus one in phase 2': smallQuorums({ phase1: 0, phase2: 1 }),
  'shares ballots with another member': rule({ nextBallot: (above) => nextBallot(above, 1) }),
  'prepares before durable': rule({ waitsForDisk: (kind) => kind !== 'prepare' && PAXOS_RULES.waitsForDisk(kind) }),
  'promises before durable': rule({ waitsForDisk: (kind) => kind !== 'promise' && PAXOS_RULES.waitsForDisk(kind) }),
  'accepts before durable': rule({ waitsForDisk: (kind) => kind !== 'accepted' && PAXOS_RULES.waitsForDisk(kind) }),

  // A log of many slots.
  'ignores its own acceptances': rule({ ownReport: () => undefined }),
  'overlooks a missing page of a promise': rule({ isNextPage: () => true }),
  'proposes before it learned what is decided': rule({ mustLearnFirst: () => false }),
  'counts what was accepted under another ballot': rule({ countsAsAccepted: (entry) => entry !== undefined }),
  'counts itself before durable': rule({ ownCount: (_, receivedUpTo) => receivedUpTo }),
  'does not write down what it learned': rule({ mustKeepLearned: () => false }),
  'believes a notice about any ballot': rule({ noticeProves: () => true }),
  'counts what is decided for a leader that it has left': rule({
    mayAcknowledge: ({ leader, counted }) => leader === counted,
  }),

  // Barriers.
  'knows no barriers, like release 0.5.0': rule(WITHOUT_BARRIERS),
  'proposes leftovers again': rule({ isLeftover: () => false }),
  'takes a barrier for one of the leader that proposed it again': rule({
    barrierBallot: ({ ballot, value }) => (isBarrier(value) ? ballot : 0),
  }),

  // Members.
  'proposes past a stop entry': rule({ isLast: () => false }),
  'counts a learner as a voter': rule({ voters: ({ members }) => members.map(({ memberSlot }) => memberSlot) }),
  'counts by the quorums of the configuration before': runtime({ countsByEarlierConfiguration: true }),

  // Disks.
  'forgets its promise at a crash': runtime({ recovered: (state) => ({ ...state, promised: 0 }) }),
  'forgets what it accepted at a crash': runtime({ recovered: (state) => ({ ...state, accepted: [] }) }),
  'does not write down promises': runtime({ persists: ({ kind }) => kind !== 'promised' }),
  'does not write down accepted values': runtime({ persists: ({ kind }) => kind !== 'accepted' }),
  'saves the decided slot apart from the log': runtime({ decidedApart: true }),
  'takes a damaged record for an empty slot': runtime({ recovered: (state) => ({ ...state, faulty: [] }) }),
  'counts a lost value as none': rule({ mayHide: () => false }),
  'takes a torn record for a whole one': runtime({ takesTornRecord: true }),
  'takes a misdirected record for good': runtime({ takesMisdirected: true }),
  'votes with an empty disk after a lost one': runtime({ amnesiacsVote: true }),
  'does not check digests': rule({ isIntact: () => true }),

  // Snapshots.
  'leaves the sessions out of a snapshot': machineSnapshot((machine) => ({ ...machine, applied: new Set() })),
  'takes a snapshot for one of the next slot': runtime({
    snapshot: ({ slot, machine, configuration }) => {
      const appliedUpTo = machine.appliedUpTo + 1;
      return { slot: slot + 1, machine: { ...machine, appliedUpTo }, configuration };
    },
  }),
  'leaves the configuration out of a snapshot': runtime({
    snapshot: (snapshot, configuration) => ({ ...snapshot, configuration }),
  }),
  'trims the log above the snapshot': runtime({ trimsUpTo: (_, appliedUpTo) => appliedUpTo }),
  'forgets its promise when the log is trimmed': runtime({
    recovered: (state, firstSlot) =>
      firstSlot === 1 ? state : { ...state, promised: Math.max(0, ...state.accepted.map(({ ballot }) => ballot)) },
  }),

  // Reads.
  'reads before it has applied': runtime({ readsBeforeApplied: true }),
  'reads past what earlier leaders decided': rule({ readSlot: (decidedUpTo) => decidedUpTo }),
  'reads without a round': rule({ confirmingRound: () => 0 }),
  'reads on the strength of an earlier round': rule({ confirmingRound: (sequence) => sequence }),

  // Invitations.
  "takes an accept for the leader's vote": runtime({ takesAcceptAsVote: true }),
  'reads past what an invitee has decided': rule({ mayHaveLearned: () => 0 }),
  'takes a silent invitee for one that has decided nothing': rule({
    mayHaveLearned: (invitedUpTo, knownUpTo) => Math.min(invitedUpTo, knownUpTo ?? 0),
  }),
  'invites to its takeover': rule({ mayInvite: ({ hasStop }) => !hasStop }),
  'invites to a stop entry': rule({ mayInvite: ({ isNew }) => isNew }),

  // Leases of clients, and the locks on them.
  'ends a lease that was renewed since': runtime({ endsRenewedLeases: true }),
  'ends leases by a clock that runs twice as fast': runtime({ leaseClockRate: 2 }),
  'leaves the leases out of a snapshot': machineSnapshot((machine) => ({ ...machine, locks: NO_LOCKS })),

  // Requests.
  'takes in requests without bound': runtime({ isUnbounded: true }),
  'checks a write before its slot is reserved': runtime({ checksBeforeReserving: true }),
  'sends a write whose client has gone': runtime({ ignoresDepartures: true }),

  // Sizes.
  'answers each prepare with everything': runtime({ reportsAll: true }),
  'never tells a follower to stop': runtime({ sendsAll: true }),

  // The machine.
  'applies a retried request twice': runtime({ retriedRequests: 'applied' }),
  // All nodes do it alike and silently, so only what clients see is wrong.
  'writes again for a retried request': runtime({ retriedRequests: 'applied in silence' }),
} satisfies Record<string, Control>;

export type ControlName = keyof typeof CONTROLS;
