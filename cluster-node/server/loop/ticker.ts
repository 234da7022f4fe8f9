/** Drives the core and the periodic work: five times per heartbeat while there is work, otherwise when the core is due. */
import { TICKS_PER_HEARTBEAT } from '../../paxos/interface.ts';

/**
 * Maximum time between ticks, which deadlines, leases and samples need whatever the heartbeat interval. It is long
 * enough for an idle follower's default round.
 */
const MAX_REST_MS = 110;
/** Lag is measured only at ticks. After a late tick, this many probes follow quickly to measure CPU starvation. */
const PROBES_AFTER_LATE = 10;

export interface CoreTickerDeps {
  readonly heartbeatMs: number;
  /** Monotonic. */
  readonly nowMs: () => number;
  /** `plannedMs` is the intended time since the last tick. Returns whether work is left for the next tick. */
  readonly onTick: (nowMs: number, plannedMs: number) => boolean;
  /** Called instead of `onTick` if nothing is due. It only measures the lag, because a starved node has no time to waste. */
  readonly onProbe?: (nowMs: number, plannedMs: number) => void;
}

export class CoreTicker {
  readonly shortestMs: number;
  readonly #deps: CoreTickerDeps;
  #timer: NodeJS.Timeout | undefined;
  #isRunning = false;
  #tickedAtMs = 0;
  /** Infinity: no tick is planned. */
  #plannedMs = Number.POSITIVE_INFINITY;
  #probes = 0;
  /** The next `onTick` is due by this time, whatever the core needs. */
  #restsUntilMs = 0;
  /** The same, or earlier for the core. */
  #dueAtMs = 0;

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
    this.#dueAtMs = Math.min(atMs, this.#restsUntilMs);
    const restMs = this.#probes > 0 ? 0 : this.#dueAtMs - this.#tickedAtMs;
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
    this.#dueAtMs = Number.NEGATIVE_INFINITY;
    this.#tick();
  }

  readonly #tick = (): void => {
    const nowMs = this.#deps.nowMs();
    const plannedMs = this.#plannedMs;
    const isLate = nowMs - this.#tickedAtMs - plannedMs > this.shortestMs;
    this.#tickedAtMs = nowMs;
    this.#plannedMs = Number.POSITIVE_INFINITY;
    this.#probes = isLate ? PROBES_AFTER_LATE : Math.max(0, this.#probes - 1);
    if (nowMs + this.shortestMs / 2 < this.#dueAtMs) {
      this.#deps.onProbe?.(nowMs, plannedMs);
      return this.wakeBy(this.#dueAtMs);
    }
    const hasWork = this.#deps.onTick(nowMs, plannedMs);
    this.#restsUntilMs = nowMs + (hasWork ? 0 : MAX_REST_MS);
  };
}
