/** Turns one probe's results into outages, each from the start of a failed or late attempt to the next success. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ProbeMetrics } from '../../../contract/drills/drills.ts';
import { type AppProbe, DEFAULT_APP_PROBE_TIMEOUT_MS } from '../file/app-probes.ts';

const MAX_OUTAGES = 100;
const MAX_DETAIL = 200;

export interface AppProbeAnswer {
  readonly state: 'good' | 'bad' | 'unknown';
  readonly detail: string;
}

export interface TimedAppProbeAnswer extends AppProbeAnswer {
  readonly fromMs: number;
  readonly toMs: number;
}

type Outage = ProbeMetrics['outages'][number];
type Period = Pick<Outage, 'fromMs' | 'toMs'>;

const lengthOf = ({ fromMs, toMs }: Period) => Math.ceil(toMs - fromMs);

export function longestOutages(outages: readonly Outage[], count: number): Outage[] {
  const kept = new Set(outages.toSorted((a, b) => lengthOf(b) - lengthOf(a)).slice(0, count));
  return outages.filter((outage) => kept.has(outage));
}

export class AppProbeAnswerLog {
  last: TimedAppProbeAnswer | null = null;
  /** The number of unsuccessful attempts before `begin`. */
  falseStarts = 0;
  longestNotGoodMs = 0;
  readonly #outages: Outage[] = [];
  readonly #slowestMs: number[] = [];
  #notGoodSinceMs: number | null = null;
  #attempts = 0;
  #hasBegun = false;
  readonly #lateMs: number;
  readonly #lateState: Outage['state'];

  constructor({ mayFailMs, abortAfterMs, question }: AppProbe) {
    // Cap the probe's own timeout, because a generous timeout must not hide an application that hangs.
    this.#lateMs = Math.min(DEFAULT_APP_PROBE_TIMEOUT_MS, mayFailMs || Infinity, abortAfterMs || Infinity);
    // A slow Prometheus says nothing about the application.
    this.#lateState = question.kind === 'promql' ? 'unknown' : 'bad';
  }

  /** Called when the drill's steps begin. Earlier failures are not attributed to the drill. */
  begin(): void {
    this.#hasBegun = true;
  }

  add(answer: TimedAppProbeAnswer): void {
    const { state, toMs } = answer;
    const detail = answer.detail.slice(0, MAX_DETAIL).toWellFormed();
    this.last = { ...answer, detail };
    this.#attempts += 1;
    if (state === 'good') {
      const second = Math.floor(toMs / 1000);
      this.#slowestMs[second] = Math.max(this.#slowestMs[second] ?? 1, lengthOf(answer));
    }
    if (!this.#hasBegun) {
      if (state !== 'good') this.falseStarts += 1;
      return;
    }
    if (state === 'good') this.addWait(answer);
    this.#count(this.last);
  }

  /** Counts an unanswered attempt's waiting time as an outage, if the attempt is already late. */
  addWait(wait: Period): void {
    const detail = `no response for ${formatDuration(lengthOf(wait))}`;
    if (this.#isLate(wait)) this.#count({ ...wait, state: this.#lateState, detail });
  }

  /** Like `longestNotGoodMs`, but includes an attempt that is still waiting for its answer. */
  notGoodMsDuring(wait: Period | null): number {
    if (wait === null || !this.#isLate(wait)) return this.longestNotGoodMs;
    return Math.max(this.longestNotGoodMs, lengthOf({ ...wait, fromMs: this.#notGoodSinceMs ?? wait.fromMs }));
  }

  #isLate(wait: Period): boolean {
    return this.#hasBegun && lengthOf(wait) > this.#lateMs;
  }

  #count({ state, detail, fromMs, toMs }: TimedAppProbeAnswer): void {
    const open = this.#notGoodSinceMs === null ? undefined : this.#outages.at(-1);
    if (state !== 'good' && state !== open?.state) {
      this.#outages.push({ state, fromMs, toMs, detail });
      this.#notGoodSinceMs ??= fromMs;
    } else if (open) open.toMs = toMs;
    this.longestNotGoodMs = Math.max(this.longestNotGoodMs, lengthOf({ fromMs: this.#notGoodSinceMs ?? toMs, toMs }));
    if (state === 'good') this.#notGoodSinceMs = null;
  }

  figures(): Omit<ProbeMetrics, 'name' | 'afterHealing'> {
    const badMs = this.#outages.filter(({ state }) => state === 'bad').map(lengthOf);
    return {
      longestBadMs: this.#hasBegun ? Math.max(0, ...badMs) : null,
      longestNotGoodMs: this.longestNotGoodMs,
      totalBadMs: badMs.reduce((sum, ms) => sum + ms, 0),
      attempts: this.#attempts,
      outages: longestOutages(this.#outages, MAX_OUTAGES),
      slowestMs: Array.from(this.#slowestMs, (ms: number | undefined) => ms ?? 0),
    };
  }
}
