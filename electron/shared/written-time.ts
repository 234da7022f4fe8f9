/** Splits a date and time into its parts, in whatever order logs, programs and people write them. */
import { HOUR_MS } from '../contract/basics/period.ts';
import type { ParseFailure } from '../contract/basics/quantities.ts';

/** Hours ahead of UTC. */
const usual = new Map([
  ...Object.entries({ z: 0, ut: 0, utc: 0, gmt: 0, wet: 0, west: 1, cet: 1, cest: 2, eet: 2, eest: 3, msk: 3 }),
  ...Object.entries({ est: -5, edt: -4, cdt: -5, mst: -7, mdt: -6, pst: -8, pdt: -7, akst: -9, akdt: -8 }),
  ...Object.entries({ hst: -10, hdt: -9, adt: -3, nst: -3.5, ndt: -2.5, wat: 1, cat: 2, sast: 2, eat: 3, idt: 3 }),
  ...Object.entries({ pkt: 5, wib: 7, wita: 8, wit: 9, hkt: 8, sgt: 8, jst: 9, kst: 9, chst: 10 }),
  ...Object.entries({ awst: 8, acst: 9.5, acdt: 10.5, aest: 10, aedt: 11, nzst: 12, nzdt: 13 }),
]);

const AMERICAS = /^(America|Atlantic|US|Canada|Mexico)\/|^CST6CDT$/;
/** What an abbreviation means in the zones that match. The first match wins, also over the usual meaning. */
const regional: readonly (readonly [abbreviation: string, hours: number, zones: RegExp])[] = [
  ['cst', 8, /Shanghai|Taipei|Macau/],
  ['cst', -5, /Havana/],
  ['cst', -6, AMERICAS],
  ['cdt', -4, /Havana/],
  ['pst', 8, /Manila/],
  ['ist', 5.5, /Kolkata|Calcutta/],
  ['ist', 1, /Dublin/],
  ['ist', 2, /Jerusalem/],
  ['bst', 1, /^Europe\//],
  ['bst', 6, /Dhaka/],
  ['ast', -4, AMERICAS],
  ['ast', 3, /Riyadh|Baghdad|Qatar|Bahrain|Kuwait|Aden/],
  ['sst', -11, /Pago_Pago|Midway/],
  ['sst', 8, /Singapore/],
];

/** null: the text does not say. */
export interface TimeFields {
  readonly year: number | null;
  /** January is 1. */
  readonly month: number | null;
  readonly day: number | null;
  /** Sunday is 0. */
  readonly weekday: number | null;
  /** "today" is 0, "yesterday" 1. */
  readonly daysAgo: number | null;
  readonly sinceMidnightMs: number;
  readonly aheadOfUtcMs: number | null;
  /** A zone that the text names in full, such as "Europe/Berlin". */
  readonly timeZone?: string | undefined;
}

export const TWO_TIME_ZONES_ERROR: ParseFailure = { kind: 'ambiguous', message: 'two time zones are specified' };

const months = 'january february march april may june july august september october november december'.split(' ');
const weekdays = 'sunday monday tuesday wednesday thursday friday saturday'.split(' ');
const CLOCK = /(?<!\d)(\d\d?):(\d\d?)(?::(\d\d?)(?:[.,](\d+))?)?(?!\d)(?:\s*([+-])\s*(\d\d?)(?::?(\d\d))?(?!\d))?/;

/** `timeZone` decides what an abbreviation such as CST means. */
export function parseTimeFields(typed: string, timeZone: string | undefined): TimeFields | ParseFailure {
  const forms = 'use 14:02, yesterday 14:02, 2026-01-31 14:02 or -10m';
  const malformed: ParseFailure = { kind: 'malformed', message: `this is not a time: ${forms}` };
  // The compact form of ISO 8601 and git's form are brought into the usual shape; filler words go.
  const text = typed
    .toLowerCase()
    // JavaScript repeats the offset as a name in the user's language. Other text in brackets is part of the time.
    .replace(/(?<=gmt[+-]\d{4}) \((?![a-z]{1,4}\))[^()]*\)$/, '')
    .replace(/[([]([^()[\]]*)[)\]]\.?$/, ' $1')
    .replace(/^(\d{4})(\d\d)(\d\d)t(\d\d)(\d\d)(\d\d)/, '$1-$2-$3t$4:$5:$6')
    .replace(/(?<![\d:.])(\d\d?)\s*([ap]m)\b/, '$1:00 $2')
    .replace(/(:\d\d) (\d{4}) ([+-]\d{4})$/, '$1 $3 $2')
    .replace(/\bat\b|(?<=\d)(st|nd|rd|th)\b/g, ' ');
  if (resemblesPeriod(text))
    return {
      kind: 'ambiguous',
      message: 'this looks like a period: specify its start and end separately, or write a zone as -0500',
    };

  const words = text.replace(/(?<=\d)t(?=\d)/, ' ').match(/[a-z]+/g) ?? [];
  /** Removes the first word that has a value. */
  const take = (valueOf: (word: string) => number) => {
    const at = words.findIndex((word) => valueOf(word) !== -1);
    return at === -1 ? null : valueOf(words.splice(at, 1).join());
  };
  const among = (names: string[]) => (word: string) =>
    names.findIndex((name) => word.length > 2 && name.startsWith(word));
  const [month, weekday] = [take(among(months)), take(among(weekdays))];
  const daysAgo = take((word) => ['today', 'yesterday'].indexOf(word));
  const halfDay = take((word) => ['am', 'pm'].indexOf(word));
  const zone = words.findLast((word) => offsetsNamed(word).length > 0);
  // In "GMT+1", the word is part of the offset.
  const offsetPrefix = /(utc?|gmt)\s*[+-]\s*\d/.exec(text)?.[1];
  const unknown = words.find((word) => word !== zone && word !== offsetPrefix);
  if (unknown !== undefined && offsetsNamed(unknown).length > 0) return TWO_TIME_ZONES_ERROR;

  const figures = text.replace(/[a-z]+/g, ' ');
  const clock = CLOCK.exec(figures);
  const rest = figures.replace(CLOCK, ' ');
  if (clock && unknown !== undefined)
    return { kind: 'unknownUnit', message: `"${unknown}" is not a known month, day or zone (a zone is UTC or +0100)` };
  if (
    unknown !== undefined ||
    /[^\d\s,./-]|^\s*-|\s-(\d\d?|[01]\d[034][05])\s*$/.test(rest) ||
    (halfDay !== null && !clock)
  )
    return malformed;
  const date = dateOf(rest.match(/\d+/g) ?? [], { month, hasClock: clock !== null }) ?? malformed;
  if ('kind' in date) return date;
  if (date.day === null ? !clock && daysAgo === null : daysAgo !== null) return malformed;

  const [, hours = '0', minutes = '0', seconds = '0', fraction = '', sign, zoneHours, zoneMinutes = '00'] = clock ?? [];
  const hour = halfDay === null ? Number(hours) : (Number(hours) % 12) + 12 * halfDay;
  const ms = Number(fraction.padEnd(3, '0').slice(0, 3));
  const sinceMidnightMs = hour * HOUR_MS + Number(minutes) * 60_000 + Number(seconds) * 1000 + ms;
  if (sinceMidnightMs > 24 * HOUR_MS || Math.max(+minutes, +seconds) > 59 || (halfDay !== null && Number(hours) > 12))
    return { kind: 'impossible', message: 'that time of day does not exist' };
  const time = { ...date, weekday, daysAgo, sinceMidnightMs };
  if (sign === undefined) {
    const meant = zone === undefined ? null : offsetMeant(zone, timeZone);
    return meant === null || typeof meant === 'number' ? { ...time, aheadOfUtcMs: meant } : meant;
  }
  const aheadOfUtcMs = Number(`${sign}1`) * (Number(zoneHours) * HOUR_MS + Number(zoneMinutes) * 60_000);
  if (Math.abs(aheadOfUtcMs - HOUR_MS) > 13 * HOUR_MS || Number(zoneMinutes) > 45 || Number(zoneMinutes) % 15 !== 0)
    return { kind: 'impossible', message: `no time zone has the offset ${sign}${zoneHours}:${zoneMinutes} from UTC` };
  if (zone !== undefined && zone !== offsetPrefix && !offsetsNamed(zone).includes(aheadOfUtcMs))
    return TWO_TIME_ZONES_ERROR;
  return { ...time, aheadOfUtcMs };
}

