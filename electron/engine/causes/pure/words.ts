/** Formats numbers and times for sentences. */
import type { Period } from '../../../contract/period.ts';
import { lengthOf } from './periods.ts';

const HALF_DAY_MS = 12 * 3_600_000;

export function duration(ms: number | null): string {
  if (ms === null) return 'an unknown time';
  if (ms < 1000) return `${Number(ms.toFixed(ms < 10 ? 1 : 0))} ms`;
  if (ms < 120_000) return `${Number((ms / 1000).toFixed(1))} s`;
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`;
}

export const size = (bytes: number) =>
  bytes < 1e6 ? `${Math.round(bytes / 1000)} kB` : `${(bytes / 1e6).toFixed(1)} MB`;

export const percent = (ratio: number | null) => (ratio === null ? 'an unknown share' : `${Math.round(ratio * 100)} %`);

export const listed = (words: readonly string[]) => new Intl.ListFormat('en-GB').format(words);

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
