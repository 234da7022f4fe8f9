/**
 * Compares two programs on a machine whose speed varies. Each pair of measurements is taken seconds apart, so its ratio
 * is little affected by that variation.
 */
import { median } from './node/figures.ts';

const WANTED_CONFIDENCE = 0.9;

export interface PairedRatio {
  readonly median: number;
  readonly low: number;
  readonly high: number;
  /** The probability that such an interval contains the true median. It reaches 90 % with five pairs. */
  readonly confidence: number;
}

/** Above 1 means that `own` is better. Counts may be zero. */
export function ratioOf(own: number, other: number, isHigherBetter: boolean): number {
  if (own === other) return 1;
  return isHigherBetter ? own / other : other / own;
}

/** The median with the sign test's interval, which assumes nothing about the distribution. null: there are no ratios. */
export function summariseRatios(ratios: readonly number[]): PairedRatio | null {
  if (ratios.length === 0) return null;
  const sorted = ratios.toSorted((left, right) => left - right);
  let dropped = 0;
  while (confidenceOf(sorted.length, dropped + 1) >= WANTED_CONFIDENCE) dropped += 1;
  return {
    median: median(sorted),
    low: sorted[dropped] as number,
    high: sorted.at(-1 - dropped) as number,
    confidence: confidenceOf(sorted.length, dropped),
  };
}

/** For the interval that remains after dropping this many values at each end. */
function confidenceOf(count: number, dropped: number): number {
  let [exactly, atMost] = [0.5 ** count, 0];
  for (let below = 0; below <= dropped; below++) {
    atMost += exactly;
    exactly *= (count - below) / (below + 1);
  }
  return 1 - 2 * atMost;
}

export function formatRatio({ median: middle, low, high }: PairedRatio): string {
  const shown = (ratio: number) => (Number.isFinite(ratio) ? ratio.toFixed(2) : '∞');
  return low === high ? shown(middle) : `${shown(middle)} (${shown(low)}–${shown(high)})`;
}

/** Each contestant moves one place forward in each pass, so that none is always first. */
export function rotated<T>(contestants: readonly T[], pass: number): T[] {
  const first = pass % contestants.length;
  return [...contestants.slice(first), ...contestants.slice(0, first)];
}
