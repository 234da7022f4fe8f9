/** A time range on the engine's clock. */
export interface Period {
  readonly fromUnixMs: number;
  readonly toUnixMs: number;
}

export const MINUTE_MS = 60_000;
export const HOUR_MS = 3_600_000;
export const DAY_MS = 86_400_000;

/** The history keeps 13 months. */
export const HISTORY_RETENTION_DAYS = 400;
const KEPT_MS = HISTORY_RETENTION_DAYS * DAY_MS;
/** Tolerance for clock skew, and for the time between request and response. */
const DOUBT_MS = 10_000;

/** Why the history shows less than this period, in a sentence. null: it can hold all of it. */
export function historyRangeNotice({ fromUnixMs, toUnixMs }: Period, nowUnixMs: number): string | null {
  const oldestUnixMs = nowUnixMs - KEPT_MS - DOUBT_MS;
  if (fromUnixMs >= toUnixMs) return 'The period is empty: its end is not after its start.';
  if (fromUnixMs > nowUnixMs + DOUBT_MS) return 'The period has not started yet.';
  if (toUnixMs < oldestUnixMs)
    return `The period is older than the ${HISTORY_RETENTION_DAYS} days for which history is kept.`;
  if (fromUnixMs < oldestUnixMs)
    return `The period is limited to the ${HISTORY_RETENTION_DAYS} days for which history is kept.`;
  return toUnixMs > nowUnixMs + DOUBT_MS ? 'The period ends in the future, so it is shown up to now.' : null;
}
