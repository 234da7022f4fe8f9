import { timeTicks as localTicks, utcTicks } from 'd3-time';
import { MINUTE_MS, type Period } from '../../electron/contract/basics/period.ts';
import { timeZonePreference } from '../state/preferences.ts';
import { formatClock, formatDate, formatDateTime, formatDay } from '../words/format.ts';

const HALF_DAY_MS = 12 * 60 * MINUTE_MS;
/** On an axis longer than this, times include the year. */
const SEASON_MS = 180 * HALF_DAY_MS;
const LETTER_PX = 7.2;
/** The minimum gap between two labels. A label may also reach this far beyond the end of the axis. */
const LABEL_GAP_PX = 12;
const MIN_STEP_PX = 64;

/** About six ticks at round times in the selected time zone. */
export function timeTicks({ fromUnixMs, toUnixMs }: Period): readonly number[] {
  const ticksOf = timeZonePreference.store.get() === 'utc' ? utcTicks : localTicks;
  return ticksOf(new Date(fromUnixMs), new Date(toUnixMs), 6)
    .map(Number)
    .filter((tick) => tick % 1000 === 0);
}

/** Shows seconds only if the ticks need them. Midnight shows the date, and ticks that are months apart show the year. */
export function formatTimeTick(atUnixMs: number, ticks: readonly number[]): string {
  const clock = formatClock(atUnixMs);
  if (ticks.length > 1 && ticks.every((tick) => formatDateTime(tick).includes('-01 00:00')))
    return `${formatDay(atUnixMs).slice(2)} ${formatDate(atUnixMs).slice(0, 4)}`;
  if (clock === '00:00:00') return formatDay(atUnixMs);
  return ticks.every((tick) => tick % MINUTE_MS === 0) ? clock.slice(0, 5) : clock;
}

/** The labels of as many evenly spaced ticks as fit on an axis of this width. */
export function timeAxisLabels(period: Period, widthPx: number): { readonly t: number; readonly text: string }[] {
  const ticks = timeTicks(period);
  const labels = ticks.map((t) => ({
    t,
    text: formatTimeTick(t, ticks),
    x: (axisPercentAt(t, period) / 100) * widthPx,
  }));
  const labelPx = LETTER_PX * Math.max(0, ...labels.map(({ text }) => text.length));
  // Check every pair of labels, because ticks on odd days are closer together at the end of a month.
  const overlaps = (every: number) =>
    labels.some(
      ({ x }, at) =>
        at % every === 0 && (labels[at + every]?.x ?? Infinity) - x < Math.max(MIN_STEP_PX, labelPx + LABEL_GAP_PX),
    );
  let every = 1;
  while (overlaps(every)) every += 1;
  return labels.filter(({ x }, at) => at % every === 0 && x + labelPx / 2 <= widthPx + LABEL_GAP_PX);
}

/** Includes the day if the axis is long. */
export function formatAxisTime(atUnixMs: number, { fromUnixMs, toUnixMs }: Period): string {
  if (toUnixMs - fromUnixMs > SEASON_MS) return formatDateTime(atUnixMs);
  return `${toUnixMs - fromUnixMs > HALF_DAY_MS ? `${formatDay(atUnixMs)} ` : ''}${formatClock(atUnixMs)}`;
}

/** The position of a time on the axis: 0 is the start, 100 the end. Times outside are moved to the nearest end. */
export function axisPercentAt(atUnixMs: number, { fromUnixMs, toUnixMs }: Period): number {
  return Math.min(100, Math.max(0, ((atUnixMs - fromUnixMs) / (toUnixMs - fromUnixMs)) * 100));
}

/** CSS position of a part of the axis. */
export function positionOnAxis(part: Period, axis: Period): { readonly left: string; readonly width: string } {
  const left = axisPercentAt(part.fromUnixMs, axis);
  return { left: `${left}%`, width: `${axisPercentAt(part.toUnixMs, axis) - left}%` };
}
