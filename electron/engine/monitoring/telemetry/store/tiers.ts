/** The tiers of history: how detailed the data is, how long it is kept, and which tier answers a query. */
import { HISTORY_RETENTION_DAYS } from '../../../../contract/basics/period.ts';

export interface HistoryTier {
  readonly name: 'seconds' | 'tens' | 'minutes' | 'hours';
  readonly stepSeconds: number;
  readonly keptSeconds: number;
}

/** Maximum age of all data. */
export const HISTORY_RETENTION_SECONDS = HISTORY_RETENTION_DAYS * 24 * 3600;

export const SECONDS_TIER: HistoryTier = { name: 'seconds', stepSeconds: 1, keptSeconds: 3600 };
export const MINUTES_TIER: HistoryTier = { name: 'minutes', stepSeconds: 60, keptSeconds: 14 * 24 * 3600 };
/**
 * This tier's table holds only what has become too old for `MINUTES_TIER`. Newer hours are combined from minutes when
 * they are read.
 */
export const HOURS_TIER: HistoryTier = { name: 'hours', stepSeconds: 3600, keptSeconds: HISTORY_RETENTION_SECONDS };
export const TEN_SECONDS_TIER: HistoryTier = { name: 'tens', stepSeconds: 10, keptSeconds: 24 * 3600 };
/** Tiers that are computed from the seconds: lowest, highest and mean value of each interval. */
export const ROLLUP_TIERS: readonly HistoryTier[] = [TEN_SECONDS_TIER, MINUTES_TIER];
export const HISTORY_TIERS: readonly HistoryTier[] = [SECONDS_TIER, ...ROLLUP_TIERS, HOURS_TIER];

/** Start of the tier's interval that contains this Unix second. */
export function intervalStart({ stepSeconds }: HistoryTier, at: number): number {
  return at - (at % stepSeconds);
}

/** The Unix second from which minutes are kept. It is a whole hour. */
export function oldestRetainedMinute(now: number): number {
  return intervalStart(HOURS_TIER, now - MINUTES_TIER.keptSeconds);
}

/**
 * The finest tier that covers this age, otherwise the coarsest. Accepts one more interval, because a query for
 * exactly the kept time is slightly too old when it arrives.
 */
export function historyTierForAge(ageSeconds: number): HistoryTier {
  return HISTORY_TIERS.find((tier) => ageSeconds <= tier.keptSeconds + tier.stepSeconds) ?? HOURS_TIER;
}
