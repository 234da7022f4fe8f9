/**
 * Measures the smoothed delays of this node's disk and event loop, so that a slow leader can hand over and the other
 * nodes know in advance. The event loop's lag is how late the core's ticks come, because that is what delays
 * heartbeats.
 */
import type { NodeHealth } from '../../shared/contract/cluster/peer.ts';

/** Weights of a new measurement: the disk's figure averages about ten writes, the event loop's about a hundred ticks (a second). */
const SYNC_WEIGHT = 0.1;
const LAG_WEIGHT = 0.01;
/**
 * Decay of the disk's delay per tick without a write. The delay falls to 1% within the twenty heartbeats after which a
 * slow leader hands over.
 */
const REST_WEIGHT = 0.05;
/**
 * Limits how much a single write can raise the average over writes: it counts as at most this many times the average,
 * plus this many ms. One delayed write says nothing about the next, and without further writes nothing would correct
 * the average. About seven slow writes in a row make a slow disk.
 */
const SURPRISE_RATIO = 4;
const SURPRISE_MS = 5;
/** Longest interval between reports to the core; a report comes sooner when a figure has doubled or halved. */
const REPORT_MS = 1000;

export class HealthMonitor {
  readonly #tickMs: number;
  readonly #report: (health: NodeHealth) => void;
  /** Average over writes. Finds a disk that is slow while few clients write. */
  #syncMs = 0;
  /** Average over time. Finds a disk that stalls now and then while many clients write. */
  #feltMs = 0;
  #loopLagMs = 0;
  #isDiskFull = false;
  #lastTickMs: number | null = null;
  #reported: NodeHealth | null = null;
  #reportedAtMs = 0;

  /** `tickMs` is the shortest interval between ticks. A longer interval counts as several ticks. */
  constructor(tickMs: number, report: (health: NodeHealth) => void) {
    this.#tickMs = tickMs;
    this.#report = report;
  }

  /** `pendingMs` is how long the current write has taken so far, 0 when there is none. Without it a hanging disk would go unnoticed. */
  onTick(nowMs: number, pendingMs: number, plannedMs = this.#tickMs): void {
    const ticks = plannedMs / this.#tickMs;
    if (this.#lastTickMs !== null) {
      const lateMs = Math.max(0, nowMs - this.#lastTickMs - plannedMs);
      this.#loopLagMs = this.#loopLagMs * (1 - LAG_WEIGHT) ** ticks + lateMs * LAG_WEIGHT;
    }
    this.#lastTickMs = nowMs;
    if (pendingMs > this.#feltMs) this.#feltMs += (pendingMs - this.#feltMs) * SYNC_WEIGHT;
    else if (pendingMs === 0) this.#feltMs *= (1 - REST_WEIGHT) ** ticks;
    if (nowMs - this.#reportedAtMs >= REPORT_MS || this.#hasChanged()) this.#tell(nowMs);
  }

  onSync(tookMs: number): void {
    const countedMs = Math.min(tookMs, this.#syncMs * SURPRISE_RATIO + SURPRISE_MS);
    this.#syncMs += (countedMs - this.#syncMs) * SYNC_WEIGHT;
    this.#feltMs += (tookMs - this.#feltMs) * SYNC_WEIGHT;
  }

  onDiskFull(isFull: boolean, nowMs: number): void {
    this.#isDiskFull = isFull;
    this.#tell(nowMs);
  }

  get #diskMs(): number {
    return Math.max(this.#syncMs, this.#feltMs);
  }

  #hasChanged(): boolean {
    const known = this.#reported;
    return known === null || differs(known.syncMs, this.#diskMs) || differs(known.loopLagMs, this.#loopLagMs);
  }

  #tell(nowMs: number): void {
    this.#reportedAtMs = nowMs;
    this.#reported = { syncMs: this.#diskMs, loopLagMs: this.#loopLagMs, isDiskFull: this.#isDiskFull };
    this.#report(this.#reported);
  }
}

/** Whether the figures differ by a factor of two and by more than 5 ms. */
function differs(known: number, now: number): boolean {
  return Math.abs(known - now) > 5 && (now > known * 2 || known > now * 2);
}
