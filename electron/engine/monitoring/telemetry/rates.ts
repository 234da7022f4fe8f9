/** Computes rates from counters that restart at zero with their process. */
export interface CounterReading {
  /** Identifies the process. Readings of different processes are not compared. */
  readonly life: string;
  readonly total: number;
  /** Milliseconds on any clock, but the same for both readings. */
  readonly atUnixMs: number;
}

/**
 * Rate per second between two readings. null if it cannot be computed: first reading, another process, or no time in
 * between.
 */
export function ratePerSecond(before: CounterReading | null, now: CounterReading): number | null {
  if (before === null || before.life !== now.life) return null;
  const seconds = (now.atUnixMs - before.atUnixMs) / 1000;
  const counted = now.total - before.total;
  return seconds <= 0 || counted < 0 ? null : counted / seconds;
}
