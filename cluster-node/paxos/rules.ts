/**
 * The rules on which safety rests, pure and in one place, so that they can be read beside their sources and broken one at a
 * time by the simulator's negative controls. First those of the paper (Lamport, "Paxos Made Simple", section 2.2), then what
 * a log of many slots, disks that lose things, reads and invitations add to them.
 *
 * Elections, batching, resending and routing are not here: they are about progress alone.
 */

import { crc32Of } from '../shared/basics/digest.ts';
import { type Ballot, type MemberSlot, nextBallot, type Slot } from '../shared/contract/cluster/ballot.ts';
import { decodeBarrier } from '../shared/contract/cluster/barrier.ts';
import { type Configuration, type QuorumSizes, votersOf } from '../shared/contract/cluster/configuration.ts';
import type { PaxosEntry, HeartbeatReply, PeerMessage } from '../shared/contract/cluster/peer.ts';
import { type QuorumSystem, quorumsOf } from './quorum.ts';

export interface PaxosRules {
  /** The members whose promises and acceptances count, which excludes learners. */
  voters(configuration: Configuration): readonly MemberSlot[];
  quorums(voters: readonly MemberSlot[], sizes: QuorumSizes): QuorumSystem;
  /**
   * Only the direct successor of the configuration in force takes effect, and only once. The log cannot hold a later
   * configuration there, because its proposer had decided all stop entries before it. An earlier configuration lost to
   * another proposal.
   */
  isSuccessor(configId: number, inForce: number): boolean;
  /** Whether a proposal is the last one in its configuration, which is true of a stop entry. */
  isLast(isStop: boolean): boolean;
  /** P1b: "An acceptor can accept a proposal numbered n iff it has not responded to a prepare request having a number greater than n." */
  mayAccept(promised: Ballot, ballot: Ballot): boolean;
  /** P2c: of the accepted proposals for one slot, the one that binds a new proposer: "the highest-numbered proposal". */
  binding(known: PaxosEntry | undefined, reported: PaxosEntry): PaxosEntry | undefined;
  /** "Different proposers choose their numbers from disjoint sets of numbers", and each one a higher number every time. */
  nextBallot(above: Ballot, self: MemberSlot): Ballot;
  /** "An acceptor must remember": the messages that may only leave once what they report is on disk. */
  waitsForDisk(kind: PeerMessage['kind']): boolean;

  /** A proposer is an acceptor too: what it accepted itself counts among the reports. */
  ownReport(own: PaxosEntry | undefined): PaxosEntry | undefined;
  /** A report comes in pages. A page that leaves a gap after the slots covered so far is ignored. */
  isNextPage(coveredUpTo: Slot, pageFrom: Slot): boolean;
  /** Slots that a report omits because they are decided must be learned before anything is proposed. */
  mustLearnFirst(reportedDecided: Slot, decidedHere: Slot): boolean;
  /**
   * Whether an entry that an acceptor's disk lost may hold a chosen value that no intact entry shows. `lost` is an
   * upper bound on the lost entry's ballot (null: unknown); `intact` is the highest ballot of a known value for the
   * slot (0: none). If this acceptor helped choose a value under ballot c, then c ≤ lost. Every proposal under c or
   * higher carries that value, so an intact entry with a ballot ≥ `lost` shows it (Alagappan et al., "Protocol-Aware
   * Recovery").
   */
  mayHide(lost: Ballot | null, intact: Ballot): boolean;

  /** A leader proposes a barrier after the slots that it recovered, unless they end its configuration. */
  needsBarrier(tookOverStop: boolean): boolean;
  /**
   * New values wait until the barrier is decided, so that every later leader finds it. An acceptor may hold a new value
   * without the slots before it.
   */
  mayProposeNew(decidedUpTo: Slot, barrierSlot: Slot): boolean;
  /**
   * The ballot below which this entry rules out values in later slots; 0 if the entry is not a barrier. The ballot
   * comes from the entry's value, because a leader that merely re-proposes a barrier may have recovered chosen values
   * after it.
   */
  barrierBallot(entry: PaxosEntry): Ballot;
  /**
   * Whether the binding entry of a slot after a barrier cannot have been chosen. The barrier's leader found the slot empty
   * in phase 1, so no lower ballot can choose a value there, and a value chosen under a higher one would be binding.
   */
  isLeftover(entry: Pick<PaxosEntry, 'ballot'>, barrier: Ballot): boolean;

  /** A value is accepted and learned only as it was proposed. */
  isIntact(entry: PaxosEntry): boolean;
  /**
   * Whether an acceptor's cumulative count under `ballot` advances over a slot. A lost slot does not count, even if an
   * older entry remains.
   */
  countsAsAccepted(entry: PaxosEntry | undefined, isLost: boolean, ballot: Ballot): boolean;
  /**
   * An acknowledgement counts decided slots as accepted. That is valid only for the leader of the promised ballot,
   * because other leaders may have proposed different values.
   */
  mayAcknowledge(ballots: { readonly leader: Ballot; readonly promised: Ballot; readonly counted: Ballot }): boolean;
  /** The leader counts its own acceptances like the others': only once they are durable. */
  ownCount(durableUpTo: Slot, receivedUpTo: Slot): Slot;
  /**
   * An acceptor's count refers to one ballot, and only that ballot's leader may use it. A node that led, crashed and
   * leads again may receive a late count for values that it has forgotten.
   */
  isAnswer(counted: Ballot, ballot: Ballot): boolean;
  /**
   * Everything that counts as accepted must be on disk, so a value learned from a peer is written like an accepted one,
   * unless it is already stored under at least that ballot.
   */
  mustKeepLearned(known: PaxosEntry | undefined, learned: PaxosEntry): boolean;
  /** "Decided up to d under ballot b" says something about a slot only if the value here was accepted under b. */
  noticeProves(noticeBallot: Ballot, entry: PaxosEntry): boolean;
  /** Installing a snapshot must never lower this node's decided slot. */
  mayInstall(snapshotSlot: Slot, decidedUpTo: Slot): boolean;

