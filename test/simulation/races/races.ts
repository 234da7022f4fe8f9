/** Scripted races that random faults rarely produce. Each is safe only because of one rule of rules.ts. */
import { Random } from '../../../cluster-node/shared/basics/random.ts';
import { isBarrier } from '../../../cluster-node/shared/contract/cluster/barrier.ts';
import type { QuorumSizes } from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { PaxosRules } from '../../../cluster-node/paxos/rules.ts';
import { exampleMember } from '../../../cluster-node/programs/simulator/example-member.ts';
import { type Control, WITHOUT_BARRIERS } from '../controls.ts';
import type { SeededNode } from '../node.ts';
import type { Mix } from '../swarm.ts';
import type { Hold, Parcel, Stage } from './stage.ts';

export interface Race {
  /** The negative control. */
  readonly broken: Partial<PaxosRules>;
  /** The part of the control that is outside the core. */
  readonly runtime?: Partial<Control>;
  /** Other rules that also prevent the harm. They are weakened with and without the control. */
  readonly weakened?: Partial<PaxosRules>;
  /** The invariant that the control breaks. */
  readonly invariant: string;
  /** What the story needs to be fixed. It has three members by default. */
  readonly mix?: Partial<Mix>;
  readonly play: (stage: Stage) => void;
}

const QUICK_RESTART_MS = 10;

export const RACES: Readonly<Record<string, Race>> = {
  'obeys a stop entry that has lost to another': {
    broken: { isSuccessor: (configId, inForce) => configId >= inForce },
    // Otherwise the loser's entry is discarded as a leftover.
    weakened: WITHOUT_BARRIERS,
    invariant: 'a node knows its configuration',
    play: rivalStopEntries,
  },
  'counts an acceptance from before its restart': {
    broken: { isAnswer: () => true },
    invariant: 'decided is chosen',
    play: lateAcceptance,
  },
  'installs a snapshot that it has overtaken': {
    broken: { mayInstall: () => true },
    invariant: 'delivered is decided',
    play: overtakenSnapshot,
  },
  'answers reads after it took over a stop entry': {
    broken: { mayAnswerReads: () => true },
    // Otherwise the read waits for the stop entry, whose decision ends the leadership.
    weakened: { readSlot: (decidedUpTo) => decidedUpTo },
    invariant: 'a read waits for all that was decided',
    play: readUnderStopEntry,
  },
  'confirms a read by a heartbeat from before its restart': {
    broken: { replyConfirms: () => true },
    invariant: 'a read waits for all that was decided',
    play: lateHeartbeat,
  },
  'proposes new values before its barrier is decided': {
    broken: { mayProposeNew: () => true },
    // Otherwise an invitee decides the barrier first, which another check reports.
    weakened: { mayInvite: () => false },
    invariant: 'leftovers stay out',
    play: lostBarrier,
  },
  'leaves the barrier out of a snapshot': {
    broken: {},
    runtime: { snapshot: (snapshot) => ({ ...snapshot, machine: { ...snapshot.machine, barrier: null } }) },
    invariant: 'leftovers stay out',
    play: barrierInSnapshot,
  },
  'counts a higher promise for a read': {
    broken: { confirmsLeader: () => true },
    invariant: 'a read waits for all that was decided',
    mix: { memberCount: 5 },
    play: pollOfDeposedLeader,
  },
  'counts by the quorums of another configuration': {
    broken: { sharesQuorums: () => true },
    invariant: 'a read waits for all that was decided',
    mix: { memberCount: 5 },
    play: pollInOldConfiguration,
  },
  'decides beyond its invitation': {
    broken: { learnedUpTo: ({ chosenUpTo, ownUpTo }) => Math.min(chosenUpTo, ownUpTo) },
    invariant: 'a read waits for all that was decided',
    play: voteBeyondInvitation,
  },
  'decides by votes before its own copy is durable': {
    broken: { learnedUpTo: ({ chosenUpTo, invitedUpTo }) => Math.min(chosenUpTo, invitedUpTo) },
    invariant: 'a read waits for all that was decided',
    // The product's log may keep a record that was not synced.
    mix: { memberCount: 5, hasRealLog: false },
    play: (stage) => restartedInvitee(stage, { hasFullDisk: true }),
  },
  'reports only its decided slot after a restart': {
    broken: { knownUpTo: ({ decidedUpTo }) => decidedUpTo },
    invariant: 'a read waits for all that was decided',
    play: restartedInvitee,
  },
  'trusts a downgraded invitee that reports nothing': {
    broken: { mayHaveLearned: (invitedUpTo, knownUpTo) => Math.min(invitedUpTo, knownUpTo ?? 0) },
    invariant: 'a read waits for all that was decided',
    play: (stage) => restartedInvitee(stage, { isDowngraded: true }),
  },
};

