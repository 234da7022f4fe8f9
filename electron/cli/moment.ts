import { Option } from 'commander';
import { UsageError } from './context.ts';

const units: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400 };
const TIME_OF_DAY = /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/;
const AGE = /^-?(\d+)([smhd])$/;
const YEAR = /\d{4}/;
const DAY_MS = 86_400_000;

/**
 * Parses "now", "15m" (15 minutes ago; units s, m, h, d), "14:02" (the last time the clock showed that), or an ISO 8601
 * time. Throws UsageError.
 */
function parseMoment(text: string, nowUnixMs: number): number {
  if (text === 'now') return nowUnixMs;
  const [, count, unit = ''] = AGE.exec(text) ?? [];
  if (count !== undefined) return Math.max(0, nowUnixMs - Number(count) * (units[unit] ?? 0) * 1000);
  const [, hour, minute, second = '0'] = TIME_OF_DAY.exec(text) ?? [];
  if (hour !== undefined) {
    const day = new Date(nowUnixMs);
    day.setHours(Number(hour), Number(minute), Number(second), 0);
    return day.getTime() > nowUnixMs ? day.setDate(day.getDate() - 1) : day.getTime();
  }
  const at = Date.parse(text);
  if (Number.isNaN(at) || isGuessed(text))
    throw new UsageError(`"${text}" is not a time. Use now, 15m, 2h, 3d, 14:02, or 2026-01-31T12:00:00Z`);
  return Math.max(0, at);
}

/**
 * `Date.parse` takes "1402" for a year, a date without a year for one of 2001, 30 February for a day in March, and
 * "03.12.2026" for 12 March.
 */
function isGuessed(text: string): boolean {
  const [day] = /^\d{4}-\d\d-\d\d/.exec(text) ?? [];
  if (day !== undefined) return new Date(day).getUTCDate() !== Number(day.slice(-2));
  const [, one, other] = /(?<!\d)(\d\d?)[./-] ?(\d\d?)[./-] ?\d{4}/.exec(text) ?? [];
  const isAmbiguous = Number(other) <= 12 && Number(one) !== Number(other);
  return isAmbiguous || !YEAR.test(text) || !/\d/.test(text.replace(YEAR, ''));
}

export interface PeriodOptions {
  readonly from: string;
  readonly to: string;
}

export const since = (text: string) =>
  new Option('--from <time>', 'start: how long ago (15m, 2h, 3d), a time (14:02), or a date and time').default(text);
export const upTo = () => new Option('--to <time>', 'end, in the same form').default('now');

export function periodOf({ from, to }: PeriodOptions, now = Date.now()): { fromUnixMs: number; toUnixMs: number } {
  const period = { fromUnixMs: parseMoment(from, now), toUnixMs: parseMoment(to, now) };
  // After a start with a date, "14:05" is the next time that the clock showed that, however long ago.
  if (TIME_OF_DAY.test(to) && YEAR.test(from) && !AGE.test(from)) {
    const end = new Date(parseMoment(to, period.fromUnixMs - 1));
    period.toUnixMs = Math.min(now, end.setDate(end.getDate() + 1));
  }
  // At 14:05, "from 14:00 to 14:30" ends now, not yesterday.
  const endsLaterToday = TIME_OF_DAY.test(to) && period.toUnixMs + DAY_MS - now < DAY_MS / 2;
  if (period.fromUnixMs > period.toUnixMs && endsLaterToday) period.toUnixMs = now;
  if (period.fromUnixMs > period.toUnixMs) throw new UsageError('--from must not be later than --to');
  return period;
}

/** "2026-01-31 14:02:11" in this computer's time zone. `--from` and `--to` accept it. */
export function localTime(unixMs: number): string {
  return new Date(unixMs - new Date(unixMs).getTimezoneOffset() * 60_000).toISOString().slice(0, 19).replace('T', ' ');
}
