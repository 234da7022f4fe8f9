/** Formats numbers and times for sentences. */
import { lengthOf, type Span } from './periods.ts';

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
export function timeTeller(stretch: Span, timeZone: string | undefined): (span: Span) => string {
  const time = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium', timeZone });
  const dated = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium', timeZone });
  return (span) => {
    const style = Math.max(lengthOf(stretch), lengthOf(span)) > HALF_DAY_MS ? dated : time;
    const [from, to] = [style.format(span.fromUnixMs), style.format(span.toUnixMs)];
    return from === to ? `at ${from}` : `from ${from} to ${to}`;
  };
}