/** Two leaders each propose an end of configuration 1. The loser's entry is in the slot after the winner's. */
function rivalStopEntries(stage: Stage): void {
  const [first, second, third] = stage.nodes;
  stage.world.checker.leftovers = null;
  const isolation = stage.isolate(first);
  const { decidedUpTo } = first;
  stage.elect(second);
  stage.write(second);
  for (let slot = decidedUpTo; slot <= second.decidedUpTo; slot++) first.write(1, 0);
  first.reconfigure({ kind: 'remove', memberSlot: third.member });
  stage.pass(20);
  const staleSlot = second.decidedUpTo + 2;
  stage.hold(({ from, message }) => from === third.member && message.kind === 'promise');
  addLearner(second);
  stage.until('configuration 2 is in force', () => second.status()?.configuration.configId === 2);
  isolation.end();
  stage.until("the loser's slot is decided", () => second.decidedUpTo >= staleSlot);
}

/** A leader forgets a proposal in a crash, and proposes another value in that slot. Then the first is acknowledged. */
function lateAcceptance(stage: Stage): void {
  const [leader, second, third] = stage.nodes;
  const late = stage.hold(({ from, message }) => from === second.member && message.kind === 'accepted');
  stage.hold(({ to, message }) => to === third.member && message.kind === 'accept');
  leader.strain.fillDisk(20);
  leader.write(1, 0);
  stage.pass(10);
  late.end();
  stage.isolate(second);
  restart(stage, leader);
  stage.elect(leader);
  leader.write(1, 0);
  stage.pass(30);
  stage.deliver(late.parcels);
}

/** While a node fetches a snapshot, a late page of entries takes it beyond that snapshot. */
function overtakenSnapshot(stage: Stage): void {
  const [leader, , laggard] = stage.nodes;
  const isolation = stage.isolate(laggard);
  stage.write(leader);
  stage.pass(20);
  const pages = stage.hold(({ to, message }) => to === laggard.member && message.kind === 'catchUpEntries');
  isolation.end();
  stage.until('a page is sent', () => pages.parcels.length > 0);
  while (leader.decidedUpTo < 45) stage.write(leader);
  const offersSnapshot = ({ message }: Hold['parcels'][number]) =>
    message.kind === 'catchUpEntries' && message.snapshotSlot > 0;
  stage.until('a snapshot is offered', () => pages.parcels.some(offersSnapshot));
  stage.deliver(pages.parcels.filter(offersSnapshot));
  stage.deliver(pages.parcels);
  stage.until('the snapshot has arrived', () => stage.world.faults['fetchedSnapshot'] === 1);
}

/** A leader decides a stop entry and tells nobody. Its successor is asked for a read before it has decided that entry. */
function readUnderStopEntry(stage: Stage): void {
  const [first, second, third] = stage.nodes;
  const { decidedUpTo } = first;
  stage.hold(({ from }) => from === first.member && first.decidedUpTo > decidedUpTo);
  const acceptances = stage.hold(({ message }) => message.kind === 'accepted');
  first.write(1, 0);
  addLearner(first);
  stage.pass(30);
  stage.deliver(acceptances.parcels);
  stage.until('the write is acknowledged', () => first.clients.waitingCount === 0);
  stage.isolate(first);
  stage.elect(second);
  third.read(1);
  stage.pass(200);
}

/** A heartbeat from before a restart is answered under the new ballot. The reply arrives when its round comes again. */
function lateHeartbeat(stage: Stage): void {
  const [first, second] = stage.nodes;
  const roundOf = (hold: Hold) =>
    Math.max(0, ...hold.parcels.map(({ message }) => ('sequence' in message ? message.sequence : 0)));
  const holdHeartbeats = () =>
    stage.hold(
      ({ from, to, message }) => from === first.member && to === second.member && message.kind === 'heartbeat',
    );
  stage.pass(3000);
  const old = holdHeartbeats();
  stage.until('a heartbeat is sent', () => old.parcels.length > 0);
  old.end();
  const round = roundOf(old);
  restart(stage, first);
  stage.elect(first);
  stage.write(first);
  const reply = stage.hold(({ message }) => message.kind === 'heartbeatReply' && message.sequence === round);
  stage.deliver(old.parcels);
  stage.until('it is answered', () => reply.parcels.length > 0);
  reply.end();
  const current = holdHeartbeats();
  stage.until('its round is near', () => roundOf(current) >= round - 3);
  stage.isolate(first);
  stage.elect(second);
  stage.write(second);
  first.read(1);
  stage.until('its round has come', () => roundOf(current) >= round);
  stage.deliver(reply.parcels);
}

/** A new leader's write reaches an acceptor, but the barrier before it does not. Then the deposed leader returns. */
function lostBarrier(stage: Stage): void {
  const [, second] = stage.nodes;
  const isolation = leaveLeftovers(stage, 5);
  const barriers = stage.hold(
    ({ message }) => message.kind === 'accept' && message.entries.some(({ value }) => isBarrier(value)),
  );
  stage.elect(second);
  second.write(1, 0);
  stage.pass(30);
  barriers.end();
  recoverLeftovers(stage, isolation);
}

/** The next leader has restarted from a snapshot that covers the barrier, but not the end of the leftovers. */
function barrierInSnapshot(stage: Stage): void {
  const [, second, third] = stage.nodes;
  const isolation = leaveLeftovers(stage, 30);
  stage.elect(second);
  while (third.replica.snapshots.newest === null) stage.write(second);
  restart(stage, third);
  recoverLeftovers(stage, isolation);
}

