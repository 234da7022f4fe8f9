/** The range of a value axis, and ticks and labels of both axes as recharts takes them. */
import { getNiceTickValues } from 'recharts';
import type { Period } from '../../electron/contract/basics/period.ts';
import { seriesValueAt, type SampleRow } from '../live/rows.ts';
import { formatCompactCount, formatCount } from '../words/format.ts';
import type { ChartLine } from './chart-line.ts';
import { formatTimeTick, timeTicks } from './time-axis.ts';

const style = {
  type: 'number',
  allowDataOverflow: true,
  interval: 0,
  axisLine: false,
  tickLine: false,
  tick: { fill: 'var(--color-faint)', fontSize: 11 },
} as const;

/** Ticks within this share of the axis from its end get no label, because it would be cut off. */
const NO_ROOM = 0.04;

export function timeAxisProps(period: Period) {
  const ticks = timeTicks(period);
  const lastWithRoom = period.toUnixMs - NO_ROOM * (period.toUnixMs - period.fromUnixMs);
  return {
    ...style,
    dataKey: 't',
    domain: [period.fromUnixMs, period.toUnixMs],
    ticks,
    tickFormatter: (t: number) => (t > lastWithRoom ? '' : formatTimeTick(t, ticks)),
  };
}

export interface AxisRange {
  readonly bottom: number;
  readonly top: number;
}

const LABEL_LETTERS = 8;

/** If the axis does not begin at 0, each label shows the offset from the bottom, such as "+20". */
export function valueAxisProps({ bottom, top, format }: AxisRange & { readonly format: (value: number) => string }) {
  const ticks = [bottom, (bottom + top) / 2, top];
  const absolute = new Set(ticks.map(format)).size === ticks.length ? format : formatCount;
  return {
    ...style,
    width: 58,
    domain: [bottom, top],
    ticks,
    tickFormatter:
      bottom === 0
        ? absolute(top).length > LABEL_LETTERS
          ? formatCompactCount
          : absolute
        : (value: number) => `+${formatCompactCount(value - bottom)}`,
  } as const;
}

export interface ValueAxisOptions {
  /** End of the axis. Default: the highest value, rounded up. */
  readonly max?: number;
  /** The values are whole numbers, or bytes. */
  readonly steps?: 'whole' | 'binary';
  /** The values only rise. The axis begins at the lowest one, and the lines bridge every gap. */
  readonly isCounter?: boolean;
  /** The axis reaches up to the highest spike. */
  readonly showsSpikes?: boolean;
  /** The threshold at which the value counts as a problem, and its label. */
  readonly limit?: { readonly value: number; readonly text: string };
}

export interface ChartSpike {
  readonly t: number;
  readonly value: number;
}

/**
 * The highest values are spikes if they occur in at most `share` of the rows, and exceed `ratio` times the highest
 * other value.
 */
const SPIKES = { share: 0.03, ratio: 3 };
/** The axis is extended to include the limit if the limit is at most this many times the highest value. */
const NEAR_LIMIT_RATIO = 2;

/** An axis range with three round ticks. Spikes that would flatten the curve are cut off; `spike` is the highest of them. */
export function axisRangeOf(
  rows: readonly SampleRow[],
  lines: readonly ChartLine[],
  { max, steps, isCounter, limit, showsSpikes }: ValueAxisOptions,
): AxisRange & { readonly spike: ChartSpike | null } {
  if (max !== undefined) return { bottom: 0, top: max, spike: null };
  const peaks: ChartSpike[] = [];
  let lowest = Number.POSITIVE_INFINITY;
  for (const row of rows) {
    let value = -1;
    for (const { series } of lines) {
      const figure = seriesValueAt(row, series);
      if (figure !== null) [lowest, value] = [Math.min(lowest, figure), Math.max(value, figure)];
    }
    if (value >= 0) peaks.push({ t: row.t, value });
  }
  const [peak = { t: 0, value: 0 }] = peaks.sort((a, b) => b.value - a.value);
  const rest = peaks[Math.round(peaks.length * SPIKES.share)]?.value ?? 0;
  const isFlattening = !isCounter && !showsSpikes && rest > 0 && peak.value > rest * SPIKES.ratio;
  const fitted = isFlattening ? (peaks.find(({ value }) => value <= 2 * rest) ?? peak).value : peak.value;
  const highest = limit && limit.value <= fitted * NEAR_LIMIT_RATIO ? Math.max(fitted, limit.value) : fitted;
  const bottom = isCounter ? Math.min(lowest, highest) : 0;
  const top = bottom + roundedUp(highest - bottom || 1, steps);
  return { bottom, top, spike: peak.value > top ? peak : null };
}

function roundedUp(value: number, steps: ValueAxisOptions['steps']): number {
  const unit = steps === 'binary' ? 1024 ** Math.max(0, Math.floor(Math.log2(value) / 10)) : 1;
  return (getNiceTickValues([0, value / unit], 3, steps === undefined).at(-1) ?? 1) * unit;
}
