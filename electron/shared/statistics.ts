/** Summaries of a figure. Unknown values are left out; null: all are unknown. */
export type ValueGetter<T> = (item: T) => number | null;

export function quantile<T>(items: readonly T[], figure: ValueGetter<T>, share: number): number | null {
  const sorted = items
    .map((item) => figure(item))
    .filter((value) => typeof value === 'number')
    .sort((a, b) => a - b);
  return sorted[Math.round((sorted.length - 1) * share)] ?? null;
}

export const lowest = <T>(items: readonly T[], figure: ValueGetter<T>) => quantile(items, figure, 0);
export const median = <T>(items: readonly T[], figure: ValueGetter<T>) => quantile(items, figure, 0.5);
export const highest = <T>(items: readonly T[], figure: ValueGetter<T>) => quantile(items, figure, 1);
/** The lower quartile, which stays valid even if a problem covers most of the record. */
export const lowerQuartile = <T>(items: readonly T[], figure: ValueGetter<T>) => quantile(items, figure, 0.25);
export const total = <T>(items: readonly T[], figure: ValueGetter<T>) =>
  items.reduce((sum, item) => sum + (figure(item) ?? 0), 0);

const UNUSUAL_RATIO = 5;

/** The threshold for an unusually high value: five times the usual value, clamped to [`atLeast`, `atMost`]. */
export function anomalyThreshold(
  usually: number | null,
  { atLeast, atMost }: { atLeast: number; atMost: number },
): number {
  return Math.min(atMost, Math.max(atLeast, (usually ?? 0) * UNUSUAL_RATIO));
}
