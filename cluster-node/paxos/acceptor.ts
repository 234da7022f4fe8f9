/**
 * The acceptor: promises, accepts, and replies only once that is on disk. It also tracks the slot up to which it has
 * accepted without a gap under the leader's ballot, because one cumulative acknowledgement is cheaper than one per
 * slot.
 */
import { reportInvariantViolation } from '../shared/basics/invariant.ts';
import type { Ballot, MemberSlot, Slot } from '../shared/contract/cluster/ballot.ts';
import {
  type AcceptMessage,
  type PaxosEntry,
  MORE_PROMISE_PAGES_MARKER,
  type PrepareMessage,
} from '../shared/contract/cluster/peer.ts';
import { PeerResponseSizeLimiter } from './answer-sizes.ts';
import type { PaxosCoreMembership } from './membership.ts';
import type { EffectOutbox } from './outbox.ts';
import type { PeerTracker } from './peers.ts';
import type { ReplicaLog } from './replica-log.ts';
import type { PaxosRules } from './rules.ts';

/** A proposer at most this far behind gets the decided entries with the promise, which saves it a round of catch-up. */
const DECIDED_SLOTS_IN_PROMISE = 256;
/**
 * One answer to a prepare holds at most this many times `maxBatchBytes`. It is split into pages, `PAGES_IN_BATCH` per
 * batch, so that heartbeats can be sent between them.
 */
const MAX_BATCHES_AT_ONCE = 4;
const PAGES_IN_BATCH = 16;
/**
 * The acceptor takes slots up to this many times `maxUndecidedSlots` (one window) above its decided slots. A leader's
 * new proposals stay within one window, plus the reserve for urgent values.
 * Values that it recovered in phase 1 may reach further, but at most this many
 * windows above the highest decided slot in its quorum, since no acceptor took more. A lagging node catches up to that
 * slot, and the leader then resends what it dropped. The limit keeps one wrong slot number from opening a gap that the
 * next leader would have to fill, and keeps a node that is far behind from holding everything decided meanwhile.
 */
const WINDOWS_AHEAD = 4;
/**
 * Slots beyond the first window are accepted only while the undecided bytes here are below this many times
 * `maxUndecidedBytes`.
 */
const BYTES_AHEAD = 2;

interface Deps {
  readonly out: EffectOutbox;
  readonly log: ReplicaLog;
  readonly rules: PaxosRules;
  readonly membership: PaxosCoreMembership;
  readonly peers: PeerTracker;
  readonly maxBatchBytes: number;
  readonly heartbeatMs: number;
  /** The limits that every leader observes. */
  readonly maxUndecidedSlots: number;
  readonly maxUndecidedBytes: number;
}

export class Acceptor {
  /** Never decreases, not even across restarts. */
  promised: Ballot;
  /** Every slot up to this one is accepted under `countedBallot`, or decided. */
  receivedUpTo: Slot = 0;
  /** The part of `receivedUpTo` that is on disk. */
  durableUpTo: Slot = 0;
  /** The ballot that `receivedUpTo` refers to; 0 if nothing was accepted since the process started. */
  countedBallot: Ballot = 0;
  #acknowledgedUpTo: Slot = 0;
  /** Pending advances of `durableUpTo`, in order: it becomes `upTo` once `record` is on disk. */
  #marks: { readonly record: number; readonly upTo: Slot }[] = [];
  readonly #answerSizes: PeerResponseSizeLimiter;
  #deps: Deps;

  constructor(deps: Deps, promised: Ballot) {
    this.#deps = deps;
    this.#answerSizes = new PeerResponseSizeLimiter(deps, MAX_BATCHES_AT_ONCE);
    this.promised = promised;
  }

  /** Binds this acceptor to a higher ballot. */
  raise(ballot: Ballot): void {
    this.promised = ballot;
    this.#deps.out.persist({ kind: 'promised', ballot });
  }

  /**
   * This check is not needed for safety, so it is not in `rules.ts`. Answering a lower ballot would be harmless, since
   * the promised ballot never decreases, but its candidate could get nothing accepted here ("there is then no reason
   * for the acceptor to respond"). A candidate from an ended configuration is refused at once: it could propose nothing
   * before learning of the end, and a removed one would raise promises needlessly.
   */
  mayPromise({ ballot, configId }: PrepareMessage): boolean {
    return configId >= this.#deps.membership.configId && ballot >= this.promised;
  }

