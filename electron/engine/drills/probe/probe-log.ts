/** Figures of a probe's calls. */
import type { ProbeFigures } from '../../../contract/drills.ts';
import type { EtcdCallError } from '../../etcd/call-error.ts';

const ERROR_KINDS = 10;
const MAX_ERROR_TEXTS = 100;

interface Second {
  writes: number;
  errors: number;
  slowestMs: number | null;
}

export class ProbeLog {
  readonly startedAtMs: number;
  readonly #clock: () => number;
  readonly #seconds: Second[] = [];
  readonly #latenciesMs: number[] = [];
  readonly #errors = new Map<string, number>();
  #writes = 0;
  #lastWriteMs: number;
  #longestGapMs = 0;

  /** `clock`: monotonic milliseconds. */
  constructor(clock = () => performance.now()) {
    this.#clock = clock;
    this.startedAtMs = clock();
    this.#lastWriteMs = this.startedAtMs;
  }

  get writes(): number {
    return this.#writes;
  }

  /** How long nothing was written, now. */
  get gapMs(): number {
    return this.#clock() - this.#lastWriteMs;
  }

  /** The longest time without a write so far, the present one included. */
  get longestGapMs(): number {
    return Math.max(this.#longestGapMs, this.gapMs);
  }

  answered({ calledAt, returnedAt, isWrite }: { calledAt: number; returnedAt: number; isWrite: boolean }): void {
    const latencyMs = returnedAt - calledAt;
    this.#latenciesMs.push(latencyMs);
    const second = this.#second(returnedAt);
    second.slowestMs = Math.max(second.slowestMs ?? 0, latencyMs);
    if (!isWrite) return;
    second.writes += 1;
    this.#writes += 1;
    this.#longestGapMs = Math.max(this.#longestGapMs, returnedAt - this.#lastWriteMs);
    this.#lastWriteMs = returnedAt;
  }

  failed({ kind, message }: Pick<EtcdCallError, 'kind' | 'message'>): void {
    this.#second(this.#clock()).errors += 1;
    const text = `${kind}: ${message}`;
    const counted = this.#errors.has(text) || this.#errors.size < MAX_ERROR_TEXTS ? text : 'others';
    this.#errors.set(counted, (this.#errors.get(counted) ?? 0) + 1);
  }

  /** The load is over: what comes now is no gap. */
  end(): void {
    this.#longestGapMs = this.longestGapMs;
    this.#lastWriteMs = Number.POSITIVE_INFINITY;
  }

  figures(): Omit<ProbeFigures, 'lostWrites' | 'linearizable' | 'counterexample'> {
    const errors = [...this.#errors.values()].reduce((sum, count) => sum + count, 0);
    const sorted = this.#latenciesMs.toSorted((a, b) => a - b);
    const at = (share: number) => (sorted.length === 0 ? null : rounded(sorted[Math.floor(sorted.length * share)]));
    return {
      operations: this.#latenciesMs.length + errors,
      writes: this.#writes,
      errors,
      errorKinds: [...this.#errors]
        .sort(([, a], [, b]) => b - a)
        .slice(0, ERROR_KINDS)
        .map(([text, count]) => ({ text, count })),
      writeGapMs: Math.round(this.#longestGapMs),
      p50Ms: at(0.5),
      p99Ms: at(0.99),
      seconds: this.#seconds.map((one, second) => ({ second, ...one, slowestMs: rounded(one.slowestMs) })),
    };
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
