/**
 * The messages between nodes. Plain values: the core steps on them, the simulator delays them, `cluster-node/server/peer`
 * writes them as length-framed binary. docs/internals/protocol.md states, message by message, what must be durable before it is
 * sent.
 */
import type { Ballot, MemberSlot, Slot } from './ballot.ts';

/** One accepted or proposed value. An empty `value` (0 bytes) is a no-op that fills a gap. */
export interface PaxosEntry {
  readonly slot: Slot;
  /** The ballot under which this value was accepted or is proposed. */
  readonly ballot: Ballot;
  readonly value: Uint8Array;
  /** CRC-32 of `value`, unsigned, fixed when the value is first proposed and checked at accept, write and apply. */
  readonly digest: number;
}

/**
 * Identifies one client request: the node that received it (`origin`), the run of that node (`boot`), and its number in
 * that run.
 */
export interface RequestId {
  readonly origin: MemberSlot;
  /** Random 48-bit integer chosen at each start of the origin. */
  readonly boot: number;
  /** Consecutive from 1. */
  readonly sequence: number;
}

export type PeerMessage =
  | PrepareMessage
  | PromiseMessage
  | AcceptMessage
  | AcceptedMessage
  | Nack
  | Heartbeat
  | HeartbeatReply
  | CatchUpRequest
  | CatchUpEntries
  | ForwardMessage
  | ForwardRefused
  | ReadIndexRequest
  | ReadIndexReply
  | ReadQuery
  | ReadAnswer
  | TransferLeadership;

/** Phase 1a over the whole log suffix from `fromSlot` (inclusive). */
export interface PrepareMessage {
  readonly kind: 'prepare';
  readonly ballot: Ballot;
  /** The configuration that the candidate knows of at `fromSlot`; an acceptor that knows a later one refuses. */
  readonly configId: number;
  readonly fromSlot: Slot;
}

/** Something was accepted in this slot, but the disk lost the value. */
export interface FaultySlot {
  readonly slot: Slot;
  /** The highest ballot under which the value can have been accepted; null: unknown. */
  readonly ballot: Ballot | null;
}

/** Value of `page` in a promise with more to follow: the candidate must request the next page. */
export const MORE_PROMISE_PAGES_MARKER = 2 ** 32 - 1;

/**
 * Phase 1b, durable before it is sent. Reports everything this acceptor has accepted from the prepare's `fromSlot` on,
 * in pages; the promise counts once the page with `last: true` has come and no page is missing. Slots up to
 * `decidedUpTo` may be left out: the proposer must learn them by catch-up before it proposes anything.
 */
export interface PromiseMessage {
  readonly kind: 'promise';
  readonly ballot: Ballot;
  /** The first slot that this page covers. A page ends at its last entry, except that the last page covers all later slots. */
  readonly fromSlot: Slot;
  /**
   * The page's index, from 0, among the pages that are sent together, or MORE_PROMISE_PAGES_MARKER if the next page must be
   * requested. `fromSlot` shows whether a page is missing.
   */
  readonly page: number;
  readonly last: boolean;
  readonly entries: readonly PaxosEntry[];
  /**
   * On earlier pages: the lost slots that the page covers.
   * On the last page: every undecided slot whose value the disk lost, including those below this prepare's `fromSlot`.
   */
  readonly faulty: readonly FaultySlot[];
  readonly decidedUpTo: Slot;
}

/** Phase 2a: consecutive slots under one ballot, with the leader's decided slot piggybacked. */
export interface AcceptMessage {
  readonly kind: 'accept';
  readonly ballot: Ballot;
  readonly entries: readonly PaxosEntry[];
  readonly decidedUpTo: Slot;
  readonly invitation?: Invitation;
}

/** Asks the voters to send their votes to these members too. */
export interface Invitation {
  /** The leader's configuration. */
  readonly configId: number;
  readonly invitees: readonly Invitee[];
}

/** A member that may count the votes itself, up to this slot. */
export interface Invitee {
  readonly member: MemberSlot;
  readonly upTo: Slot;
}

/**
 * Phase 2b, cumulative: under `ballot` this acceptor durably accepted every slot the leader proposed from the first slot of
 * that ballot up to and including `durableUpTo`. It goes to the leader, and to invitees.
 */
export interface AcceptedMessage {
  readonly kind: 'accepted';
  readonly ballot: Ballot;
  readonly durableUpTo: Slot;
  /** The highest slot up to which this acceptor has no hole under `ballot`, durable or not: tells the leader where to resend. */
  readonly receivedUpTo: Slot;
}

