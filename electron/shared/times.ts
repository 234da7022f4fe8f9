/** Reads the times that people type: on the command line and in the console. */
import { DAY_MS } from '../contract/basics/period.ts';
import { parseDurationInput, type ParseFailure } from '../contract/basics/quantities.ts';
import { parseTimeFields, TWO_TIME_ZONES_ERROR, type TimeFields } from './written-time.ts';

/** The longest possible gap between two leap days. */
const SEARCHED_DAYS = 8 * 366;
/** Keyed by zone, because they are slow to make. */
const offsetFormats = new Map<string | undefined, Intl.DateTimeFormat>();

export interface TimeParseContext {
  readonly nowUnixMs: number;
  /** The zone of a time that names none, such as "UTC" or "Europe/Berlin". Absent: this computer's. */
  readonly timeZone?: string | undefined;
}

/** In Unix milliseconds, 0 at the earliest. A time without a day or a year is the last such time. */
export function parseTimeInput(text: string, context: TimeParseContext): number | ParseFailure {
  const time = parse(text, context);
  const unixMs = typeof time === 'number' || 'kind' in time ? time : locate(time, context);
  return typeof unixMs === 'number' ? Math.max(0, unixMs) : unixMs;
}

/** Reads the end of the period whose start is `from`. */
export function parsePeriodEnd(from: string, to: string, context: TimeParseContext): number | ParseFailure {
  const [fromUnixMs, toUnixMs] = [parseTimeInput(from, context), parseTimeInput(to, context)];
  const [start, end] = [parse(from, context), parse(to, context)];
  if (typeof fromUnixMs !== 'number' || !isTimeOfDay(end)) return toUnixMs;
  // An end without a zone is in the zone of the start.
  const zoned = [end, start].find(namesZone);
  const next = locate(
    { ...end, aheadOfUtcMs: zoned?.aheadOfUtcMs ?? null, timeZone: zoned?.timeZone },
    context,
    fromUnixMs,
  );
  // If the start has a date or a zone, an end such as "14:05" means the first 14:05 after the start, however long ago that
  // was.
  const isDated = (ageIn(from) === null && !isTimeOfDay(start)) || namesZone(start);
  if (typeof next !== 'number') return isDated ? next : toUnixMs;
  // At 14:05, "from 14:00 to 14:30" ends now, not yesterday.
  const endsSoon = next > context.nowUnixMs && next - context.nowUnixMs < DAY_MS / 2;
  return isDated || endsSoon ? Math.min(next, context.nowUnixMs) : toUnixMs;
}

/** "2026-01-31 14:02:11", with the zone if the clock showed that twice. */
export function formatTime(unixMs: number, timeZone?: string): string {
  const aheadMs = aheadOfUtcMs(unixMs, timeZone);
  const text = new Date(unixMs + aheadMs).toISOString().slice(0, 19).replace('T', ' ');
  return timesOf(unixMs + aheadMs, timeZone).length > 1 ? `${text} ${offsetAt(unixMs, timeZone)}` : text;
}

/** "2026-01-31 14:02:11 +01:00", by default in this computer's zone. For a message, whose reader may be in another. */
export function formatZonedTime(unixMs: number, timeZone?: string): string {
  const offset = offsetAt(unixMs, timeZone);
  return `${formatTime(unixMs, timeZone).slice(0, 19)} ${offset === '+00:00' ? 'UTC' : offset}`;
}

/** Whether the text, such as "15m", means a different time whenever it is read. */
export const isRelativeTime = (text: string): boolean => typeof ageIn(text) === 'number';

function parse(typed: string, { nowUnixMs, timeZone }: TimeParseContext): number | TimeFields | ParseFailure {
  const text = typed.trim();
  const ageMs = ageIn(text);
  if (ageMs !== null) return typeof ageMs === 'number' ? nowUnixMs - Math.round(ageMs) : ageMs;
  // The number of digits tells seconds from milliseconds, microseconds and nanoseconds.
  const [, seconds, fraction = ''] =
    /^@?(\d{10})((?:\d{3}){1,3})$/.exec(text) ?? /^@?(0|\d{9,10})(?:\.(\d+))?$/.exec(text) ?? [];
  return seconds === undefined ? splitZonedTime(text, timeZone) : Number(seconds + fraction.padEnd(3, '0').slice(0, 3));
}

/** The text may end in a zone such as "(America/New_York)", where Markdown has a backslash before the underscore. */
function splitZonedTime(text: string, localZone: string | undefined): TimeFields | ParseFailure {
  const named = /[\s([]([a-z]+\/[a-z][\w\\/+-]*)[)\]]?\.?$/i.exec(text);
  if (named?.[1] === undefined) return parseTimeFields(text, localZone);
  const timeZone = named[1].replaceAll('\\', '');
  try {
    offsetAt(0, timeZone);
  } catch {
    return { kind: 'unknownUnit', message: `"${timeZone}" is not a known time zone` };
  }
  const time = parseTimeFields(text.slice(0, named.index).trim(), timeZone);
  return 'kind' in time ? time : { ...time, timeZone };
}

