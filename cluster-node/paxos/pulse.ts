/**
 * The core's sense of time: when the next round of heartbeats is due, and how long this node itself has stood still.
 * Heartbeats are most of an idle node's work, so it leaves out every second round until anything happens.
 */
import type { Delays } from './delays.ts';
import type { CoreOptions } from './interface.ts';
import type { Peers } from './peers.ts';
import type { ReplicaLog } from './replica-log.ts';

/** Timers may fire a little early, and the round must not wait for the next one. */
const EARLY_SHARE = 0.1;
/** A node is idle after this many rounds without a write, each answered in time by every member. */
const IDLE_AFTER_ROUNDS = 60;
const LEAST_ROUNDS_PER_TIMEOUT = 3;

interface Parts {
  readonly options: CoreOptions;
  readonly delays: Delays;
  readonly peers: Peers;
  readonly log: ReplicaLog;
}

export class Pulse {
  #round = { atMs: Number.NEGATIVE_INFINITY, acceptedUpTo: 0 };
  #quietRounds = 0;
  /** A tick comes by then, unless this node stands still. */
  #tickDueAtMs = Number.POSITIVE_INFINITY;
  #stalledMs = 0;
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  get roundDueAtMs(): number {
    return this.#round.atMs + this.#parts.peers.roundMs;
  }

  /** Call this for every input. Returns how long this node has stood still since the last call. */
  takeStallMs(nowMs: number): number {
    const ms = Math.max(0, nowMs - this.#tickDueAtMs - this.#stalledMs);
    this.#stalledMs += ms;
    return ms;
  }

  /** Returns whether a round begins. */
  onTick(nowMs: number, hasLeader: boolean): boolean {
    const { options, delays, peers, log } = this.#parts;
    const { heartbeatMs, electionTimeoutMs } = options;
    delays.note(this.#stalledMs, nowMs, peers.sequence);
    const isRound = nowMs >= this.roundDueAtMs - EARLY_SHARE * heartbeatMs;
    if (isRound) {
      this.#quietRounds = this.#wasQuiet() ? this.#quietRounds + 1 : 0;
      this.#round = { atMs: nowMs, acceptedUpTo: log.acceptedUpTo };
      delays.onRound(nowMs);
    }
    if (!hasLeader || this.#stalledMs > heartbeatMs) this.#quietRounds = 0;
    const idleMs = 2 * heartbeatMs * LEAST_ROUNDS_PER_TIMEOUT <= electionTimeoutMs ? 2 * heartbeatMs : heartbeatMs;
    peers.roundMs = this.#quietRounds >= IDLE_AFTER_ROUNDS ? idleMs : heartbeatMs;
    this.#stalledMs = 0;
    this.#tickDueAtMs = nowMs + peers.roundMs;
    return isRound;
  }

  /** A peer whose connection broke waits only for one or two heartbeats at the full rate. */
  wake(): void {
    this.#quietRounds = 0;
    this.#parts.peers.roundMs = this.#parts.options.heartbeatMs;
  }

  #wasQuiet(): boolean {
    const { peers, log } = this.#parts;
    const { atMs, acceptedUpTo } = this.#round;
    if (log.acceptedUpTo !== acceptedUpTo || log.decidedUpTo !== acceptedUpTo) return false;
    return peers.all.every((peer) => peer.decidedUpTo === acceptedUpTo && (peer.repliedAtMs ?? -1) >= atMs);
  }
}
