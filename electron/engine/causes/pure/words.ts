/** Formats numbers and times for sentences. */

import { formatDuration, formatPercent } from '../../../../cluster-node/contract/wording.ts';
import type { Period } from '../../../contract/period.ts';
import { lengthOf } from './periods.ts';

const HALF_DAY_MS = 12 * 3_600_000;

export const duration = (ms: number | null) => (ms === null ? 'an unknown time' : formatDuration(ms));

export const percent = (ratio: number | null) => (ratio === null ? 'an unknown share' : formatPercent(ratio));

/** Returns a function that says when something was. It gives dates where a time of day would be ambiguous. */
export function timeTeller(whole: Period, timeZone: string | undefined): (period: Period) => string {
  const time = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium', timeZone });
  const dated = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium', timeZone });
  return (period) => {
    const style = Math.max(lengthOf(whole), lengthOf(period)) > HALF_DAY_MS ? dated : time;
    const [from, to] = [style.format(period.fromUnixMs), style.format(period.toUnixMs)];
    return from === to ? `at ${from}` : `from ${from} to ${to}`;
  };
}
