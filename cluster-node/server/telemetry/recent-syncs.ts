/** Tells whether the node's own disk is slow, for alerts that are sent with no console open. */
import { SLOW_SYNC_MS } from '../../shared/contract/common/conditions.ts';

/** The disk counts as slow only after at least two consecutive slow syncs that together take this long. */
const SLOW_FOR_MS = 3000;
/** After this long without a sync, the speed of the disk is unknown. */
const IDLE_MS = 15_000;
/** An older pause does not explain the current syncs. */
const MAX_PAUSE_AGE_MS = 15_000;

export class SlowDiskDetector {
  #count = 0;
  #totalMs = 0;
  #lastAtMs = 0;
  #pauseMs = 0;
  #pausedAtMs = 0;

  record(tookMs: number): void {
    const isSlow = tookMs >= SLOW_SYNC_MS;
    this.#count = isSlow ? this.#count + 1 : 0;
    this.#totalMs = isSlow ? this.#totalMs + tookMs : 0;
    if (isSlow) this.#lastAtMs = performance.now();
    else this.#pauseMs = 0;
  }

  /** A much shorter pause does not replace a recent pause, because a starved node also has ticks that are on time. */
  recordPause(pauseMs: number, nowMs: number): void {
    const isOld = nowMs - this.#pausedAtMs > MAX_PAUSE_AGE_MS;
    if (this.#count === 0 || (pauseMs < this.#pauseMs / 2 && !isOld)) return;
    this.#pauseMs = pauseMs;
    this.#pausedAtMs = nowMs;
  }

  /** The latest long pause of the event loop while the syncs were slow. */
  get pauseMs(): number | undefined {
    return this.slowMs === undefined ? undefined : this.#pauseMs;
  }

  /** The mean of the slow syncs. undefined: the disk is not known to be slow. */
  get slowMs(): number | undefined {
    const isSlow = this.#count > 1 && this.#totalMs >= SLOW_FOR_MS && performance.now() - this.#lastAtMs < IDLE_MS;
    return isSlow ? this.#totalMs / this.#count : undefined;
  }
}
