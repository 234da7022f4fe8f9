/**
 * Linearizable reads by read-index. The leader notes how far it has decided, then proves that it still led at that
 * time: a quorum must answer a heartbeat sent later while still promised to its ballot. No other leader can have had a
 * quorum of promises then, so no write that this leader lacks can have been acknowledged. Reads that come while a round
 * is under way share the next round. The replies also say what the leader's invitees have decided before it.
 *
 * A follower first tries to do this counting itself (`read-poll.ts`), which saves a round trip.
 */

import { NumberMap } from '../shared/basics/number-map.ts';
import type { Ballot, MemberSlot, Slot } from '../shared/contract/cluster/ballot.ts';
import type {
  ReadAnswer,
  ReadBounds,
  ReadIndexReply,
  ReadIndexRequest,
  RequestId,
} from '../shared/contract/cluster/peer.ts';
import { noLeaderTimeoutMs } from './patience.ts';
import type { PeerTracker } from './peers.ts';
import type { QuorumSystem } from './quorum.ts';
import { mayLeaderBeFaster, membersToPoll, ReadPoll, type ReadPollDeps, readSlotOf } from './read-poll.ts';
import type { PaxosRules } from './rules.ts';
import { MESSAGE_OVERHEAD_BYTES, type InFlightMessage, SendWindow } from './send-window.ts';

const MAX_HOPS = 2;
/** A poll that is this late may lack a voter that only the leader reaches, so the leader is asked to confirm the read. */
const POLL_PATIENCE_HEARTBEATS = 2;

interface Unconfirmed {
  readonly request: RequestId;
  readonly replyTo: MemberSlot;
  readonly bounds: ReadBounds;
  /** The first heartbeat round that began after the read came. */
  readonly round: number;
}

interface LeaderDeps {
  readonly rules: PaxosRules;
  readonly peers: PeerTracker;
  readonly quorums: QuorumSystem;
  readonly self: MemberSlot;
  readonly answer: (replyTo: MemberSlot, reply: ReadIndexReply) => void;
}

/** The leader's side: reads that wait for a quorum to confirm the leadership. */
export class ReadConfirmation {
  #waiting: Unconfirmed[] = [];
  #deps: LeaderDeps;

  constructor(deps: LeaderDeps) {
    this.#deps = deps;
  }

  add(request: RequestId, replyTo: MemberSlot, bounds: ReadBounds): void {
    const { peers, rules } = this.#deps;
    this.#waiting.push({ request, replyTo, bounds, round: rules.confirmingRound(peers.sequence) });
  }

  /** Whether reads are waiting for a new heartbeat round, and no earlier round is in progress. */
  needsRound(): boolean {
    const oldest = this.#waiting[0];
    return oldest !== undefined && oldest.round > this.#deps.peers.sequence;
  }

