import { timeTicks as localTicks, utcTicks } from 'd3-time';
import type { Period } from '../../electron/contract/period.ts';
import { timeZone } from '../state/preferences.ts';
import { formatClock, formatDay } from '../words/format.ts';

const MINUTE_MS = 60_000;
const HALF_DAY_MS = 12 * 60 * MINUTE_MS;

/** About six ticks at round times in the selected time zone. */
export function timeTicks({ fromUnixMs, toUnixMs }: Period): readonly number[] {
  const ticksOf = timeZone.store.get() === 'utc' ? utcTicks : localTicks;
  return ticksOf(new Date(fromUnixMs), new Date(toUnixMs), 6)
    .map(Number)
    .filter((tick) => tick % 1000 === 0);
}

/** Shows seconds only if the ticks need them. Midnight shows the date. */
export function tickText(atUnixMs: number, ticks: readonly number[]): string {
  const clock = formatClock(atUnixMs);
  if (clock === '00:00:00') return formatDay(atUnixMs);
  return ticks.every((tick) => tick % MINUTE_MS === 0) ? clock.slice(0, 5) : clock;
}

/** A moment on a long axis has its day. */
export function momentText(atUnixMs: number, { fromUnixMs, toUnixMs }: Period): string {
  return `${toUnixMs - fromUnixMs > HALF_DAY_MS ? `${formatDay(atUnixMs)} ` : ''}${formatClock(atUnixMs)}`;
}

/** The position of a time on the axis: 0 is the start, 100 the end. Times outside are moved to the nearest end. */
export function percentAt(atUnixMs: number, { fromUnixMs, toUnixMs }: Period): number {
  return Math.min(100, Math.max(0, ((atUnixMs - fromUnixMs) / (toUnixMs - fromUnixMs)) * 100));
}

/** CSS position of a part of the axis. */
export function placeOf(part: Period, axis: Period): { readonly left: string; readonly width: string } {
  const left = percentAt(part.fromUnixMs, axis);
  return { left: `${left}%`, width: `${percentAt(part.toUnixMs, axis) - left}%` };
}
