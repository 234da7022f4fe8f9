/** The tiers of history: how detailed the data is, how long it is kept, and which tier answers a query. */
import { KEPT_DAYS } from '../../../../contract/period.ts';

export interface Tier {
  readonly name: 'seconds' | 'tens' | 'minutes' | 'hours';
  readonly stepSeconds: number;
  readonly keptSeconds: number;
}

/** Maximum age of all data. */
export const OLDEST_SECONDS = KEPT_DAYS * 24 * 3600;

export const SECONDS: Tier = { name: 'seconds', stepSeconds: 1, keptSeconds: 3600 };
export const MINUTES: Tier = { name: 'minutes', stepSeconds: 60, keptSeconds: 14 * 24 * 3600 };
/** Its table holds only what has become too old for `MINUTES`. Newer hours are combined from minutes when they are read. */
export const HOURS: Tier = { name: 'hours', stepSeconds: 3600, keptSeconds: OLDEST_SECONDS };
export const TENS: Tier = { name: 'tens', stepSeconds: 10, keptSeconds: 24 * 3600 };
/** Tiers that are computed from the seconds: lowest, highest and mean value of each interval. */
export const ROLLED_UP: readonly Tier[] = [TENS, MINUTES];
export const TIERS: readonly Tier[] = [SECONDS, ...ROLLED_UP, HOURS];

/** Start of the tier's interval that contains this Unix second. */
export function beginOf({ stepSeconds }: Tier, at: number): number {
  return at - (at % stepSeconds);
}

/** The Unix second from which minutes are kept. It is a whole hour. */
export function firstMinute(now: number): number {
  return beginOf(HOURS, now - MINUTES.keptSeconds);
}

/**
 * The finest tier that covers this age, otherwise the coarsest. Accepts one more interval, because a query for
 * exactly the kept time is slightly too old when it arrives.
 */
export function tierFor(ageSeconds: number): Tier {
  return TIERS.find((tier) => ageSeconds <= tier.keptSeconds + tier.stepSeconds) ?? HOURS;
}