  /**
   * Answers every read whose round a quorum has answered under `ballot`, and whose slot is decided. The next leader may drop
   * an undecided slot, and on an idle cluster the read would then wait for ever.
   */
  confirm(ballot: Ballot, decidedUpTo: Slot): void {
    if (this.#waiting.length === 0) return;
    const { rules, quorums, peers, self } = this.#deps;
    const roundOf = (member: MemberSlot) => {
      if (member === self) return peers.sequence;
      const peer = peers.get(member);
      // Only replies under this exact ballot count. A reply from before a restart may have the same sequence, but not
      // the new ballot.
      return peer?.repliedUnder === ballot ? peer.repliedSequence : 0;
    };
    const confirmed = quorums.phase2UpTo(roundOf);
    let count = 0;
    for (const read of this.#waiting) {
      if (read.round > confirmed) break;
      const readSlot = readSlotOf(rules, read.bounds, (member) =>
        roundOf(member) >= read.round ? peers.get(member)?.knownUpTo : undefined,
      );
      if (readSlot > decidedUpTo) break;
      this.#deps.answer(read.replyTo, { kind: 'readIndexReply', request: read.request, readSlot });
      count += 1;
    }
    if (count > 0) this.#waiting = this.#waiting.slice(count);
  }

  /** Fails the waiting reads: this node no longer leads. */
  fail(): void {
    for (const read of this.#waiting)
      this.#deps.answer(read.replyTo, { kind: 'readIndexReply', request: read.request, readSlot: null });
    this.#waiting = [];
  }
}

/** The current route of a read to a leader. */
export interface ReadRoute {
  /** Registers the read here if this node leads; false when it does not. */
  register(request: RequestId, replyTo: MemberSlot): boolean;
  /** Same as `ProposalRoute.next`. */
  next(attempt: number): MemberSlot;
  /** Whether messages travel both ways; true for this node itself. */
  isConnected(member: MemberSlot): boolean;
}

interface PendingRead {
  readonly request: RequestId;
  /** When the read arrived or last had a route to a leader. A read is not refused just because a busy leader answers late. */
  routedAtMs: number;
  attempts: number;
  retryAtMs: number;
  /** The read's share of the send window to the leader, held until it is answered. */
  parcel: InFlightMessage | null;
  /** Only the first attempt is a poll. Its answers stay valid during later attempts. */
  poll: ReadPoll | null;
}

interface OriginDeps extends ReadPollDeps {
  readonly route: ReadRoute;
}

/** The origin's side: reads that this node received. A read changes nothing, so it may be retried freely. */
export class PendingClientReads {
  #bySequence = new NumberMap<PendingRead>();
  /**
   * Paces the reads that are resent after a leader change. Sent all at once, they would delay the heartbeats that keep
   * the new leader in place.
   */
  #questions: SendWindow;
  /** The decided slot when the polls were last checked. */
  #checkedUpTo: Slot = 0;
  #deps: OriginDeps;

  constructor(deps: OriginDeps) {
    this.#deps = deps;
    this.#questions = new SendWindow(deps.options);
  }

  get count(): number {
    return this.#bySequence.size;
  }

  add(request: RequestId): void {
    const { out, options } = this.#deps;
    if (this.#bySequence.size >= options.maxUndecidedSlots) {
      out.emit({ kind: 'refuse', request, reason: 'busy' });
      return;
    }
    const pending = { request, routedAtMs: out.nowMs, attempts: 0, retryAtMs: 0, parcel: null, poll: null };
    this.#bySequence.set(request.sequence, pending);
    if (!this.#startPoll(pending)) this.#dispatch(pending);
  }

  abandon(request: RequestId): void {
    this.#remove(request.sequence);
  }

  onLeaderChange(): void {
    this.#questions = new SendWindow(this.#deps.options);
    for (const pending of this.#bySequence.values()) pending.parcel = null;
    for (const pending of this.#bySequence.values()) this.#dispatch(pending);
  }

  onRound(): void {
    const { out, options } = this.#deps;
    const giveBackBeforeMs = out.nowMs - noLeaderTimeoutMs(options);
    for (const pending of this.#bySequence.values()) {
      if (pending.routedAtMs <= giveBackBeforeMs) {
        this.#remove(pending.request.sequence);
        out.emit({ kind: 'refuse', request: pending.request, reason: 'noLeader' });
      } else if (out.nowMs >= pending.retryAtMs) this.#dispatch(pending);
    }
  }

  onRequest(from: MemberSlot, message: ReadIndexRequest): void {
    const { out, route } = this.#deps;
    const { request, hops } = message;
    if (route.register(request, from)) return;
    const next = hops < MAX_HOPS ? route.next(request.sequence + hops) : 0;
    if (next === 0 || next === from) out.send(from, { kind: 'readIndexReply', request, readSlot: null });
    else out.send(next, { kind: 'readIndexRequest', request, hops: hops + 1 });
  }

  onReply(message: ReadIndexReply): void {
    const { out, options } = this.#deps;
    const { request, readSlot } = message;
    if (request.origin !== options.self) return out.send(request.origin, message);
    const pending = this.#bySequence.get(request.sequence);
    if (pending === undefined || pending.request.boot !== request.boot) return;
    if (readSlot === null) {
      pending.retryAtMs = Math.min(pending.retryAtMs, out.nowMs + options.heartbeatMs);
      return;
    }
    this.#finish(request, readSlot);
  }

  onAnswer(from: MemberSlot, answer: ReadAnswer): void {
    const pending = this.#bySequence.get(answer.request.sequence);
    if (pending?.request.boot !== answer.request.boot) return;
    pending.poll?.onAnswer(from, answer);
    this.#checkPoll(pending);
  }

  /** Runs after each input, because a poll may wait for a decision. */
  settle(): void {
    const { decidedUpTo } = this.#deps.log;
    if (this.#bySequence.size === 0 || decidedUpTo === this.#checkedUpTo) return;
    this.#checkedUpTo = decidedUpTo;
    for (const pending of this.#bySequence.values()) this.#checkPoll(pending);
  }

  /** Returns false if the read must also go to the leader's round, or only there. */
  #startPoll(pending: PendingRead): boolean {
    const { out, options, peers, route } = this.#deps;
    const leader = peers.get(route.next(0));
    if (leader === undefined || this.#questions.roomBytes === 0) return false;
    const polled = membersToPoll(this.#deps, leader, this.count > 1);
    if (polled.length === 0) return false;
    pending.poll = new ReadPoll(this.#deps, pending.request);
    pending.parcel = this.#questions.send(MESSAGE_OVERHEAD_BYTES, out.nowMs);
    pending.retryAtMs = out.nowMs + (leader.roundTripMs ?? 0) + POLL_PATIENCE_HEARTBEATS * options.heartbeatMs;
    for (const { member } of polled) pending.poll.ask(member);
    return !mayLeaderBeFaster(this.#deps, leader);
  }

  #checkPoll({ request, poll }: PendingRead): void {
    const readSlot = poll?.readSlot() ?? null;
    if (readSlot !== null) this.#finish(request, readSlot);
  }

  #finish(request: RequestId, readSlot: Slot): void {
    this.#remove(request.sequence);
    this.#deps.out.emit({ kind: 'readReady', request, readSlot });
  }

  #dispatch(pending: PendingRead): void {
    const { out, options, route } = this.#deps;
    pending.retryAtMs = out.nowMs + options.electionTimeoutMs;
    const isRegistered = route.register(pending.request, options.self);
    const next = isRegistered ? options.self : route.next(pending.request.sequence + pending.attempts++);
    if (route.isConnected(next)) pending.routedAtMs = out.nowMs;
    if (isRegistered) return;
    const hasRoom = pending.parcel !== null || this.#questions.roomBytes > 0;
    if (next === 0 || !hasRoom) {
      pending.retryAtMs = out.nowMs + options.heartbeatMs;
      return;
    }
    pending.parcel ??= this.#questions.send(MESSAGE_OVERHEAD_BYTES, out.nowMs);
    out.send(next, { kind: 'readIndexRequest', request: pending.request, hops: 0 });
  }

  #remove(sequence: number): void {
    const parcel = this.#bySequence.get(sequence)?.parcel ?? null;
    this.#bySequence.delete(sequence);
    if (parcel !== null) this.#questions.onAnswered(parcel, this.#deps.out.nowMs);
  }
}
