/** The tiers of history: how detailed the data is, how long it is kept, and which tier answers a query. */
import { KEPT_DAYS } from '../../../../contract/period.ts';

export interface Tier {
  readonly name: 'seconds' | 'tens' | 'minutes';
  readonly stepSeconds: number;
  readonly keptSeconds: number;
}

/** Maximum age of all data. */
export const OLDEST_SECONDS = KEPT_DAYS * 24 * 3600;

export const SECONDS: Tier = { name: 'seconds', stepSeconds: 1, keptSeconds: 3600 };
/** Tiers that are computed from the seconds: lowest, highest and mean value of each interval. */
export const ROLLED_UP: readonly Tier[] = [
  { name: 'tens', stepSeconds: 10, keptSeconds: 24 * 3600 },
  { name: 'minutes', stepSeconds: 60, keptSeconds: OLDEST_SECONDS },
];
export const COARSEST_SECONDS = 60;

/**
 * The finest tier that covers this age, otherwise the coarsest. Accepts one more interval, because a query for
 * exactly the kept time is slightly too old when it arrives.
 */
export function tierFor(ageSeconds: number): Tier {
  const reaches = [SECONDS, ...ROLLED_UP].find((tier) => ageSeconds <= tier.keptSeconds + tier.stepSeconds);
  return reaches ?? (ROLLED_UP.at(-1) as Tier);
}
