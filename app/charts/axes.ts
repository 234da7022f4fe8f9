/** Ticks and labels of axes, as recharts takes them. */
import { getNiceTickValues } from 'recharts';
import type { Recording } from '../live/recording.ts';
import { figureAt, type Row } from '../live/rows.ts';
import { formatCount } from '../words/format.ts';
import type { ChartLine } from './chart-line.ts';
import { tickText, timeTicks } from './time-axis.ts';

const look = {
  type: 'number',
  allowDataOverflow: true,
  interval: 0,
  axisLine: false,
  tickLine: false,
  tick: { fill: 'var(--color-faint)', fontSize: 11 },
} as const;

/** Ticks within this share of the axis from its start get no label, because it would be cut off. */
const NO_ROOM = 0.03;

export function timeAxis(recording: Recording) {
  const ticks = timeTicks(recording);
  const firstWithRoom = recording.fromUnixMs + NO_ROOM * (recording.toUnixMs - recording.fromUnixMs);
  return {
    ...look,
    dataKey: 't',
    domain: [recording.fromUnixMs, recording.toUnixMs],
    ticks,
    tickFormatter: (t: number) => (t < firstWithRoom ? '' : tickText(t, ticks)),
  };
}

/** An axis from 0 to `top`. */
export function valueAxis({ top, format }: { readonly top: number; readonly format: (value: number) => string }) {
  const ticks = [0, top / 2, top];
  return {
    ...look,
    orientation: 'right',
    width: 58,
    domain: [0, top],
    ticks,
    tickFormatter: new Set(ticks.map(format)).size === ticks.length ? format : formatCount,
  } as const;
}

/** The end of a value axis that fits all lines and has three round ticks. `isCount`: ticks are whole numbers. */
export function topOf(rows: readonly Row[], lines: readonly ChartLine[], isCount: boolean): number {
  let highest = 0;
  for (const row of rows) for (const { series } of lines) highest = Math.max(highest, figureAt(row, series) ?? 0);
  return getNiceTickValues([0, highest || 1], 3, !isCount).at(-1) ?? 1;
}
