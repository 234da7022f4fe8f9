/**
 * Lease reads (Gray & Cheriton, "Leases"; Ongaro's thesis on Raft, section 6.4.1): a leader that knows that no other
 * leader can exist yet may answer reads without contacting a quorum.
 *
 * A member that answers a heartbeat of the leader whose ballot it has promised grants it a lease: it promises nothing
 * else for a while, by its own clock. While members that make a phase 2 quorum have granted one, no phase 1 quorum can
 * form without one of them, so no higher ballot can decide anything. Each of these rules prevents one kind of stale
 * read:
 * - the leader counts from when it *sent* the heartbeat: the grant began later, so it ends later;
 * - it subtracts the possible clock drift (`driftRatio`);
 * - the grant states its duration, and the leader relies on no more than that: members may be set to different
 *   durations for a while;
 * - only a heartbeat that named the promised ballot gets a grant, so a late one from before a restart or from another
 *   ballot gets none;
 * - a grant is not on disk, so a restarted member refuses every candidate for as long as a grant from its previous run
 *   can last (the runtime stores that duration, and does not start the core with a shorter one until it has passed);
 * - a leader that hands over permanently gives up its lease under this ballot before it tells the target; the target's
 *   prepare carries that (`leaseReleased`), which ends the grants at once. Giving it up only for a while would not be
 *   enough: the prepare may be late.
 *
 * A grant forbids answering a prepare and campaigning, but not accepting from a higher ballot. A quorum has promised
 * that ballot, including a member whose grant had ended, so the lease had ended too. Reads still wait for the same slot
 * as without a lease (`readSlot`). The clock must keep running while the machine is suspended; a pause that it reveals
 * voids all grants received.
 */
import type { Ballot } from '../contract/ballot.ts';
import type { LeaseReads } from './interface.ts';
import type { Membership } from './membership.ts';
import type { Outbox } from './outbox.ts';
import type { Peers } from './peers.ts';
import type { PaxosRules } from './rules.ts';

/** Ticks come at least five times a heartbeat; a gap of this many heartbeats is a pause of the event loop. */
const PAUSE_HEARTBEATS = 2;

interface GrantParts {
  readonly out: Outbox;
  readonly rules: PaxosRules;
  readonly lease: LeaseReads | null;
}

/** The follower's side: the grant of this member, if any. */
export class LeaseGrant {
  /** The last grant was to the leader of this ballot. */
  #ballot: Ballot = 0;
  #untilMs = Number.NEGATIVE_INFINITY;
  /**
   * When the last grant from before a restart ends. No leader can release it, because its holder is unknown: even the
   * promise under which it was made may not have reached the disk.
   */
  #earlierUntilMs = Number.NEGATIVE_INFINITY;
  #isAfterRestart: boolean;
  #parts: GrantParts;

  constructor(parts: GrantParts, isAfterRestart: boolean) {
    this.#parts = parts;
    this.#isAfterRestart = isAfterRestart;
  }

  /**
   * Call when answering a heartbeat from the leader of `ballot`. Returns the milliseconds of lease granted, or 0 for
   * none.
   */
  give(ballot: Ballot, promised: Ballot): number {
    const { out, rules, lease } = this.#parts;
    this.#wake();
    if (lease === null || !rules.mayGrant(ballot, promised)) return 0;
    this.#ballot = ballot;
    this.#untilMs = Math.max(this.#untilMs, rules.grantEnd(out.nowMs, lease));
    return Math.floor(lease.durationMs);
  }

  /**
   * Whether a grant forbids this member to support another ballot now. `released`: the ballot that gave up its lease,
   * or 0.
   */
  forbids(released: Ballot): boolean {
    const { out, rules } = this.#parts;
    this.#wake();
    if (rules.isGrantInForce(this.#earlierUntilMs, out.nowMs)) return true;
    return rules.isGrantInForce(this.#untilMs, out.nowMs) && !rules.releases(released, this.#ballot);
  }

  /** On first use after a restart, assumes that a grant from the previous run may last a full duration from now. */
  #wake(): void {
    const { out, rules, lease } = this.#parts;
    if (!this.#isAfterRestart) return;
    this.#isAfterRestart = false;
    if (lease === null) return;
    this.#earlierUntilMs = rules.grantEndAfterRestart(out.nowMs, lease);
  }
}

interface LeaseParts {
  readonly out: Outbox;
  readonly rules: PaxosRules;
  readonly lease: LeaseReads | null;
  readonly membership: Membership;
  readonly peers: Peers;
  readonly heartbeatMs: number;
}

/** The leader's side: what the others have granted to it. */
export class LeaderLease {
  #releasedBallot: Ballot = 0;
  #tickedAtMs = Number.NEGATIVE_INFINITY;
  /** Grants for heartbeats sent earlier do not count. */
  #voidBeforeMs = Number.NEGATIVE_INFINITY;
  #parts: LeaseParts;

  constructor(parts: LeaseParts) {
    this.#parts = parts;
  }

  onTick(): void {
    const { out } = this.#parts;
    if (this.#isPaused()) this.#voidBeforeMs = out.nowMs;
    this.#tickedAtMs = out.nowMs;
  }

  /** Whether the leader of `ballot`, this node, is certain now that no other ballot has decided anything. */
  holds(ballot: Ballot): boolean {
    const { out, rules, lease, membership, peers } = this.#parts;
    if (lease === null || rules.isLeaseReleased(ballot, this.#releasedBallot) || this.#isPaused()) return false;
    const untilMs = membership.quorums.phase2UpTo((member) => {
      // The leader's own grant never expires: it steps down in the same step in which it promises another ballot.
      if (member === membership.self) return Number.POSITIVE_INFINITY;
      const peer = peers.get(member);
      if (peer?.grantedUnder !== ballot || peer.grantSentAtMs < this.#voidBeforeMs) return Number.NEGATIVE_INFINITY;
      return rules.leaseEnd(peer.grantSentAtMs, lease, peer.grantedMs);
    });
    return out.nowMs < untilMs;
  }

  /** Gives up the lease of this ballot permanently. Call before any prepare that announces the release can be sent. */
  release(ballot: Ballot): void {
    this.#releasedBallot = Math.max(this.#releasedBallot, ballot);
  }

  #isPaused(): boolean {
    return this.#parts.out.nowMs - this.#tickedAtMs > PAUSE_HEARTBEATS * this.#parts.heartbeatMs;
  }
}