/** Nodes 1 and 3 miss an election. Then all but the new leader answer a query of node 3. */
function pollOfDeposedLeader(stage: Stage): void {
  readBehindPartition(
    stage,
    ({ to, message }) => (message.kind === 'readQuery' && to !== 2) || message.kind === 'readAnswer',
  );
}

/** Node 3 stays in a configuration in which it forms a phase 2 quorum with the leader. Then both miss an election. */
function pollInOldConfiguration(stage: Stage): void {
  const [leader, , laggard] = stage.nodes;
  const setQuorums = (quorumSizes: QuorumSizes) => {
    leader.reconfigure({ kind: 'setQuorums', quorumSizes });
    stage.pass(200);
  };
  setQuorums({ phase1: 4, phase2: 3 });
  setQuorums({ phase1: 4, phase2: 2 });
  stage.hold(({ to, message }) => to === laggard.member && 'entries' in message && message.entries.length > 0);
  setQuorums({ phase1: 4, phase2: 3 });
  setQuorums({ phase1: 3, phase2: 3 });
  readBehindPartition(stage, () => false);
}

/** Nodes 2, 4 and 5 elect node 2, which acknowledges a write. Then node 3, which still follows node 1, reads. */
function readBehindPartition(stage: Stage, crosses: (parcel: Parcel) => boolean): void {
  const [first, second, third] = stage.nodes;
  const isBehind = (member: number) => member === first.member || member === third.member;
  stage.hold((parcel) => isBehind(parcel.from) !== isBehind(parcel.to) && !crosses(parcel));
  stage.elect(second);
  stage.write(second);
  third.read(1);
  stage.pass(50);
}

/** Node 2 is invited to its own write only. The leader's first vote to arrive covers the next write too. */
function voteBeyondInvitation(stage: Stage): void {
  const [leader, invitee] = stage.nodes;
  stage.world.habits = { ...stage.world.habits, hasWatchers: false };
  stage.pass(300);
  const { decidedUpTo } = leader;
  stage.hold(({ message }) => message.kind === 'accepted');
  invitee.write(1, 0);
  stage.pass(10);
  leader.write(1, 0);
  stage.pass(10);
  const [ballot, upTo] = [leader.leaderBallot, decidedUpTo + 2];
  // The vote is true. With more voters, one that receives both writes at once sends such a vote.
  invitee.receive(leader.member, { kind: 'accepted', ballot, durableUpTo: upTo, receivedUpTo: upTo });
  stage.pass(10);
  invitee.read(1);
  stage.pass(20);
}

/** Node 2 decides a write before the leader does, and forgets that in a crash. Then the leader is asked for a read. */
function restartedInvitee(stage: Stage, { hasFullDisk = false, isDowngraded = false } = {}): void {
  const [leader, invitee] = stage.nodes;
  const toOthers = ({ to, message }: Parcel) => to !== invitee.member && message.kind === 'accepted';
  stage.world.habits = { ...stage.world.habits, hasWatchers: false };
  stage.pass(300);
  stage.hold((parcel) => toOthers(parcel) || parcel.message.kind === 'catchUpEntries');
  if (hasFullDisk) invitee.strain.fillDisk(20);
  invitee.write(1, 0);
  stage.pass(10);
  stage.hold(({ message }) => message.kind === 'accept');
  stage.world.oldPeerRatio = Number(isDowngraded);
  restart(stage, invitee);
  // Its reply must be among those that confirm the read.
  stage.hold(({ from, message }) => from > invitee.member && from % 2 === 1 && message.kind === 'heartbeatReply');
  leader.read(1);
  stage.pass(50);
}

/** Node 1 is cut off, and proposes this many writes. */
function leaveLeftovers(stage: Stage, count: number): Hold {
  const [first] = stage.nodes;
  const isolation = stage.isolate(first);
  for (let at = 0; at < count; at++) {
    first.write(1, 0);
    stage.pass(2);
  }
  return isolation;
}

/** Node 1 returns for the election of node 3, and node 2 is gone. */
function recoverLeftovers(stage: Stage, isolation: Hold): void {
  const [first, second, third] = stage.nodes;
  const lastSlot = first.status()?.acceptedUpTo ?? 0;
  stage.isolate(second);
  isolation.end();
  stage.elect(third);
  stage.until('the slots of the leftovers are decided', () => third.decidedUpTo >= lastSlot);
}

function addLearner(leader: SeededNode): void {
  const { memberSlot: _, ...member } = exampleMember(4);
  leader.reconfigure({ kind: 'addLearner', member });
}

/** What its disk has not synced is lost. */
function restart(stage: Stage, node: SeededNode): void {
  node.disk.crash(new NoLuck(0));
  node.crashAfter(0, QUICK_RESTART_MS);
  node.crash();
  stage.until(`node ${node.member} is back`, () => node.isUp);
}

class NoLuck extends Random {
  override next(): number {
    return 0;
  }
}