  /** Phase 1b. */
  onPrepare(from: MemberSlot, message: PrepareMessage): void {
    if (!this.mayPromise(message)) return this.#refuse(from, message.ballot);
    if (message.ballot > this.promised) this.raise(message.ballot);
    this.#sendPromise(from, message);
  }

  /** Phase 2b for everything in the message. Returns false when it was refused. */
  onAccept(from: MemberSlot, message: AcceptMessage): boolean {
    if (!this.#deps.rules.mayAccept(this.promised, message.ballot)) {
      this.#refuse(from, message.ballot);
      return false;
    }
    if (message.ballot > this.promised) this.raise(message.ballot);
    const takenUpTo = this.#takenUpTo();
    const taken = message.entries.filter((entry) => entry.slot <= takenUpTo && this.#isIntact(from, entry));
    const isNews = this.accept(message.ballot, taken);
    if (isNews) this.#acknowledgeNews(from);
    // Nothing new: the leader resent entries because it does not know that they are on disk here.
    else if (message.entries.length > 0) this.sendAccepted(from, this.durableUpTo);
    return true;
  }

  /** Whether all of the message's entries are within the slot and byte limits. */
  hasRoomFor({ entries }: AcceptMessage): boolean {
    return (entries.at(-1)?.slot ?? 0) <= this.#takenUpTo();
  }

  #takenUpTo(): Slot {
    const { log, maxUndecidedSlots, maxUndecidedBytes } = this.#deps;
    const windows = log.undecidedBytes < BYTES_AHEAD * maxUndecidedBytes ? WINDOWS_AHEAD : 1;
    return log.decidedUpTo + windows * maxUndecidedSlots;
  }

  /** Accepts entries proposed under `ballot`; true if any was new. The caller has checked the promise. */
  accept(ballot: Ballot, entries: readonly PaxosEntry[]): boolean {
    const { log, out } = this.#deps;
    const { promised } = this;
    if (ballot !== promised)
      reportInvariantViolation('entries are accepted only under the promised ballot', { ballot, promised });
    let isNews = false;
    if (this.countedBallot !== ballot) this.#countFrom(ballot);
    for (const entry of entries) {
      const isKnown = log.get(entry.slot)?.ballot === ballot && !log.isLost(entry.slot);
      if (entry.slot <= log.decidedUpTo || isKnown) continue;
      out.persist({ kind: 'accepted', entry });
      log.put(entry);
      isNews = true;
    }
    this.settle();
    return isNews;
  }

  /**
   * Whether `chosen` conflicts with the entry accepted here. A decided entry was chosen under its own or a lower
   * ballot, and all higher ballots must propose that value. So this is false unless a disk has lost an acknowledged
   * write.
   */
  contradicts(chosen: PaxosEntry): boolean {
    const known = this.#deps.log.get(chosen.slot);
    return known !== undefined && known.ballot >= chosen.ballot && known.digest !== chosen.digest;
  }

  /** Stores a value that is known to be chosen, under the ballot that the peer reported. */
  keepChosen(entry: PaxosEntry): void {
    const { log, out, rules } = this.#deps;
    const known = log.get(entry.slot);
    if (!rules.mustKeepLearned(known, entry)) return;
    if (entry.ballot > this.promised) this.raise(entry.ballot);
    out.persist({ kind: 'accepted', entry });
    log.put(entry);
  }

  /** Advances `receivedUpTo` over slots that are now accepted or decided. */
  settle(): void {
    const { log, out, rules } = this.#deps;
    let upTo = Math.max(this.receivedUpTo, log.decidedUpTo);
    while (rules.countsAsAccepted(log.get(upTo + 1), log.isLost(upTo + 1), this.countedBallot)) upTo += 1;
    if (upTo === this.receivedUpTo) return;
    const { acceptedUpTo } = log;
    if (upTo > acceptedUpTo) reportInvariantViolation('only accepted slots are counted', { upTo, acceptedUpTo });
    this.receivedUpTo = upTo;
    if (out.durableUpTo >= out.lastRecord) this.durableUpTo = upTo;
    else this.#marks.push({ record: out.lastRecord, upTo });
  }

