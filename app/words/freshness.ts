/** When a figure is too old to be shown as current. Samples arrive once a second. */

/** Older figures are shown in grey, with their age. */
export const STALE_AFTER_MS = 3_000;
/** Judgements based on older figures count as unknown. */
export const UNKNOWN_AFTER_MS = 10_000;

export type Freshness = 'fresh' | 'stale' | 'unknown';

/** `observedAtUnixMs` null: never observed. Both times are on the engine's clock. */
export function freshnessOf(observedAtUnixMs: number | null, nowUnixMs: number): Freshness {
  if (observedAtUnixMs === null) return 'unknown';
  const age = nowUnixMs - observedAtUnixMs;
  if (age > UNKNOWN_AFTER_MS) return 'unknown';
  return age > STALE_AFTER_MS ? 'stale' : 'fresh';
}
