/**
 * Phase 2 of one ballot, seen from its leader. Proposals queue up while the previous batch is being written to this
 * node's disk, and are sent together as soon as it is durable (or was chosen without this node): the disk's speed sets
 * the batching interval. If a quorum is near, a small batch also waits for the decision of the previous one. Sending and
 * writing run in parallel; this node counts itself only for what is durable, like every other acceptor.
 */

import { crc32Of } from '../shared/basics/digest.ts';
import { reportInvariantViolation } from '../shared/basics/invariant.ts';
import { NumberMap } from '../shared/basics/number-map.ts';
import type { Ballot, MemberSlot, Slot } from '../shared/contract/cluster/ballot.ts';
import { type Configuration, encodeConfiguration } from '../shared/contract/cluster/configuration.ts';
import type {
  AcceptMessage,
  AcceptedMessage,
  PaxosEntry,
  ReadBounds,
  RequestId,
} from '../shared/contract/cluster/peer.ts';
import type { Acceptor } from './acceptor.ts';
import { FollowerProgress } from './follower.ts';
import type { VoterHealthComparison } from './health-comparison.ts';
import { type PaxosCoreOptions, TICKS_PER_HEARTBEAT } from './interface.ts';
import { LeaderInvitations } from './invitations.ts';
import type { Learner } from './learner.ts';
import type { PaxosCoreMembership } from './membership.ts';
import type { EffectOutbox } from './outbox.ts';
import type { PeerTracker } from './peers.ts';
import type { QuorumSystem } from './quorum.ts';
import { LOG_ENTRY_OVERHEAD_BYTES, type ReplicaLog } from './replica-log.ts';
import { SlotReservations } from './reservations.ts';
import type { PaxosRules } from './rules.ts';
import { MESSAGE_OVERHEAD_BYTES } from './send-window.ts';
import { LeaderTakeover } from './takeover.ts';
import { exceedsUndecidedLimit } from './undecided-limits.ts';
import type { VoteExchange } from './vote-exchange.ts';

/** Maximum number of slots in one accept, whatever their size. */
const MAX_BATCH_SLOTS = 2048;
/** Below this size, a batch costs the nodes more for its messages and syncs than for its values. */
const SMALL_BATCH_BYTES = 32 * 1024;

interface Deps {
  readonly out: EffectOutbox;
  readonly log: ReplicaLog;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly votes: VoteExchange;
  readonly health: VoterHealthComparison;
  readonly peers: PeerTracker;
  readonly membership: PaxosCoreMembership;
  readonly rules: PaxosRules;
  readonly options: PaxosCoreOptions;
}

interface Proposal {
  /** A stop entry ends the configuration: no entry follows it under this ballot. */
  readonly isStop: boolean;
  readonly value: Uint8Array;
  readonly digest: number;
}

/** Holds the place of a reservation in the queue. */
const RESERVED: Proposal = { isStop: false, value: new Uint8Array(0), digest: 0 };

export class Leadership {
  readonly reservations: SlotReservations;
  readonly ballot: Ballot;
  /** The configuration that this leadership belongs to; its quorums apply until that configuration ends. */
  readonly configId: number;
  readonly takeover: LeaderTakeover;
  /** While a transfer is under way nothing new is proposed. */
  isPaused = false;
  #proposedUpTo: Slot;
  #quorums: QuorumSystem;
  /** A stop entry is queued or proposed. */
  #hasStop: boolean;
  /** The stop entry has been proposed. */
  #isStopped: boolean;
  #batchRecord = 0;
  #batchSentAtMs = Number.NEGATIVE_INFINITY;
  /** Followers have not been notified of the latest decision yet. */
  #owesNotice = false;
  #gathered: Proposal[] = [];
  /**
   * Digests of undecided values that others may send again: those recovered in phase 1, and those that were forwarded.
   */
  #known = new NumberMap<true>();
  #gatheredBytes = 0;
  #followers = new Map<MemberSlot, FollowerProgress>();
  readonly #invitations: LeaderInvitations;
  #deps: Deps;

  constructor(deps: Deps, ballot: Ballot, recovered: readonly PaxosEntry[]) {
    this.#deps = deps;
    this.ballot = ballot;
    this.reservations = new SlotReservations(deps.out);
    this.#invitations = new LeaderInvitations(deps);
    this.configId = deps.membership.configId;
    this.#quorums = deps.membership.quorums;
    this.#proposedUpTo = deps.log.decidedUpTo;
    this.takeover = new LeaderTakeover(deps, ballot, recovered);
    for (const { member } of deps.peers.all)
      this.#followers.set(member, new FollowerProgress(deps.options, deps.log.decidedUpTo, deps.out.nowMs));
    this.#hasStop = this.#isStopped = this.takeover.endsWithStop;
    deps.acceptor.accept(ballot, []);
    for (const { digest } of recovered) this.#known.set(digest, true);
    this.flush();
  }

