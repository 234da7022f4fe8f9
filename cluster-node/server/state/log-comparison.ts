/**
 * Compares the running checksum of the chosen log with that of every other node: when they connect, after a silence,
 * under each new leader, and twice a second. Paxos gives all nodes the same log unless a disk forgets what it has
 * confirmed. Then two values can be chosen for one slot, and only this comparison shows it.
 *
 * Two nodes that differ take nothing from each other. The node that a majority agrees with continues, and the other has
 * diverged (is "odd"). Until that is known, neither takes part. This file has no clock and does no I/O, so the
 * simulator runs it too.
 */
import { type Ballot, ballotMemberSlot, type MemberSlot, type Slot } from '../../shared/contract/cluster/ballot.ts';
import {
  type Configuration,
  majorityOf,
  quorumSizesOf,
  votersOf,
} from '../../shared/contract/cluster/configuration.ts';
import type { LogChecksumReport } from '../../shared/contract/cluster/log-report.ts';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';
import { REPEAT_MS } from '../process/periodic-work.ts';
import type { LogChecksums } from './checksums.ts';
import { PeerLogComparison } from './compared-peer.ts';

/**
 * - `agreed`: enough nodes have the log that this one had when it started or last got a new leader.
 * - `unconfirmed`: they have not said so yet.
 * - `inDoubt`: another node differs, and no majority has taken a side yet. `split`: that has lasted.
 * - `odd`: this node differs from a majority.
 */
export type LogAgreement = 'agreed' | 'unconfirmed' | 'inDoubt' | 'split' | 'odd';

/** How long `inDoubt` lasts before it becomes `split`. Reachable nodes take a side within one round trip. */
const DOUBT_MS = 3000;
const FORGET_STRANGER_MS = 60_000;

export interface LogComparisonDeps {
  readonly self: MemberSlot;
  readonly checksums: Pick<LogChecksums, 'at' | 'lastSlot'>;
  readonly configuration: () => Configuration;
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
  /** The slot at which an earlier run found that this node had diverged, or null. */
  readonly oddAt: Slot | null;
  readonly send: (to: MemberSlot, report: LogChecksumReport) => void;
  /** `standing` or `differences` has changed. */
  readonly onChange: () => void;
}

export interface LogDifference {
  readonly member: MemberSlot;
  /** The logs diverge at this slot or before it. null: no checksums were seen to differ. */
  readonly slot: Slot | null;
  /** The other member, rather than this node, differs from the majority. */
  readonly isOdd: boolean;
}

export class LogComparison {
  standing: LogAgreement;
  differences: readonly LogDifference[] = [];
  /** This node counts as diverged until a majority agrees with it at this slot. */
  oddAt: Slot | null;
  /** This node's checksum differs from a peer's and no majority agrees with it, so it neither votes nor learns. */
  isApart: boolean;
  readonly #deps: LogComparisonDeps;
  readonly #peers = new Map<MemberSlot, PeerLogComparison>();
  #ballot: Ballot = 0;
  /** The newest ballot that any peer serves under, and what this node had applied when it heard of that ballot. */
  #newest: { readonly ballot: Ballot; readonly slot: Slot } = { ballot: 0, slot: 0 };
  /** The slot that others must confirm; null: they have. */
  #unconfirmed: Slot | null;
  /** The lowest slot that a peer has reported and this node has yet to apply. */
  #awaited: Slot = Number.POSITIVE_INFINITY;
  #doubtSinceMs: number | null = null;
  #nowMs = 0;
  #dueAtMs = 0;

  constructor(deps: LogComparisonDeps) {
    this.#deps = deps;
    this.oddAt = deps.oddAt;
    this.isApart = deps.oddAt !== null;
    this.#unconfirmed = deps.checksums.lastSlot;
    this.standing = deps.oddAt === null ? 'unconfirmed' : 'odd';
  }

  differsFrom(member: MemberSlot): boolean {
    return this.#peers.get(member)?.differs ?? false;
  }

  agreesAt(member: MemberSlot, slot: Slot): boolean {
    return this.#peers.get(member)?.agreesAt(slot) ?? false;
  }

  isCompared(member: MemberSlot): boolean {
    return this.#peers.get(member)?.isCompared ?? false;
  }