/** "14:00-14:05" is a period. "-05:00" is a zone only as programs write it: with a year, and after T or seconds. */
function resemblesPeriod(text: string): boolean {
  if (/\d:\d\d\s*(–|to|\.\.|- )\s*\d\d?:\d\d/.test(text)) return true;
  if (!/(?<![.,\d])\d{4}/.test(text)) return /\d:[\d:.,]+\s*-\d\d?:\d\d/.test(text);
  const [, from, to] = /\s(\d\d?):\d\d-(\d\d?):\d\d/.exec(text) ?? [];
  return (Number(to) - Number(from) + 24) % 24 < 12;
}

/** `month`: the index of a month that was named by a word. null: the numbers are not a date. */
function dateOf(
  numbers: readonly string[],
  { month, hasClock }: { month: number | null; hasClock: boolean },
): Pick<TimeFields, 'year' | 'month' | 'day'> | ParseFailure | null {
  const shape = numbers.map(({ length }) => (length === 4 ? 'Y' : length <= 2 ? 'n' : '?')).join('');
  const year = shape.includes('Y') ? Number(numbers[shape.indexOf('Y')]) : null;
  const [one = 1, other = 1] = numbers.filter(({ length }) => length <= 2).map(Number);
  if (month !== null) return ['n', 'nY', 'Yn', 'Y'].includes(shape) ? { year, month: month + 1, day: one } : null;
  if (shape === '') return { year, month, day: null };
  if (shape === 'Ynn' || (!hasClock && (shape === 'Yn' || (shape === 'Y' && Number(year) >= 1970))))
    return { year, month: one, day: other };
  if (shape === 'nnY' && (one === other || Math.max(one, other) > 12))
    return { year, month: Math.min(one, other), day: Math.max(one, other) };
  if (!shape.startsWith('nn')) return null;
  return {
    kind: 'ambiguous',
    message: 'the order of day and month is unclear: write the year first, as in 2026-01-31',
  };
}

/**
 * The abbreviations of the time zone database, as `date` and most logs print them.
 * Every offset from UTC that a lower-case word can mean, in milliseconds.
 */
function offsetsNamed(word: string): number[] {
  const hours = [usual.get(word), ...regional.flatMap(([name, offset]) => (name === word ? offset : []))];
  return hours.filter((offset) => offset !== undefined).map((offset) => offset * HOUR_MS);
}

/** The offset that a known abbreviation means to somebody in `timeZone`, which defaults to this computer's zone. */
function offsetMeant(word: string, timeZone: string | undefined): number | ParseFailure {
  const local = () => new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone;
  const hours = regional.find(([name, , zones]) => name === word && zones.test(local()))?.[1] ?? usual.get(word);
  if (hours !== undefined) return hours * HOUR_MS;
  const offsets = offsetsNamed(word).map(
    (ms) => (ms < 0 ? '-' : '+') + new Date(Math.abs(ms)).toISOString().slice(11, 16).replace(':', ''),
  );
  return {
    kind: 'ambiguous',
    message: `${word.toUpperCase()} can mean several time zones: use ${offsets.join(' or ')} instead`,
  };
}
