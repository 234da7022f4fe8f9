/** Drives the core and the periodic work: five times per heartbeat while there is work, otherwise when the core is due. */
import { TICKS_PER_HEARTBEAT } from '../../paxos/interface.ts';

/**
 * Maximum time between ticks, which deadlines, leases and samples need whatever the heartbeat interval. It is long
 * enough for an idle follower's default round.
 */
const MAX_REST_MS = 110;
/** Lag is measured only at ticks. After a late tick, this many ticks follow quickly to measure CPU starvation. */
const TICKS_AFTER_LATE = 10;

export interface CoreTickerDeps {
  readonly heartbeatMs: number;
  /** Monotonic. */
  readonly nowMs: () => number;
  /** `plannedMs` is the intended time since the last tick. Returns whether work is left for the next tick. */
  readonly onTick: (nowMs: number, plannedMs: number) => boolean;
}

export class CoreTicker {
  readonly shortestMs: number;
  readonly #deps: CoreTickerDeps;
  #timer: NodeJS.Timeout | undefined;
  #isRunning = false;
  #tickedAtMs = 0;
  /** Infinity: no tick is planned. */
  #plannedMs = Number.POSITIVE_INFINITY;
  #quickTicks = 0;

  constructor(deps: CoreTickerDeps) {
    this.#deps = deps;
    this.shortestMs = Math.max(1, deps.heartbeatMs / TICKS_PER_HEARTBEAT);
  }

  start(): void {
    this.#isRunning = true;
    this.#tickedAtMs = this.#deps.nowMs();
    this.wakeBy(0);
  }

  stop(): void {
    this.#isRunning = false;
    clearTimeout(this.#timer);
  }

  /** Plans the next tick, or brings it forward. Call this whenever the core has taken inputs. */
  wakeBy(atMs: number): void {
    const restMs = this.#quickTicks > 0 ? 0 : Math.min(MAX_REST_MS, atMs - this.#tickedAtMs);
    const wantedMs = Math.max(this.shortestMs, restMs);
    if (wantedMs >= this.#plannedMs || !this.#isRunning) return;
    const passedMs = this.#deps.nowMs() - this.#tickedAtMs;
    if (passedMs + 1 >= this.#plannedMs) return;
    // Plan at least the time that has already passed, so that a tick that is brought forward is not measured as late.
    this.#plannedMs = Number.isFinite(this.#plannedMs) ? Math.max(wantedMs, passedMs) : wantedMs;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(this.#tick, Math.max(1, Math.round(this.#plannedMs - passedMs)));
  }

  /** Runs the planned tick now, in a wake-up that has another cause. */
  tickNow(): void {
    if (!this.#isRunning || !Number.isFinite(this.#plannedMs)) return;
    clearTimeout(this.#timer);
    this.#plannedMs = Math.min(this.#plannedMs, this.#deps.nowMs() - this.#tickedAtMs);
    this.#tick();
  }

  readonly #tick = (): void => {
    const nowMs = this.#deps.nowMs();
    const plannedMs = this.#plannedMs;
    const isLate = nowMs - this.#tickedAtMs - plannedMs > this.shortestMs;
    this.#tickedAtMs = nowMs;
    this.#plannedMs = Number.POSITIVE_INFINITY;
    const hasWork = this.#deps.onTick(nowMs, plannedMs);
    this.#quickTicks = isLate ? TICKS_AFTER_LATE : Math.max(this.#quickTicks - 1, Number(hasWork));
  };
}