/**
 * Refusal of a prepare or an accept. Either `promised` is a higher ballot that this acceptor is bound to, or `configId` is a
 * later configuration than the prepare's: then the candidate must first learn what is decided.
 */
export interface Nack {
  readonly kind: 'nack';
  readonly ballot: Ballot;
  readonly promised: Ballot;
  readonly configId: number;
}

/** Sent by everyone to everyone every heartbeat interval. */
export interface Heartbeat {
  readonly kind: 'heartbeat';
  /** Counts the sender's heartbeats; echoed in the reply, so that round-trip time and read-index need no clock agreement. */
  readonly sequence: number;
  /** The ballot this node follows (its promised ballot). */
  readonly promised: Ballot;
  /** The believed leader, if this node is content with it; 0 when it has none. */
  readonly believedLeader: MemberSlot;
  /** The ballot under which `believedLeader` leads, as this node knows it. */
  readonly leaderBallot: Ballot;
  /** True when the sender hears a quorum of members, itself included. */
  readonly quorumConnected: boolean;
  readonly configId: number;
  readonly decidedUpTo: Slot;
  readonly appliedUpTo: Slot;
  /** How the sender's disk and event loop are doing. */
  readonly health: NodeHealth;
}

/** Smoothed figures in milliseconds, 0 when nothing was measured yet. */
export interface NodeHealth {
  /** Duration of one group commit. */
  readonly syncMs: number;
  /** How late timers fire. */
  readonly loopLagMs: number;
  /** True while nothing can be written, because the disk is full. */
  readonly isDiskFull: boolean;
}

export interface HeartbeatReply {
  readonly kind: 'heartbeatReply';
  readonly sequence: number;
  readonly promised: Ballot;
  readonly decidedUpTo: Slot;
  /** Whether this reply answers a heartbeat of the leader of the ballot `promised`. */
  readonly confirms: boolean;
  /** An upper bound on the slots that the sender has decided by counting votes. Absent: its protocol has no invitations. */
  readonly knownUpTo?: Slot;
}

/** Asks any peer for decided entries from `fromSlot` (inclusive). */
export interface CatchUpRequest {
  readonly kind: 'catchUpRequest';
  readonly fromSlot: Slot;
}

/** Consecutive decided entries from `fromSlot`; empty when the peer has none. */
export interface CatchUpEntries {
  readonly kind: 'catchUpEntries';
  readonly fromSlot: Slot;
  readonly entries: readonly PaxosEntry[];
  readonly decidedUpTo: Slot;
  /** Above 0: the peer's log begins after `fromSlot`; it has a snapshot of everything up to this slot instead. */
  readonly snapshotSlot: Slot;
}

/**
 * A client request forwarded to the believed leader; `hops` (from 0) is bounded so that it cannot travel in a circle.
 */
export interface ForwardMessage {
  readonly kind: 'forward';
  readonly request: RequestId;
  readonly value: Uint8Array;
  readonly hops: number;
}

export interface ForwardRefused {
  readonly kind: 'forwardRefused';
  readonly request: RequestId;
  readonly reason: 'notLeader' | 'busy';
}

/** Asks the leader for the slot that a linearizable read must wait for. */
export interface ReadIndexRequest {
  readonly kind: 'readIndexRequest';
  readonly request: RequestId;
  readonly hops: number;
}

export interface ReadIndexReply {
  readonly kind: 'readIndexReply';
  readonly request: RequestId;
  /** null when the asked node does not lead (or lost its quorum while it was asking). */
  readonly readSlot: Slot | null;
}

/** A follower asks the leader and other voters about a linearizable read. It is never relayed. */
export interface ReadQuery {
  readonly kind: 'readQuery';
  readonly request: RequestId;
}

export interface ReadAnswer {
  readonly kind: 'readAnswer';
  readonly request: RequestId;
  readonly promised: Ballot;
  /** A decision notice under the ballot `promised`. */
  readonly chosenUpTo: Slot;
  /** As in a heartbeat's reply. */
  readonly knownUpTo: Slot;
  /** null unless the sender leads under `promised`, and may answer reads. */
  readonly bounds: ReadBounds | null;
}

/** What a read must see, if this leader has not been deposed: `readSlot`, and whatever the invitees have decided. */
export interface ReadBounds extends Invitation {
  readonly readSlot: Slot;
}

/** A leader that has stopped proposing sends this to its successor, which takes over at once with a higher ballot. */
export interface TransferLeadership {
  readonly kind: 'transferLeadership';
  readonly ballot: Ballot;
}