  onDurable(record: number): void {
    let reached = 0;
    for (const mark of this.#marks) {
      if (mark.record > record) break;
      this.durableUpTo = mark.upTo;
      reached += 1;
    }
    if (reached > 0) this.#marks.splice(0, reached);
  }

  /**
   * Reports this acceptor's progress, if any, to the leader of `ballot` once it is durable. It does so only while it
   * has promised exactly that ballot: decided slots count as accepted, and under a higher ballot they may hold values
   * other than this leader's.
   */
  acknowledge(leader: MemberSlot, ballot: Ballot): void {
    const ballots = { leader: ballot, promised: this.promised, counted: this.countedBallot };
    if (this.#deps.rules.mayAcknowledge(ballots)) this.#acknowledgeNews(leader);
  }

  #acknowledgeNews(leader: MemberSlot): void {
    if (this.receivedUpTo <= this.#acknowledgedUpTo) return;
    this.#acknowledgedUpTo = this.receivedUpTo;
    this.sendAccepted(leader, this.receivedUpTo);
  }

  /**
   * Restarts the count for a new ballot. Replies carry the ballot, so that a leader can tell which ones are meant for
   * it.
   */
  #countFrom(ballot: Ballot): void {
    this.countedBallot = ballot;
    this.#marks = [];
    this.receivedUpTo = 0;
    this.durableUpTo = 0;
    this.#acknowledgedUpTo = 0;
  }

  /** The message leaves once it is true. Unless it answers an accept, the caller has checked `mayAcknowledge`. */
  sendAccepted(to: MemberSlot, durableUpTo: Slot): void {
    const message = {
      kind: 'accepted',
      ballot: this.countedBallot,
      durableUpTo,
      receivedUpTo: this.receivedUpTo,
    } as const;
    if (durableUpTo > this.durableUpTo) this.#deps.out.sendDurable(to, message);
    else this.#deps.out.send(to, message);
  }

  /** Sends, in pages, as much as can arrive in time. The candidate then requests the rest. */
  #sendPromise(to: MemberSlot, { ballot, fromSlot }: PrepareMessage): void {
    const { log, out, maxBatchBytes } = this.#deps;
    const isNear = fromSlot >= log.startSlot && log.decidedUpTo - fromSlot < DECIDED_SLOTS_IN_PROMISE;
    let coversFrom = fromSlot;
    let readFrom = isNear ? fromSlot : Math.max(fromSlot, log.decidedUpTo + 1);
    let room = this.#answerSizes.next(to, fromSlot, out.nowMs);
    for (let at = 0, last = false; !last && room > 0; at++) {
      const maxBytes = Math.min(room, maxBatchBytes / PAGES_IN_BATCH);
      const entries = log.page({ fromSlot: readFrom, upToSlot: log.acceptedUpTo, maxBytes });
      room -= maxBytes;
      const lastSlot = entries.at(-1)?.slot ?? log.acceptedUpTo;
      last = lastSlot >= log.acceptedUpTo;
      const { decidedUpTo } = log;
      // Each page lists the faulty slots in its range. Otherwise a slot would look empty if this node repaired it and
      // restarted before the last page. The last page lists all faulty slots.
      const faulty = last ? log.faulty() : log.faulty(coversFrom, lastSlot);
      const page = last || room > 0 ? at : MORE_PROMISE_PAGES_MARKER;
      out.sendDurable(to, { kind: 'promise', ballot, fromSlot: coversFrom, page, last, entries, faulty, decidedUpTo });
      coversFrom = readFrom = lastSlot + 1;
    }
  }

  #refuse(to: MemberSlot, ballot: Ballot): void {
    const { out, membership } = this.#deps;
    out.send(to, { kind: 'nack', ballot, promised: this.promised, configId: membership.configId });
  }

  #isIntact(from: MemberSlot, entry: PaxosEntry): boolean {
    if (this.#deps.rules.isIntact(entry)) return true;
    this.#deps.out.event({ kind: 'digestMismatch', from, slot: entry.slot });
    return false;
  }
}