  /**
   * A leader that recovered a stop entry cannot answer reads until that entry is decided. The next configuration may
   * have decided more slots, unknown both to this leader and to the members that confirm its heartbeat round.
   */
  mayAnswerReads(tookOverStop: boolean): boolean;
  /** The slot that a linearizable read must see: it covers all that this or an earlier leader may have decided. */
  readSlot(decidedUpTo: Slot, recoveredUpTo: Slot): Slot;
  /** The heartbeat round that proves that this node still led when a read arrived. It must begin after the read. */
  confirmingRound(sequence: number): number;
  /**
   * A reply proves that its sender had promised nothing above `promised` if it answers the leader of that very ballot.
   * Any other reply may have been sent before the read came, in answer to a late heartbeat with the same sequence from
   * before that leader restarted.
   */
  replyConfirms(reply: HeartbeatReply): boolean;
  /**
   * Whether a member that has promised this much after a read began confirms the leader of `ballot`. If a phase 2 quorum
   * does, no higher ballot had finished phase 1.
   */
  confirmsLeader(promised: Ballot, ballot: Ballot): boolean;
  /** A follower counts votes or confirmations only in the leader's configuration, because others have other quorums. */
  sharesQuorums(leaderConfigId: number, inForce: number): boolean;

  /**
   * A leader invites only to new values, and not to a stop entry. So it is the first to decide its takeover, and it stops
   * leading in the step in which its configuration ends.
   */
  mayInvite(batch: { readonly isNew: boolean; readonly hasStop: boolean }): boolean;
  /**
   * How far an invitee decides by counting votes. Votes are cumulative and may reach beyond the invitation, where no read
   * would look for a decision. The invitee's own copy must be durable, for `knownUpTo`.
   */
  learnedUpTo(slots: { readonly chosenUpTo: Slot; readonly invitedUpTo: Slot; readonly ownUpTo: Slot }): Slot;
  /**
   * An upper bound on the slots that this node has decided by counting votes. A restart may lose the decided slot, but
   * not the entries.
   */
  knownUpTo(log: { readonly decidedUpTo: Slot; readonly acceptedAtStart: Slot }): Slot;
  /**
   * The slot that a read must see because of one invitation. `knownUpTo` is the invitee's report from after the read
   * began. Without one, the invitee may have acknowledged every write that it was invited to.
   */
  mayHaveLearned(invitedUpTo: Slot, knownUpTo: Slot | undefined): Slot;
}

const AFTER_DISK: ReadonlySet<PeerMessage['kind']> = new Set(['prepare', 'promise', 'accepted']);

export const PAXOS_RULES: PaxosRules = {
  voters: votersOf,
  quorums: quorumsOf,
  isSuccessor: (configId, inForce) => configId === inForce + 1,
  isLast: (isStop) => isStop,
  mayAccept: (promised, ballot) => ballot >= promised,
  binding: (known, reported) => (known === undefined || reported.ballot > known.ballot ? reported : known),
  nextBallot,
  waitsForDisk: (kind) => AFTER_DISK.has(kind),

  ownReport: (own) => own,
  isNextPage: (coveredUpTo, pageFrom) => pageFrom <= coveredUpTo + 1,
  mustLearnFirst: (reportedDecided, decidedHere) => reportedDecided > decidedHere,
  mayHide: (lost, intact) => lost === null || intact < lost,

  needsBarrier: (tookOverStop) => !tookOverStop,
  mayProposeNew: (decidedUpTo, barrierSlot) => decidedUpTo >= barrierSlot,
  barrierBallot: ({ value }) => decodeBarrier(value)?.ballot ?? 0,
  isLeftover: ({ ballot }, barrier) => ballot < barrier,

  isIntact: (entry) => crc32Of(entry.value) === entry.digest,
  countsAsAccepted: (entry, isLost, ballot) => entry?.ballot === ballot && !isLost,
  mayAcknowledge: ({ leader, promised, counted }) => leader === promised && leader === counted,
  ownCount: (durableUpTo) => durableUpTo,
  isAnswer: (counted, ballot) => counted === ballot,
  mustKeepLearned: (known, learned) => known === undefined || known.ballot < learned.ballot,
  noticeProves: (noticeBallot, entry) => entry.ballot === noticeBallot,
  mayInstall: (snapshotSlot, decidedUpTo) => snapshotSlot > decidedUpTo,

  mayAnswerReads: (tookOverStop) => !tookOverStop,
  readSlot: (decidedUpTo, recoveredUpTo) => Math.max(decidedUpTo, recoveredUpTo),
  confirmingRound: (sequence) => sequence + 1,
  replyConfirms: (reply) => reply.confirms,
  confirmsLeader: (promised, ballot) => promised <= ballot,
  sharesQuorums: (leaderConfigId, inForce) => leaderConfigId === inForce,

  mayInvite: ({ isNew, hasStop }) => isNew && !hasStop,
  learnedUpTo: ({ chosenUpTo, invitedUpTo, ownUpTo }) => Math.min(chosenUpTo, invitedUpTo, ownUpTo),
  knownUpTo: ({ decidedUpTo, acceptedAtStart }) => Math.max(decidedUpTo, acceptedAtStart),
  mayHaveLearned: (invitedUpTo, knownUpTo) => Math.min(invitedUpTo, knownUpTo ?? invitedUpTo),
};