  /** A connection in either direction was made. */
  onConnected(member: MemberSlot): void {
    const peer = this.#peers.get(member) ?? new PeerLogComparison(member, this.#nowMs);
    this.#peers.set(member, peer);
    peer.onConnected(this.#nowMs);
    this.#judge();
    this.#report(peer, true);
  }

  /** Counts a message that is still arriving as activity. Otherwise a slow message would be refused every time it is sent. */
  onArriving(from: MemberSlot): void {
    const peer = this.#peers.get(from);
    if (peer !== undefined) peer.wasHeard = true;
  }

  /** Whether the core may have this message. Entries, read slots and an invitee's votes are taken only from a node that was compared. */
  admits(from: MemberSlot, message: PeerMessage): boolean {
    const peer = this.#peers.get(from);
    if (peer === undefined) return false;
    peer.wasHeard = true;
    if (peer.differs || this.isApart) return false;
    if (message.kind === 'catchUpEntries') return peer.isCompared && this.#isOnLeadersSide(peer);
    // Take a read slot only from a compared peer, because a slot of a diverged log is meaningless here. The origin retries
    // the read.
    if (message.kind === 'readIndexReply') return message.readSlot === null || this.#mayGiveReadSlot(peer);
    if (message.kind === 'readAnswer') return message.bounds === null ? peer.isCompared : this.#mayGiveReadSlot(peer);
    // Without the vote, an invitee waits for the leader's notice.
    if (message.kind === 'accepted') return peer.isCompared || ballotMemberSlot(message.ballot) === this.#deps.self;
    return peer.isCompared || !('entries' in message) || (message.kind === 'accept' && message.entries.length === 0);
  }

  /**
   * A node that cannot hear a new leader reads through a relay, and `follow` does not confirm its log. That leader may
   * have been elected without the writes that this node has, so the relay must have them.
   */
  #mayGiveReadSlot(peer: PeerLogComparison): boolean {
    const { ballot, slot } = this.#newest;
    const isRelayed = this.#ballot < ballot && peer.member !== ballotMemberSlot(ballot);
    return peer.isCompared && (!isRelayed || peer.agreesAt(slot));
  }

