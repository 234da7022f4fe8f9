/** Figures of a probe's calls. */
import type { DrillMetrics } from '../../../contract/drills/drills.ts';
import type { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import { ERROR_RATE_WINDOW_CALLS, type DrillVitals } from '../file/aborts.ts';

const ERROR_KINDS = 10;
const MAX_ERROR_TEXTS = 100;
const MAX_GAPS = 20;

interface Second {
  writes: number;
  errors: number;
  slowestMs: number | null;
}

/** A time without a write. `atMs` is its beginning. */
interface Gap {
  readonly atMs: number;
  readonly ms: number;
}

export class ProbeCallStats {
  readonly startedAtMs: number;
  readonly #clock: () => number;
  readonly #dueEveryMs: number;
  readonly #seconds: Second[] = [];
  /** Calls by their latency, rounded. A load makes millions. */
  readonly #latencies = new Map<number, number>();
  readonly #errors = new Map<string, number>();
  /** For each of the last calls, whether it failed. */
  readonly #recent: boolean[] = [];
  #answers = 0;
  #quickestMs = Number.POSITIVE_INFINITY;
  #writes = 0;
  #lastWriteCalledMs = Number.NEGATIVE_INFINITY;
  #lastWriteMs: number;
  /** The longest first. */
  #gaps: readonly Gap[] = [];

  /**
   * `clock`: monotonic milliseconds. `dueEveryMs`: the interval between a client's calls, if clients wait for their
   * answers. Such clients make few calls during a stall, so each call that they missed is counted with the outcome of
   * the call that blocked them.
   */
  constructor(clock = () => performance.now(), dueEveryMs = Number.POSITIVE_INFINITY) {
    this.#dueEveryMs = dueEveryMs;
    this.#clock = clock;
    this.startedAtMs = clock();
    this.#lastWriteMs = this.startedAtMs;
  }

  get elapsedMs(): number {
    return this.#clock() - this.startedAtMs;
  }

  get vitals(): Omit<DrillVitals, 'leaderChanges' | 'nodesDown'> {
    const { elapsedMs, longestGapMs } = this;
    return { elapsedMs, longestGapMs, recentErrors: this.#recent.filter(Boolean).length };
  }

  /** True if a write was sent after this time and was acknowledged. */
  hasWrittenSince(elapsedMs: number): boolean {
    return this.#lastWriteCalledMs >= this.startedAtMs + elapsedMs;
  }

  /** Time since the last write. */
  get gapMs(): number {
    return Math.max(0, this.#clock() - this.#lastWriteMs);
  }

  /** The longest time without a write so far, the present one included. */
  get longestGapMs(): number {
    return Math.max(this.#gaps[0]?.ms ?? 0, this.gapMs);
  }

  answered({ calledAt, returnedAt, isWrite }: { calledAt: number; returnedAt: number; isWrite: boolean }): void {
    const latencyMs = returnedAt - calledAt;
    this.#quickestMs = Math.min(this.#quickestMs, latencyMs);
    for (const waitedMs of this.#waitsWithin(latencyMs)) {
      // Count no missed call as faster than the fastest real call, or a cluster that is always slow would seem to give some
      // quick answers.
      this.#took(Math.max(waitedMs, this.#quickestMs));
      this.#answers += 1;
      this.#remember(false);
    }
    this.#noteSlowest(returnedAt, latencyMs);
    if (isWrite) this.wrote(calledAt, returnedAt);
  }

  /** An acknowledged write, which by itself does not count for errors and latency. */
  wrote(calledAt: number, returnedAt: number): void {
    this.#lastWriteCalledMs = Math.max(this.#lastWriteCalledMs, calledAt);
    this.#second(returnedAt).writes += 1;
    this.#writes += 1;
    // The clients connect before the first write. That time does not count against the cluster.
    if (this.#writes > 1) this.#gaps = this.#gapsUpTo(returnedAt);
    this.#lastWriteMs = returnedAt;
  }

  failed({ kind, message }: Pick<EtcdCallError, 'kind' | 'message'>, calledAt: number): void {
    const nowMs = this.#clock();
    if (kind === 'timeout') this.#noteSlowest(nowMs, nowMs - calledAt);
    for (const waitedMs of this.#waitsWithin(nowMs - calledAt)) {
      // If abandoned calls were left out, the latency would look better the slower the cluster gets.
      if (kind === 'timeout') this.#took(waitedMs);
      this.#second(nowMs).errors += 1;
      this.#remember(true);
      const text = `${kind === 'notSent' ? 'not sent' : kind}: ${message}`;
      const counted = this.#errors.has(text) || this.#errors.size < MAX_ERROR_TEXTS ? text : 'others';
      this.#errors.set(counted, (this.#errors.get(counted) ?? 0) + 1);
    }
  }

  /** Marks the end of the load. Time after this does not count as a write gap. */
  end(): void {
    this.#gaps = this.#gapsUpTo(this.#clock());
    this.#lastWriteMs = Number.POSITIVE_INFINITY;
  }

  /** The figures so far. Those that need the final check are unknown. */
  figures(): Omit<DrillMetrics, 'leaderChanges'> {
    if (this.gapMs > 0) this.#second(this.#clock());
    const errors = [...this.#errors.values()].reduce((sum, count) => sum + count, 0);
    let calls = 0;
    const ranks = [...this.#latencies].sort(([a], [b]) => a - b).map(([ms, count]) => ({ ms, upTo: (calls += count) }));
    const at = (share: number) => ranks.find(({ upTo }) => upTo > calls * share)?.ms ?? null;
    return {
      operations: this.#answers + errors,
      writes: this.#writes,
      errors,
      errorKinds: [...this.#errors]
        .sort(([, a], [, b]) => b - a)
        .slice(0, ERROR_KINDS)
        .map(([text, count]) => ({ text, count })),
      writeGapMs: Math.round(this.longestGapMs),
      writeGaps: this.#gapsUpTo(this.#clock()).map(({ atMs, ms }) => {
        const fromMs = Math.round(atMs - this.startedAtMs);
        return { fromMs, toMs: fromMs + Math.round(ms) };
      }),
      p50Ms: at(0.5),
      p99Ms: at(0.99),
      lostWrites: null,
      lateWrites: null,
      linearizable: null,
      staleLockWrites: null,
      counterexample: [],
      seconds: this.#seconds.map((one, second) => ({ second, ...one, slowestMs: rounded(one.slowestMs) })),
    };
  }

  /** The longest gaps, if the time since the last write ends at `endMs`. */
  #gapsUpTo(endMs: number): readonly Gap[] {
    const ms = endMs - this.#lastWriteMs;
    if (ms <= (this.#gaps[MAX_GAPS - 1]?.ms ?? 0)) return this.#gaps;
    return [...this.#gaps, { atMs: this.#lastWriteMs, ms }].sort((a, b) => b.ms - a.ms).slice(0, MAX_GAPS);
  }

  /** The latency of a call, and of each call that became due while it was waiting. */
  #waitsWithin(tookMs: number): number[] {
    const waits = [tookMs];
    for (let ms = tookMs - this.#dueEveryMs; ms > 0; ms -= this.#dueEveryMs) waits.push(ms);
    return waits;
  }

  #took(ms: number): void {
    const key = rounded(ms) ?? 0;
    this.#latencies.set(key, (this.#latencies.get(key) ?? 0) + 1);
  }

  /** Every call that counts for the percentiles counts here too, so that none of them exceeds the slowest call. */
  #noteSlowest(endedAtMs: number, tookMs: number): void {
    const second = this.#second(endedAtMs);
    second.slowestMs = Math.max(second.slowestMs ?? 0, tookMs);
  }

  #remember(hasFailed: boolean): void {
    if (this.#recent.push(hasFailed) > ERROR_RATE_WINDOW_CALLS) this.#recent.shift();
  }

  #second(atMs: number): Second {
    const index = Math.max(0, Math.floor((atMs - this.startedAtMs) / 1000));
    while (this.#seconds.length <= index) this.#seconds.push({ writes: 0, errors: 0, slowestMs: null });
    return this.#seconds[index] as Second;
  }
}

function rounded(ms: number | null | undefined): number | null {
  return ms === null || ms === undefined ? null : Math.round(ms * 10) / 10;
}
