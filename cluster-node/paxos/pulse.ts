/**
 * The core's timing: when the next heartbeat round is due, and how long this node itself has been stalled. Heartbeats
 * are most of an idle node's work, so an idle node skips every second round. An idle follower begins its round when the
 * leader's heartbeat arrives, so one wake-up sends both the reply and the follower's own heartbeats. A node with only
 * occasional writes counts as idle.
 */
import type { MemberSlot } from '../shared/contract/cluster/ballot.ts';
import type { AdaptiveElectionTimeout } from './delays.ts';
import type { PaxosCoreOptions } from './interface.ts';
import type { PeerTracker } from './peers.ts';
import type { ReplicaLog } from './replica-log.ts';

/** Timers may fire a little early, and the round must not wait for the next timer. */
const EARLY_SHARE = 0.1;
/** An idle follower lengthens its rounds by this fraction, so that they drift into step with the leader's rounds. */
const FOLLOWER_WAIT_SHARE = 0.05;
/** A node is idle after this many rounds with few writes, each answered in time by every member. */
const IDLE_AFTER_ROUNDS = 60;
const MAX_IDLE_WRITES_PER_SECOND = 100;
/** A stall of more than this share of the election timeout restores the full rate. */
const MAX_STALL_SHARE = 1 / 4;
const MIN_ROUNDS_PER_TIMEOUT = 3;

interface Deps {
  readonly options: PaxosCoreOptions;
  readonly delays: AdaptiveElectionTimeout;
  readonly peers: PeerTracker;
  readonly log: ReplicaLog;
}

export class HeartbeatClock {
  #round = { atMs: Number.NEGATIVE_INFINITY, acceptedUpTo: 0 };
  /** What was accepted when the round before that began. */
  #acceptedEarlier = 0;
  #quietRounds = 0;
  /** Writes were overdue when the round began. Resending and catching up happen in rounds, so none is skipped. */
  #isOverdue = false;
  /** The next tick arrives by this time, unless this node is stalled. */
  #tickDueAtMs = Number.POSITIVE_INFINITY;
  #stalledMs = 0;
  #isIdleFollower = false;
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  get roundDueAtMs(): number {
    return this.#round.atMs + this.#intervalMs;
  }

  /** Whether the leader's heartbeat, arriving now, should begin this node's round. */
  joinsLeaderAt(nowMs: number): boolean {
    return this.#isIdleFollower && this.#mayBeginRound(nowMs);
  }

  /** Call this for every input. Returns how long this node has been stalled since the last call. */
  takeStallMs(nowMs: number): number {
    const ms = Math.max(0, nowMs - this.#tickDueAtMs - this.#stalledMs);
    this.#stalledMs += ms;
    return ms;
  }

  /** Returns whether a round begins. `leader` is 0 if there is none. */
  onTick(nowMs: number, leader: MemberSlot): boolean {
    const { options, delays, peers, log } = this.#deps;
    const { heartbeatMs, electionTimeoutMs } = options;
    delays.note(this.#stalledMs, nowMs, peers.sequence);
    const isRound = this.#mayBeginRound(nowMs);
    if (isRound) {
      this.#quietRounds = this.#wasQuiet() ? this.#quietRounds + 1 : 0;
      this.#isOverdue = this.#hasOverdueWrites();
      this.#acceptedEarlier = this.#round.acceptedUpTo;
      this.#round = { atMs: nowMs, acceptedUpTo: log.acceptedUpTo };
      delays.onRound(nowMs);
    }
    if (leader === 0 || this.#stalledMs > MAX_STALL_SHARE * delays.timeoutMs) this.#quietRounds = 0;
    const idleMs = 2 * heartbeatMs * MIN_ROUNDS_PER_TIMEOUT <= electionTimeoutMs ? 2 * heartbeatMs : heartbeatMs;
    peers.roundMs = this.#quietRounds >= IDLE_AFTER_ROUNDS && !this.#isOverdue ? idleMs : heartbeatMs;
    this.#stalledMs = 0;
    this.#isIdleFollower = peers.roundMs > heartbeatMs && leader !== options.self;
    this.#tickDueAtMs = nowMs + this.#intervalMs;
    return isRound;
  }

  /** Restores the full heartbeat rate, because a peer whose connection broke waits only one or two full-rate intervals. */
  wake(): void {
    this.#isIdleFollower = false;
    this.#quietRounds = 0;
    this.#deps.peers.roundMs = this.#deps.options.heartbeatMs;
  }

  get #intervalMs(): number {
    return this.#deps.peers.roundMs * (this.#isIdleFollower ? 1 + FOLLOWER_WAIT_SHARE : 1);
  }

  #mayBeginRound(nowMs: number): boolean {
    const { options, peers } = this.#deps;
    const earlyMs = EARLY_SHARE * (this.#isIdleFollower ? peers.roundMs : options.heartbeatMs);
    return nowMs >= this.#round.atMs + peers.roundMs - earlyMs;
  }

  #wasQuiet(): boolean {
    const { options, delays, peers, log } = this.#deps;
    const { atMs, acceptedUpTo } = this.#round;
    if ((log.acceptedUpTo - acceptedUpTo) * 1000 > MAX_IDLE_WRITES_PER_SECOND * peers.roundMs) return false;
    // On starved hosts, more heartbeats would make the answers later still. The longer timeout allows for them.
    const sinceMs = atMs - (delays.timeoutMs - options.electionTimeoutMs);
    return peers.all.every(({ repliedAtMs }) => (repliedAtMs ?? Number.NEGATIVE_INFINITY) >= sinceMs);
  }

  /** What the peers have reported is a round old. */
  #hasOverdueWrites(): boolean {
    const { peers, log } = this.#deps;
    if (log.decidedUpTo < this.#round.acceptedUpTo) return true;
    return peers.all.some(({ decidedUpTo }) => decidedUpTo < this.#acceptedEarlier || decidedUpTo > log.acceptedUpTo);
  }
}