  /**
   * Whether the peer's log follows the leader's. It may match all of this node's log and still diverge from the
   * leader's later.
   */
  #isOnLeadersSide(peer: PeerLogComparison): boolean {
    const ballot = this.#ballot;
    return ballot === 0 || peer.member === ballotMemberSlot(ballot) || peer.servesUnder(ballot);
  }

  onReport(from: MemberSlot, report: LogChecksumReport): void {
    const peer = this.#peers.get(from);
    if (peer === undefined) return;
    peer.onReport(report, this.#deps.checksums);
    const ballot = report.servesUnder ?? 0;
    if (ballot > this.#newest.ballot) this.#newest = { ballot, slot: this.#deps.checksums.lastSlot };
    if (report.outvotes && peer.differsAt !== null) this.oddAt ??= peer.differsAt;
    this.#judge();
    if (report.asks) this.#report(peer, false);
  }

  /** The core has refused to learn a slot from this peer. This node continues without the peer, if the others agree. */
  onContradicted(from: MemberSlot, slot: Slot): void {
    const peer = this.#peers.get(from);
    if (peer !== undefined && slot > this.#deps.checksums.lastSlot) peer.contradictsAt = slot;
    this.#judge();
  }

  /** Call this after each slot. */
  onApplied(slot: Slot): void {
    if (slot < this.#awaited) return;
    const reached = [...this.#peers.values()].filter((peer) => peer.catchUp(this.#deps.checksums));
    this.#judge();
    for (const peer of reached) this.#report(peer, !peer.isCompared);
  }

  /** Confirms the log again under a new leader, which may have been elected without the writes that this node has. */
  follow(ballot: Ballot): void {
    if (ballot === this.#ballot) return;
    this.#ballot = ballot;
    this.confirmAgain();
  }

  /** The node is `unconfirmed` until others agree with all that it has applied by now. */
  confirmAgain(): void {
    this.#unconfirmed = this.#deps.checksums.lastSlot;
    this.#judge();
    if (this.#unconfirmed !== null) for (const peer of this.#peers.values()) this.#report(peer, true);
  }

  /** Call this first, and then often; `nowMs` is monotonic. */
  tick(nowMs: number): void {
    const { heartbeatMs, electionTimeoutMs, configuration } = this.#deps;
    if (nowMs < this.#dueAtMs) return;
    // If this node itself was stalled, the others were not silent. An idle node ticks every second heartbeat.
    const wasStalled = nowMs - this.#dueAtMs > 2 * heartbeatMs;
    this.#dueAtMs = nowMs + heartbeatMs;
    this.#nowMs = nowMs;
    for (const [member, peer] of this.#peers) {
      peer.wasHeard ||= wasStalled && peer.isPresent;
      peer.tick(nowMs, electionTimeoutMs);
      const isGone = nowMs - peer.heardAtMs > FORGET_STRANGER_MS;
      if (isGone && !configuration().members.some(({ memberSlot }) => memberSlot === member)) peer.forgetDifference();
    }
    // Time alone changes nothing for a node that agrees with all.
    if (this.standing !== 'agreed' || this.differences.length > 0) this.#judge();
    const isWaiting = this.standing === 'unconfirmed' || this.standing === 'inDoubt';
    // With this interval, a report is the first message after any silence that makes the peer compare again.
    const everyMs = Math.min(REPEAT_MS.logReport, electionTimeoutMs);
    for (const peer of this.#peers.values()) {
      const asks = peer.isPresent && (isWaiting || !peer.isCompared);
      if (nowMs - peer.reportedAtMs >= (asks ? heartbeatMs : everyMs)) this.#report(peer, asks);
    }
  }

  #report(peer: PeerLogComparison, asks: boolean): void {
    peer.reportedAtMs = this.#nowMs;
    const { checksums, send } = this.#deps;
    const slot = checksums.lastSlot;
    const theirs = peer.report?.slot ?? Number.POSITIVE_INFINITY;
    send(peer.member, {
      slot,
      checksum: checksums.at(slot) as number,
      echo: theirs > slot ? null : { slot: theirs, checksum: checksums.at(theirs) },
      asks,
      servesUnder: this.standing === 'agreed' ? this.#ballot : null,
      isOdd: this.oddAt !== null,
      outvotes: peer.isOutvoted && this.oddAt === null,
    });
  }

  #judge(): void {
    const peers = [...this.#peers.values()];
    this.#awaited = Math.min(...peers.map((peer) => peer.awaitedSlot));
    if (this.oddAt !== null && this.#hasMajorityAt(this.oddAt)) this.oddAt = null;
    for (const peer of peers) if (peer.differsAt !== null) peer.isOutvoted ||= this.#hasMajorityAt(peer.differsAt);
    if (this.#unconfirmed !== null && this.#isConfirmedAt(this.#unconfirmed)) this.#unconfirmed = null;
    const differences = peers
      .filter((peer) => peer.differs)
      .map(({ member, differsAt, isOutvoted, saysItIsOdd }) => ({
        member,
        slot: differsAt,
        isOdd: isOutvoted || saysItIsOdd,
      }));
    this.isApart = this.oddAt !== null || differences.some(({ slot, isOdd }) => slot !== null && !isOdd);
    this.#doubtSinceMs = differences.every(({ isOdd }) => isOdd) ? null : (this.#doubtSinceMs ?? this.#nowMs);
    const standing = this.#standingNow();
    if (standing === this.standing && JSON.stringify(differences) === JSON.stringify(this.differences)) return;
    this.standing = standing;
    this.differences = differences;
    this.#deps.onChange();
    for (const peer of peers) this.#report(peer, standing === 'inDoubt');
  }

  #standingNow(): LogAgreement {
    if (this.oddAt !== null) return 'odd';
    if (this.#doubtSinceMs !== null) return this.#nowMs - this.#doubtSinceMs < DOUBT_MS ? 'inDoubt' : 'split';
    return this.#unconfirmed === null ? 'agreed' : 'unconfirmed';
  }

  #hasMajorityAt(slot: Slot): boolean {
    const voters = votersOf(this.#deps.configuration());
    return this.#count(voters, (peer) => peer.agreesAt(slot)) >= majorityOf(voters.length);
  }

  /** Requires no more nodes than a write does, so that the comparison does not reduce availability. */
  #isConfirmedAt(slot: Slot): boolean {
    if (slot === 0) return true;
    const configuration = this.#deps.configuration();
    const voters = votersOf(configuration);
    const needed = Math.min(majorityOf(voters.length), quorumSizesOf(configuration).phase2);
    if (this.#count(voters, (peer) => peer.agreesAt(slot)) >= needed) return true;
    // A node that reaches few peers trusts a peer that is confirmed.
    return [...this.#peers.values()].some((peer) => peer.agreesAt(slot) && peer.servesUnder(this.#ballot));
  }

  /** This node counts too, if it votes. */
  #count(voters: readonly MemberSlot[], agrees: (peer: PeerLogComparison) => boolean): number {
    return voters.filter((member) => {
      const peer = this.#peers.get(member);
      return member === this.#deps.self || (peer !== undefined && agrees(peer));
    }).length;
  }
}
