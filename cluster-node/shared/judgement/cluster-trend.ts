/** Tracks a cluster across samples: its usual commit latency, and when it last served a client. */
import type { SlowCommits } from './evidence.ts';

/** A cluster's commit activity at one point in time. */
export interface CommitLatencySample {
  readonly atUnixMs: number;
  readonly commitP99Ms: number | null;
  /** The leader has proposed slots that are not decided. */
  readonly isWaiting: boolean;
  /** Time since any node last served a client. null: never, or unknown. */
  readonly servedMsAgo: number | null;
}

/** Commits are slow when they take this many times their usual latency, and at least the floor. */
interface Thresholds {
  readonly slowFactor: number;
  readonly slowFloorMs: number;
}

/** The usual latency is the median of this many samples with writes. */
const DEFAULT_SAMPLES = 600;
const MIN_SAMPLES = 10;
/** After commits have been slow for this long, their latency counts towards the usual one. */
const BECOMES_USUAL_MS = 3_600_000;
/** A period of slow commits is over after this long without a slow sample. */
const SPELL_ENDS_MS = 15_000;

export class ClusterTrend {
  /** The last result of `take` that was not null. */
  lastSlowCommits: SlowCommits | null = null;
  readonly #latencies: number[];
  #spell: { sinceUnixMs: number; seenAtUnixMs: number; worstMs: number } | null = null;
  #clientAtUnixMs: number | null = null;

  /** `usualMs`: the usual latency that was learned earlier. */
  constructor(usualMs: number | null) {
    this.#latencies = usualMs === null ? [] : Array.from({ length: MIN_SAMPLES }, () => usualMs);
  }

  /** The usual 99th percentile of commits. null: there were too few writes to tell. */
  get usualMs(): number | null {
    const { length } = this.#latencies;
    return length < MIN_SAMPLES ? null : (Float64Array.from(this.#latencies).sort()[length >> 1] ?? null);
  }

  /** When a client was last served. null: never, as far as known. */
  get clientAtUnixMs(): number | null {
    return this.#clientAtUnixMs;
  }

  /** Call once for each sample, in order. null: commits are not slow. */
  take(pace: CommitLatencySample, { slowFactor, slowFloorMs }: Thresholds): SlowCommits | null {
    const { atUnixMs, servedMsAgo } = pace;
    if (servedMsAgo !== null) this.#clientAtUnixMs = Math.max(this.#clientAtUnixMs ?? 0, atUnixMs - servedMsAgo);
    const before = this.#spell !== null && atUnixMs - this.#spell.seenAtUnixMs <= SPELL_ENDS_MS ? this.#spell : null;
    // If commits take several seconds, some samples contain no finished commit. Use the period's worst latency for those.
    const commitP99Ms = pace.commitP99Ms ?? (pace.isWaiting && before !== null ? before.worstMs : null);
    if (commitP99Ms === null) return null;
    const usualMs = commitP99Ms < slowFloorMs ? null : this.usualMs;
    if (usualMs === null || commitP99Ms < usualMs * slowFactor) {
      this.#learn(commitP99Ms);
      return null;
    }
    const worstMs = Math.max(commitP99Ms, before?.worstMs ?? 0);
    this.#spell = { sinceUnixMs: before?.sinceUnixMs ?? atUnixMs, seenAtUnixMs: atUnixMs, worstMs };
    if (atUnixMs - this.#spell.sinceUnixMs > BECOMES_USUAL_MS) this.#learn(commitP99Ms);
    this.lastSlowCommits = { worstMs };
    return this.lastSlowCommits;
  }

  #learn(latencyMs: number): void {
    if (this.#latencies.push(latencyMs) > DEFAULT_SAMPLES) this.#latencies.shift();
  }
}
