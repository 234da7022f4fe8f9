/** The abbreviations of the time zone database, as `date` and most logs print them. */
import type { Unreadable } from '../contract/quantities.ts';

const HOUR_MS = 3_600_000;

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

/** Every offset from UTC that a lower-case word can mean, in milliseconds. */
export function offsetsNamed(word: string): number[] {
  const hours = [usual.get(word), ...regional.flatMap(([name, offset]) => (name === word ? offset : []))];
  return hours.filter((offset) => offset !== undefined).map((offset) => offset * HOUR_MS);
}

/** The offset that a known abbreviation means to somebody in `timeZone`, which defaults to this computer's zone. */
export function offsetMeant(word: string, timeZone: string | undefined): number | Unreadable {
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
