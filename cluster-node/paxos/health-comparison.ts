/**
 * Compares the health of this node's disk and event loop with that of the other voters. A leader's disk and event loop
 * delay every request, so a leader that is much slower than another voter for a while hands over, and a slow node
 * waits longer before it stands for election. This affects speed only, never safety.
 */
import type { MemberSlot } from '../shared/contract/cluster/ballot.ts';
import type { NodeHealth } from '../shared/contract/cluster/peer.ts';
import type { PaxosCoreOptions } from './interface.ts';
import type { PaxosCoreMembership } from './membership.ts';
import type { EffectOutbox } from './outbox.ts';
import type { PeerState, PeerTracker } from './peers.ts';

/** A latency counts as much worse when it is this many times as high as the other node's. */
const WORSE_RATIO = 5;
/** Sync latency must also be higher by this many milliseconds, because nobody notices smaller delays. */
const WORSE_SYNC_MS = 20;
/**
 * The minimum difference in event loop lag. A smaller difference can come from leading itself, and would move to the
 * new leader.
 */
const WORSE_LAG_MS = 150;
/** A leader hands over after this many heartbeats in a row with a much worse figure. */
const WORSE_HEARTBEATS = 20;
/** Election timeouts between this node's hand-overs, or two alternately slow nodes would keep swapping leadership. */
const QUIET_TIMEOUTS = 40;
/**
 * The pause between hand-overs when the disk is full. Such a node cannot lead, so it asks the same target again sooner,
 * and a different target at once.
 */
const QUIET_TIMEOUTS_DISK_FULL = 4;

export const UNMEASURED_HEALTH: NodeHealth = { syncMs: 0, loopLagMs: 0, isDiskFull: false };

export interface HandoverDecision {
  readonly target: MemberSlot;
  readonly reason: 'slowDisk' | 'slowLoop' | 'diskFull';
}

interface Deps {
  readonly out: EffectOutbox;
  readonly peers: PeerTracker;
  readonly membership: PaxosCoreMembership;
  readonly options: PaxosCoreOptions;
}

export class VoterHealthComparison {
  /** This node's own health measurements. */
  own: NodeHealth = UNMEASURED_HEALTH;
  #worseRounds = 0;
  #last = { target: 0, atMs: Number.NEGATIVE_INFINITY };
  #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Whether a connected voter is so much faster that it should lead instead of this node. */
  isImpaired(): boolean {
    return this.own.isDiskFull || this.#better() !== null;
  }

  /** How long a sync takes on the slowest disk that an election needs; 0 without a quorum. */
  quorumSyncMs(): number {
    const { out, peers, membership } = this.#deps;
    const syncMsOf = (member: MemberSlot) => {
      const { syncMs, isDiskFull } = peers.get(member)?.health ?? this.own;
      return peers.isPresent(member, out.nowMs) && !isDiskFull ? syncMs : Number.POSITIVE_INFINITY;
    };
    const times = membership.quorums.members.map(syncMsOf).filter(Number.isFinite);
    times.sort((left, right) => left - right);
    return times.find((ms) => membership.quorums.phase1((member) => syncMsOf(member) <= ms)) ?? 0;
  }

  /** Call this once in each heartbeat interval while this node leads. Returns the voter to hand over to now; null: keep leading. */
  onLeaderRound(): HandoverDecision | null {
    const { out, options } = this.#deps;
    const better = this.#better();
    this.#worseRounds = better === null ? 0 : this.#worseRounds + 1;
    if (better === null) return null;
    const isFull = better.reason === 'diskFull';
    if (!isFull && this.#worseRounds < WORSE_HEARTBEATS) return null;
    const quietMs = (isFull ? QUIET_TIMEOUTS_DISK_FULL : QUIET_TIMEOUTS) * options.electionTimeoutMs;
    const isUrgent = isFull && better.target !== this.#last.target;
    if (out.nowMs - this.#last.atMs < quietMs && !isUrgent) return null;
    this.#worseRounds = 0;
    this.#last = { target: better.target, atMs: out.nowMs };
    return better;
  }

  /** The fastest connected voter that is much better than this node in one figure and not much worse in the other. */
  #better(): HandoverDecision | null {
    const { out, peers, membership } = this.#deps;
    let best: { readonly peer: PeerState; readonly reason: HandoverDecision['reason'] } | null = null;
    for (const peer of peers.all) {
      if (peer.health.isDiskFull || membership.roleOf(peer.member) !== 'voter') continue;
      const reason = leaderHandoverReason(this.own, peer.health);
      if (reason === null || !peers.isConnected(peer, out.nowMs)) continue;
      if (best === null || slowness(peer.health) < slowness(best.peer.health)) best = { peer, reason };
    }
    return best === null ? null : { target: best.peer.member, reason: best.reason };
  }
}

/** Why a leader with the health `own` would hand over to one with `other`. null: it would not. */
export function leaderHandoverReason(own: NodeHealth, other: NodeHealth): HandoverDecision['reason'] | null {
  if (own.isDiskFull) return 'diskFull';
  if (hasWorseDisk(own, other) && !hasWorseLoop(other, own)) return 'slowDisk';
  if (hasWorseLoop(own, other) && !hasWorseDisk(other, own)) return 'slowLoop';
  return null;
}

function hasWorseDisk(mine: NodeHealth, other: NodeHealth): boolean {
  return isMuchWorse(mine.syncMs, other.syncMs, WORSE_SYNC_MS);
}

function hasWorseLoop(mine: NodeHealth, other: NodeHealth): boolean {
  return isMuchWorse(mine.loopLagMs, other.loopLagMs, WORSE_LAG_MS);
}

/** A figure of 0 means that nothing was measured yet, so it is not compared. */
function isMuchWorse(mine: number, other: number, byMs: number): boolean {
  return other > 0 && mine > WORSE_RATIO * other && mine > other + byMs;
}

function slowness(health: NodeHealth): number {
  return health.syncMs + health.loopLagMs;
}