/** "now", "15m", "-1h30m", "now-1h" or "2 h ago". null: the text is none of these. */
function ageIn(typed: string): number | ParseFailure | null {
  const text = typed.trim();
  if (text.toLowerCase() === 'now') return 0;
  const age = text.replace(/^(now\s*)?[-−]|\s*ago$/gi, '');
  const ms = parseDurationInput(age, { max: Number.POSITIVE_INFINITY });
  return typeof ms === 'number' || age !== text || /^[\d.]+\s*(mo|y|m$)/i.test(age) ? ms : null;
}

function namesZone(time: number | TimeFields | ParseFailure): time is TimeFields {
  return typeof time !== 'number' && !('kind' in time) && (time.aheadOfUtcMs ?? time.timeZone) !== undefined;
}

function isTimeOfDay(time: number | TimeFields | ParseFailure): time is TimeFields {
  return typeof time !== 'number' && !('kind' in time) && (time.day ?? time.daysAgo ?? time.weekday) === null;
}

/** Resolves the fields to a time. Without a day or year: the last match up to now, or the first from `after` on. */
function locate(time: TimeFields, context: TimeParseContext, after?: number): number | ParseFailure {
  const { year, month, day, weekday, daysAgo, sinceMidnightMs, timeZone = context.timeZone } = time;
  const [originUnixMs, direction] = after === undefined ? [context.nowUnixMs, -1] : [after, 1];
  // "Wall" values are what the zone's clock shows, counted as if it were UTC.
  const originWallMs = originUnixMs + (time.aheadOfUtcMs ?? aheadOfUtcMs(originUnixMs, timeZone));
  const today = Math.floor(originWallMs / DAY_MS);
  const first = year === null ? today - (daysAgo ?? 0) : Date.UTC(year, (month ?? 1) - 1, day ?? 1) / DAY_MS;
  const isOpen = year === null && daysAgo === null;
  for (let days = 0; days < (isOpen ? SEARCHED_DAYS : 1); days++) {
    const date = new Date((first + direction * days) * DAY_MS);
    if (day !== null && (date.getUTCDate() !== day || date.getUTCMonth() + 1 !== month)) continue;
    const isOtherWeekday = weekday !== null && date.getUTCDay() !== weekday;
    if (isOtherWeekday && day === null) continue;
    const wallMs = date.getTime() + sinceMidnightMs;
    const all = time.aheadOfUtcMs === null ? timesOf(wallMs, timeZone) : [wallMs - time.aheadOfUtcMs];
    const [one, other] = all.filter((unixMs) => !isOpen || direction * (unixMs - originUnixMs) >= 0);
    if (isOpen && one === undefined && (all.length > 0 || direction * (wallMs - originWallMs) < 0)) continue;
    if (isOtherWeekday) return { kind: 'impossible', message: 'that date falls on a different day of the week' };
    if (one === undefined)
      return { kind: 'impossible', message: 'that time does not exist, because the clocks were put forward' };
    if (time.timeZone !== undefined && one + aheadOfUtcMs(one, timeZone) !== wallMs) return TWO_TIME_ZONES_ERROR;
    if (other === undefined) return one;
    const offsets = `${offsetAt(one, timeZone)} or ${offsetAt(other, timeZone)}`;
    return { kind: 'ambiguous', message: `that time occurred twice, because the clocks were put back: add ${offsets}` };
  }
  return { kind: 'impossible', message: 'that date does not exist' };
}

/** When the zone's clock shows this: never or twice around a change of daylight saving, else once. */
function timesOf(wallMs: number, timeZone: string | undefined): number[] {
  const offsets = new Set([wallMs - DAY_MS, wallMs + DAY_MS].map((unixMs) => aheadOfUtcMs(unixMs, timeZone)));
  return [...offsets].filter((ms) => aheadOfUtcMs(wallMs - ms, timeZone) === ms).map((ms) => wallMs - ms);
}

function aheadOfUtcMs(unixMs: number, timeZone: string | undefined): number {
  return -Date.parse(`1970-01-01T00:00${offsetAt(unixMs, timeZone)}`);
}

/** "+01:00". */
function offsetAt(unixMs: number, timeZone: string | undefined): string {
  const format = offsetFormats.get(timeZone) ?? new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  offsetFormats.set(timeZone, format);
  return /[+-]\d\d:\d\d/.exec(format.format(unixMs))?.[0] ?? '+00:00';
}
