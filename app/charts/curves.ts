/** The points of a chart's curves, in a box of `PLOT_WIDTH` by `PLOT_HEIGHT`. */
import type { ChartRecording } from '../live/recording.ts';
import { seriesValueAt, columnsToSampleRows } from '../live/rows.ts';
import type { AxisRange } from './axes.ts';
import { type ChartLine, areAllLinesUnknown } from './chart-line.ts';
import { MAX_JOINED_SAMPLE_GAP_MS } from './gaps.ts';

export const PLOT_WIDTH = 1000;
export const PLOT_HEIGHT = 100;
/** If two rows span at least this long, they are merged samples: one holds the minimum and the other the maximum. */
const MERGED_FROM_MS = 4000;

/** `y` null: the curve is interrupted. */
export interface PlotPoint {
  readonly x: number;
  readonly y: number | null;
}

/** The rows of a long period alternate between lowest and highest values, which would fill the plot. This keeps the highest. */
export function keepPeakSamples(recording: ChartRecording, lines: readonly ChartLine[]): ChartRecording {
  const { rows } = recording;
  if ((rows[2]?.t ?? 0) - (rows[0]?.t ?? 0) < MERGED_FROM_MS) return recording;
  const keys = new Set(lines.flatMap(({ series, idleWhile = series }) => [series, idleWhile]));
  const columns = Array.from(keys, (key) => {
    const values = rows.map((row) => seriesValueAt(row, key));
    return [
      key,
      values.map((value, at) =>
        value === null ? null : Math.max(values[at - 1] ?? value, value, values[at + 1] ?? value),
      ),
    ];
  });
  return {
    ...recording,
    rows: columnsToSampleRows({ atUnixMs: rows.map(({ t }) => t), series: Object.fromEntries(columns) }),
  };
}

/** Values outside the axis are drawn at its end. */
export function curvePointsOf(
  { rows, fromUnixMs, toUnixMs }: ChartRecording,
  line: ChartLine,
  { bottom, top }: AxisRange,
): PlotPoint[] {
  const points: PlotPoint[] = [];
  let drawnAt = 0;
  for (const row of rows) {
    const value = row.t < fromUnixMs ? null : seriesValueAt(row, line.series);
    const x = tenth(((row.t - fromUnixMs) / (toUnixMs - fromUnixMs)) * PLOT_WIDTH);
    if (value !== null) {
      points.push({ x, y: tenth((1 - Math.min(1, Math.max(0, (value - bottom) / (top - bottom)))) * PLOT_HEIGHT) });
      drawnAt = row.t;
    } else if (points.at(-1)?.y != null) {
      // A late sample does not interrupt the curve. A sample without anything to measure does.
      if (!areAllLinesUnknown([line], row) || row.t - drawnAt >= MAX_JOINED_SAMPLE_GAP_MS) points.push({ x, y: null });
    }
  }
  return points;
}

/** A line as one curve for each of its colours. Consecutive curves share a row, so that they join. */
export function colouredCurvesOf(recording: ChartRecording, line: ChartLine, range: AxisRange) {
  const { rows } = recording;
  let first = 0;
  return [...(line.formerColours ?? []), { colour: line.colour, untilUnixMs: Infinity }].map(
    ({ colour, untilUnixMs }) => {
      const last = rows.findLastIndex(({ t }) => t < untilUnixMs);
      const points = curvePointsOf({ ...recording, rows: rows.slice(first, last + 1) }, line, range);
      first = Math.max(first, last);
      return { id: `${line.series} ${untilUnixMs}`, line: { ...line, colour }, points };
    },
  );
}

/** A path of the values that stand between two gaps. A line would not show them. */
export function isolatedPointsPath(points: readonly PlotPoint[]): string {
  const isGap = (at: number) => points[at]?.y == null;
  const lone = points.filter((_, at) => !isGap(at) && isGap(at - 1) && isGap(at + 1));
  return lone.map(({ x, y }) => `M${x},${y}h0`).join('');
}

/** A path across each gap. */
export function gapBridgePath(points: readonly PlotPoint[]): string {
  return points.map(({ y }, at) => (y === null ? segment(points[at - 1], points[at + 1]) : '')).join('');
}

function segment(from: PlotPoint | undefined, to: PlotPoint | undefined): string {
  return from?.y == null || to?.y == null ? '' : `M${from.x},${from.y}L${to.x},${to.y}`;
}

/** Rounds, to keep the SVG paths short. */
function tenth(value: number): number {
  return Math.round(value * 10) / 10;
}
