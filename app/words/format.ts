/** Formats numbers and times for the screen. */
import { formatDuration, roundDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import { formatZonedTime, parsePeriodEnd, parseTimeInput } from '../../electron/shared/times.ts';
import { engineNow } from '../state/clock.ts';
import { timeZonePreference } from '../state/preferences.ts';

const counts = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });

/** 8204117 → "8,204,117". */
export function formatCount(count: number): string {
  return counts.format(count);
}

/** 91177 → "91 k", 640 → "640", 2_400_000 → "2.4 M". */
export function formatCompactCount(count: number): string {
  if (Math.abs(count) < 10_000) return formatCount(count);
  if (Math.abs(count) < 1_000_000) return `${counts.format(count / 1000)} k`;
  if (Math.abs(count) < 1e9) return `${(count / 1e6).toFixed(Math.abs(count) < 1e8 ? 1 : 0)} M`;
  return `${(count / 1e9).toFixed(1)} G`;
}

/** Milliseconds without the unit, with about two significant digits: 0.42, 3.9, 212. */
export function formatMs(ms: number): string {
  if (ms === 0) return '0';
  if (ms < 1) return ms.toFixed(2);
  if (ms < 10) return ms.toFixed(1);
  return formatCount(ms);
}

/** An age: "12 s", "4 min", "2 h". Negative ages, from clocks that disagree, count as 0. */
export function formatAge(ms: number): string {
  return ms < 500 ? '0 s' : formatDuration(roundDuration(ms));
}

/** Time left: "00:41", "1:02:05". Rounds up, so that it shows 00:00 only at the end. */
export function formatCountdown(ms: number): string {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  const tail = [Math.floor(seconds / 60) % 60, seconds % 60].map((part) => String(part).padStart(2, '0')).join(':');
  return seconds < 3600 ? tail : `${Math.floor(seconds / 3600)}:${tail}`;
}

/** Offset of the selected time zone from UTC at the given time. */
function aheadOfUtcMs(unixMs: number): number {
  return timeZonePreference.store.get() === 'utc' ? 0 : -new Date(unixMs).getTimezoneOffset() * 60_000;
}

/** The time in the selected time zone, as "2026-11-26T14:21:53.412Z". The Z is wrong there; callers cut it off. */
function inChosenZone(unixMs: number): string {
  return new Date(unixMs + aheadOfUtcMs(unixMs)).toISOString();
}

/** Time of day in the selected time zone: "14:21:53", with `millis` "14:21:53.412". */
export function formatClock(unixMs: number, millis = false): string {
  return inChosenZone(unixMs).slice(11, millis ? 23 : 19);
}

/** Day and time, "2026-11-26 14:21 +01:00". */
export function formatDateTime(unixMs: number): string {
  return formatTimestamp(unixMs).replace(/(?<=:\d\d):\d\d/, '');
}

/** With seconds, "2026-11-26 14:21:53 +01:00". */
export function formatTimestamp(unixMs: number): string {
  return formatZonedTime(unixMs, chosenTimeZone());
}

/** undefined: the local one. */
const chosenTimeZone = () => (timeZonePreference.store.get() === 'utc' ? 'UTC' : undefined);

/** Parses a time that the operator has typed, in the selected time zone. */
export function parseTypedTime(text: string, nowUnixMs = engineNow()) {
  return parseTimeInput(text, { nowUnixMs, timeZone: chosenTimeZone() });
}

export function parseTypedPeriodEnd(from: string, to: string, nowUnixMs: number) {
  return parsePeriodEnd(from, to, { nowUnixMs, timeZone: chosenTimeZone() });
}

/** The selected zone at the given time: "UTC" or "+01:00". */
export function formatTimeZone(unixMs: number): string {
  return formatTimestamp(unixMs).slice(20);
}

/** "2026-11-26". */
export function formatDate(unixMs: number): string {
  return inChosenZone(unixMs).slice(0, 10);
}

const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** "26 Nov". */
export function formatDay(unixMs: number): string {
  const [, month, day] = formatDate(unixMs).split('-');
  return `${Number(day)} ${months[Number(month) - 1]}`;
}

/** A signed offset: "+1.2 ms", "−4 ms", "+3.1 s". */
export function formatSignedDuration(ms: number): string {
  return `${ms < 0 ? '−' : '+'}${formatDuration(Math.abs(ms))}`;
}
