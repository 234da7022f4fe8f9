/** The core's sense of time: when the next round of heartbeats is due, and how long this node itself has stood still. */
import type { Delays } from './delays.ts';

/** Timers may fire a little early, and the round must not wait for the next one. */
const EARLY_SHARE = 0.1;

export class Pulse {
  roundDueAtMs = Number.NEGATIVE_INFINITY;
  /** A tick comes by then, unless this node stands still. */
  #tickDueAtMs = Number.POSITIVE_INFINITY;
  #stalledMs = 0;
  readonly #heartbeatMs: number;
  readonly #delays: Delays;

  constructor(heartbeatMs: number, delays: Delays) {
    this.#heartbeatMs = heartbeatMs;
    this.#delays = delays;
  }

  /** Call this for every input. Returns how long this node has stood still since the last call. */
  takeStallMs(nowMs: number): number {
    const ms = Math.max(0, nowMs - this.#tickDueAtMs - this.#stalledMs);
    this.#stalledMs += ms;
    return ms;
  }

  /** Returns whether a round begins. */
  onTick(nowMs: number): boolean {
    this.#delays.note(this.#stalledMs, nowMs);
    this.#stalledMs = 0;
    this.#tickDueAtMs = nowMs + this.#heartbeatMs;
    if (nowMs < this.roundDueAtMs - EARLY_SHARE * this.#heartbeatMs) return false;
    this.roundDueAtMs = nowMs + this.#heartbeatMs;
    this.#delays.onRound(nowMs);
    return true;
  }
}
