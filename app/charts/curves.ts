/** The points of a chart's curves, in a box of `WIDTH` by `HEIGHT`. */
import type { Recording } from '../live/recording.ts';
import { figureAt, rowsOf } from '../live/rows.ts';
import type { Range } from './axes.ts';
import { type ChartLine, isUnknown } from './chart-line.ts';
import { JOINED_MS } from './gaps.ts';

export const WIDTH = 1000;
export const HEIGHT = 100;
/** The latencies of rare requests are joined across this much idle time. */
const IDLE_JOINED_MS = 12_000;
/** A pair of rows that covers this long holds a lowest and a highest value. */
const MERGED_FROM_MS = 4000;

/** `y` null: the curve is interrupted. */
export interface Point {
  readonly x: number;
  readonly y: number | null;
}

/** The rows of a long period alternate between lowest and highest values, which would fill the plot. This keeps the highest. */
export function peaksOf(recording: Recording, lines: readonly ChartLine[]): Recording {
  const { rows } = recording;
  if ((rows[2]?.t ?? 0) - (rows[0]?.t ?? 0) < MERGED_FROM_MS) return recording;
  const keys = new Set(lines.flatMap(({ series, idleWhile = series }) => [series, idleWhile]));
  const columns = Array.from(keys, (key) => {
    const values = rows.map((row) => figureAt(row, key));
    return [
      key,
      values.map((value, at) =>
        value === null ? null : Math.max(values[at - 1] ?? value, value, values[at + 1] ?? value),
      ),
    ];
  });
  return { ...recording, rows: rowsOf({ atUnixMs: rows.map(({ t }) => t), series: Object.fromEntries(columns) }) };
}

/** Values outside the axis are drawn at its end. */
export function pointsOf({ rows, fromUnixMs, toUnixMs }: Recording, line: ChartLine, { bottom, top }: Range): Point[] {
  const points: Point[] = [];
  let [drawnAt, knownAt] = [0, 0];
  for (const row of rows) {
    const value = row.t < fromUnixMs ? null : figureAt(row, line.series);
    const x = tenth(((row.t - fromUnixMs) / (toUnixMs - fromUnixMs)) * WIDTH);
    if (value !== null) {
      points.push({ x, y: tenth((1 - Math.min(1, Math.max(0, (value - bottom) / (top - bottom)))) * HEIGHT) });
      drawnAt = knownAt = row.t;
    } else if (points.at(-1)?.y != null) {
      if (!isUnknown([line], row)) knownAt = row.t;
      if (row.t - knownAt >= JOINED_MS || row.t - drawnAt >= IDLE_JOINED_MS) points.push({ x, y: null });
    }
  }
  return points;
}

/** A path of the values that stand between two gaps. A line would not show them. */
export function dotsOf(points: readonly Point[]): string {
  const isGap = (at: number) => points[at]?.y == null;
  const lone = points.filter((_, at) => !isGap(at) && isGap(at - 1) && isGap(at + 1));
  return lone.map(({ x, y }) => `M${x},${y}h0`).join('');
}

/** A path across each gap. */
export function bridgesOf(points: readonly Point[]): string {
  return points.map(({ y }, at) => (y === null ? segment(points[at - 1], points[at + 1]) : '')).join('');
}

function segment(from: Point | undefined, to: Point | undefined): string {
  return from?.y == null || to?.y == null ? '' : `M${from.x},${from.y}L${to.x},${to.y}`;
}

/** Rounds, to keep the SVG paths short. */
function tenth(value: number): number {
  return Math.round(value * 10) / 10;
}
