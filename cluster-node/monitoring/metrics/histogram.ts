/**
 * Durations counted since the start, in buckets by upper bound, from which Prometheus computes percentiles. Memory is
 * fixed.
 */

/** As etcd's histogram of its log's syncs: 1 ms, doubled 13 times (seconds), so that the same dashboards fit. */
const BOUNDS_SECONDS: readonly number[] = Array.from({ length: 14 }, (_, power) => 0.001 * 2 ** power);

export interface HistogramReading {
  /** Cumulative counts by upper bound, ascending, without the last bucket, which holds everything. */
  readonly buckets: readonly { readonly atMostSeconds: number; readonly count: number }[];
  readonly count: number;
  readonly sumSeconds: number;
}

export class Histogram {
  /** The last bucket holds the durations above every bound. */
  readonly #counts = new Float64Array(BOUNDS_SECONDS.length + 1);
  #sumSeconds = 0;

  record(tookMs: number): void {
    const seconds = tookMs / 1000;
    let at = 0;
    while (at < BOUNDS_SECONDS.length && seconds > (BOUNDS_SECONDS[at] ?? 0)) at += 1;
    this.#counts[at] = (this.#counts[at] ?? 0) + 1;
    this.#sumSeconds += seconds;
  }

  read(): HistogramReading {
    let count = 0;
    const buckets = BOUNDS_SECONDS.map((atMostSeconds, at) => {
      count += this.#counts[at] ?? 0;
      return { atMostSeconds, count };
    });
    return { buckets, count: count + (this.#counts[BOUNDS_SECONDS.length] ?? 0), sumSeconds: this.#sumSeconds };
  }
}