  /** The number of slots that are queued or proposed but not decided. */
  get undecidedSlots(): number {
    return this.#inFlightSlots + this.takeover.unproposedSlots + this.#gathered.length;
  }

  get #inFlightSlots(): number {
    return this.#proposedUpTo - this.#deps.log.decidedUpTo;
  }

  /**
   * Queues a value that came through `origin`; false if too much is undecided already. Origins resend values that have
   * waited long. Such a duplicate is not proposed again, or the backlog would keep growing. A digest collision is
   * harmless, since the second value is also resent.
   */
  propose(value: Uint8Array, digest: number, origin: MemberSlot): boolean {
    const isForwarded = origin !== this.#deps.options.self;
    if (isForwarded && this.#known.has(digest)) return true;
    if (this.#isFull(value)) return false;
    if (isForwarded) this.#known.set(digest, true);
    this.#gather({ value, digest, isStop: false });
    const follower = this.#followers.get(origin);
    if (follower !== undefined) follower.awaitsUpTo = this.#deps.log.decidedUpTo + this.undecidedSlots;
    this.flush();
    return true;
  }

  /** Queues a reservation; false if too much is undecided already. */
  reserve(request: RequestId): boolean {
    if (this.#isFull()) return false;
    this.reservations.add(request);
    this.#gather(RESERVED);
    return true;
  }

  fill(request: RequestId, value: Uint8Array): void {
    if (this.#gathered[0] !== RESERVED || !this.reservations.isOffered(request, this.#proposedUpTo + 1)) return;
    this.#gathered[0] = { value, digest: crc32Of(value), isStop: false };
    this.#gatheredBytes += value.length;
  }

  onDecided({ digest }: PaxosEntry): void {
    if (this.#known.size > 0) this.#known.delete(digest);
  }

  /** Whether a stop entry waits to be decided. Values that come after it are dropped; their origins send them again. */
  get isStopping(): boolean {
    return this.#hasStop;
  }

  /**
   * Proposes the stop entry that ends this configuration, after everything queued so far. Call it at most once, and not
   * while paused.
   */
  stop(next: Configuration): void {
    if (this.#hasStop || this.isPaused)
      reportInvariantViolation('a configuration ends once, and not during a transfer', { configId: this.configId });
    const value = encodeConfiguration(next);
    this.#hasStop = true;
    this.#gather({ value, digest: crc32Of(value), isStop: true });
    this.flush();
  }

  /** The slot up to which this member's log is durable under this ballot; 0 if unknown. */
  durableUpTo(member: MemberSlot): Slot {
    const { acceptor, membership, rules } = this.#deps;
    if (member !== membership.self) return this.#followers.get(member)?.durableUpTo ?? 0;
    return rules.ownCount(acceptor.durableUpTo, acceptor.receivedUpTo);
  }

  /** What a read that has come through `member` must see; null if this leader cannot know. */
  boundsOfRead(member: MemberSlot): ReadBounds | null {
    const { rules, log } = this.#deps;
    if (!rules.mayAnswerReads(this.takeover.endsWithStop)) return null;
    const invitees = this.#invitations.open;
    const follower = this.#followers.get(member);
    if (follower !== undefined)
      for (const { upTo } of invitees) follower.awaitsUpTo = Math.max(follower.awaitsUpTo, upTo);
    return { configId: this.configId, readSlot: rules.readSlot(log.decidedUpTo, this.takeover.upTo), invitees };
  }

  /** Proposes the next batch, unless a batch is in flight or more proposals are imminent. True if it sent anything. */
  flush(): boolean {
    if (this.isPaused || this.#deps.out.isGathering || this.#isBatchInFlight()) return false;
    const isNew = this.takeover.unproposedSlots === 0;
    const entries = isNew ? this.#takeBatch() : this.#takeFromTakeover();
    if (entries.length === 0) return false;
    if (this.#deps.rules.mayInvite({ isNew, hasStop: this.#isStopped })) this.#invite(entries.length);
    this.#sendBatch(entries);
    return true;
  }

  /**
   * Whether the reply counts slots as decided that phase 1 did not show. Then a later leader has decided them, or a
   * disk in the quorum has lost them. False after a stop entry, because the next configuration may have decided them.
   */
  isOvertaken({ ballot, receivedUpTo }: AcceptedMessage): boolean {
    const knownUpTo = Math.max(this.#proposedUpTo, this.takeover.recoveredUpTo);
    return ballot === this.ballot && !this.#hasStop && receivedUpTo > knownUpTo;
  }

  onAccepted(from: MemberSlot, message: AcceptedMessage): void {
    const follower = this.#followers.get(from);
    if (follower === undefined || !this.#deps.rules.isAnswer(message.ballot, this.ballot)) return;
    follower.onAccepted(message, this.#deps.out.nowMs);
    this.count();
    if (follower.sentUpTo < this.#proposedUpTo) this.#sendRest(from, follower);
  }

  /**
   * Decides the slots that a quorum has durably accepted. Followers are notified with the next batch, or else by
   * `onTick`. Followers with waiting requests are notified at once, and so are those with local readers if nothing is
   * left to decide.
   */
  count(): void {
    const { log, learner, out, membership, peers } = this.#deps;
    const chosenUpTo = this.#quorums.phase2UpTo((member) => this.durableUpTo(member));
    const before = log.decidedUpTo;
    if (chosenUpTo > before) {
      out.audit.onCounted(this.durableUpTo(membership.self), out.durableUpTo);
      learner.decideUpTo(Math.min(chosenUpTo, this.#proposedUpTo));
    }
    if (this.flush() || chosenUpTo <= before) return;
    if (this.isPaused || this.#isStopped) return this.sendNotice();
    const isIdle = this.undecidedSlots === 0;
    this.#owesNotice = !isIdle;
    for (const [member, { awaitsUpTo }] of this.#followers) {
      if (awaitsUpTo > before || (isIdle && peers.get(member)?.hasLocalReaders)) this.sendNotice(member);
      else this.#owesNotice = true;
    }
  }

  /** A notice needs a tick, and so do slots that wait to be proposed. The next batch may make it unnecessary. */
  get restsUntilMs(): number {
    if (this.#owesNotice && this.undecidedSlots > 0) return Number.NEGATIVE_INFINITY;
    if (!this.#owesNotice && this.undecidedSlots === this.#inFlightSlots) return Number.POSITIVE_INFINITY;
    return this.#batchSentAtMs + this.#deps.options.heartbeatMs / TICKS_PER_HEARTBEAT;
  }

  onTick(): void {
    if (this.#owesNotice) this.sendNotice();
  }

  /** An empty accept: carries the decided slot, and binds followers that missed phase 1 to this ballot. */
  sendNotice(only?: MemberSlot): void {
    if (only === undefined) this.#owesNotice = false;
    for (const member of this.#followers.keys())
      if (only === undefined || only === member) this.#sendAccept(member, []);
  }

  /** Starts resending missing entries to followers whose answers are overdue. */
  resend(): void {
    const { out, peers } = this.#deps;
    for (const [member, follower] of this.#followers) {
      const peer = peers.get(member);
      if (follower.durableUpTo >= this.#proposedUpTo || !follower.isOverdue(out.nowMs)) continue;
      if (peer === undefined || !peers.isHeard(peer, out.nowMs)) continue;
      follower.restartSending(out.nowMs);
      // Decided slots are not resent. The follower fetches them by catch-up, which any accept triggers, even an empty one.
      if (!this.#sendRest(member, follower)) this.#sendAccept(member, []);
    }
  }

  /**
   * Sends the entries that the follower was not sent yet, as far as its window allows. Returns whether anything was
   * sent.
   */
  #sendRest(member: MemberSlot, follower: FollowerProgress): boolean {
    const { out, options, log } = this.#deps;
    let isSent = false;
    for (let room = follower.roomBytes; room > 0; room = follower.roomBytes) {
      const fromSlot = Math.max(follower.sentUpTo, log.decidedUpTo) + 1;
      const maxBytes = Math.min(room, options.maxBatchBytes);
      const entries = log.page({ fromSlot, upToSlot: this.#proposedUpTo, maxBytes });
      const last = entries.at(-1);
      if (last === undefined) break;
      this.#sendAccept(member, entries);
      follower.onSent(last.slot, bytesOf(entries), out.nowMs);
      isSent = true;
    }
    return isSent;
  }

  /**
   * Whether the member has every proposed entry on disk, decided or not, so that it can take over without catching up.
   */
  isCaughtUp(member: MemberSlot): boolean {
    return this.durableUpTo(member) >= this.#proposedUpTo;
  }

  #isFull(value?: Uint8Array): boolean {
    const { log, options } = this.#deps;
    return exceedsUndecidedLimit(options, this.undecidedSlots, log.undecidedBytes + this.#gatheredBytes, value);
  }

  #gather(proposal: Proposal): void {
    this.takeover.queueBarrier();
    this.#gathered.push(proposal);
    this.#gatheredBytes += proposal.value.length;
  }

  #isBatchInFlight(): boolean {
    const { out, log } = this.#deps;
    if (log.decidedUpTo >= this.#proposedUpTo) return false;
    return out.durableUpTo < this.#batchRecord || this.#isWorthWaiting();
  }

  /**
   * Whether to hold back a small batch. Nearby followers are still writing the previous batch, so it would only queue
   * at their disks.
   */
  #isWorthWaiting(): boolean {
    const { out, peers, options } = this.#deps;
    if (this.#gathered.length === 0 || this.#gatheredBytes >= SMALL_BATCH_BYTES) return false;
    return peers.hasQuorumWithin(options.nearMs ?? 0, out.nowMs);
  }

  /**
   * Takes recovered entries within the same slot limit as new proposals, because after disk damage phase 1 may recover
   * more entries than acceptors take at once.
   */
  #takeFromTakeover(): readonly PaxosEntry[] {
    return this.takeover.take(Math.min(MAX_BATCH_SLOTS, this.#deps.options.maxUndecidedSlots - this.#inFlightSlots));
  }

  #takeBatch(): PaxosEntry[] {
    const entries: PaxosEntry[] = [];
    if (this.#gathered.length === 0 || !this.takeover.allowsNewValues) return entries;
    let bytes = 0;
    if (this.#gathered[0] === RESERVED && !this.#isStopped && this.#deps.log.appliedUpTo === this.#proposedUpTo)
      this.reservations.offer(this.#proposedUpTo + 1);
    for (const proposal of this.#gathered) {
      if (this.#isStopped || proposal === RESERVED) break;
      const { value, digest, isStop } = proposal;
      bytes += value.length;
      if (entries.length > 0 && (bytes > this.#deps.options.maxBatchBytes || entries.length >= MAX_BATCH_SLOTS)) break;
      entries.push({ slot: this.#proposedUpTo + entries.length + 1, ballot: this.ballot, value, digest });
      this.#gatheredBytes -= value.length;
      this.#isStopped = this.#deps.rules.isLast(isStop);
    }
    if (entries.length > 0) this.#gathered = this.#gathered.slice(entries.length);
    return entries;
  }

  #invite(batchSlots: number): void {
    const before = this.#proposedUpTo;
    this.#invitations.extend(before + batchSlots, (member) => (this.#followers.get(member)?.awaitsUpTo ?? 0) > before);
  }

  #sendBatch(entries: readonly PaxosEntry[]): void {
    const { acceptor, out, peers, votes } = this.#deps;
    const before = this.#proposedUpTo;
    const slot = entries[0]?.slot ?? 0;
    if (slot !== before + 1)
      reportInvariantViolation('a leader proposes each slot once, in order', { slot, proposedUpTo: before });
    this.#proposedUpTo += entries.length;
    acceptor.accept(this.ballot, entries);
    this.#batchRecord = out.lastRecord;
    this.#batchSentAtMs = out.nowMs;
    this.#owesNotice = false;
    // One message for all followers, so that it is encoded only once.
    const message = this.#acceptOf(entries);
    if (message.invitation !== undefined) votes.onInvitation(this.ballot, message.invitation);
    const bytes = bytesOf(entries);
    for (const peer of peers.all) {
      const follower = this.#followers.get(peer.member);
      if (follower === undefined || !peers.isHeard(peer, out.nowMs)) continue;
      if (follower.sentUpTo === before && bytes <= follower.roomBytes) {
        out.send(peer.member, message);
        follower.onSent(this.#proposedUpTo, bytes, out.nowMs);
      } else this.#sendRest(peer.member, follower);
    }
  }

  #sendAccept(to: MemberSlot, entries: readonly PaxosEntry[]): void {
    this.#deps.out.send(to, this.#acceptOf(entries));
  }

  #acceptOf(entries: readonly PaxosEntry[]): AcceptMessage {
    const accept = { kind: 'accept', ballot: this.ballot, entries, decidedUpTo: this.#deps.log.decidedUpTo } as const;
    const invitees = this.#invitations.open;
    if (invitees.length === 0 || entries.length === 0) return accept;
    return { ...accept, invitation: { configId: this.configId, invitees } };
  }
}

/** The size of an accept on the wire. Small values and no-ops take far more than their own length. */
function bytesOf(entries: readonly PaxosEntry[]): number {
  let bytes = MESSAGE_OVERHEAD_BYTES;
  for (const { value } of entries) bytes += LOG_ENTRY_OVERHEAD_BYTES + value.length;
  return bytes;
}
