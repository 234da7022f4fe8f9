/** One line of a chart: its series and its look. */
import { isPresentIn, type Tenure } from '../../electron/contract/history.ts';
import { isSeriesKey } from '../../electron/contract/metrics.ts';
import { figureAt, type Row, rowAt } from '../live/rows.ts';
import { JOINED_MS } from './gaps.ts';

/** Outside its tenure, a line has no values, and is not unknown either. */
export interface ChartLine extends Tenure {
  readonly series: string;
  readonly name: string;
  /** A CSS colour. */
  readonly colour: string;
  /** Member slot of the line's node. Lines of one group are singled out together in all charts. */
  readonly group: number | null;
  /** Another series. If it has a value and this line has none, there was nothing to measure. */
  readonly idleWhile?: string;
  /** Distinguishes several lines of one node, such as "p50". */
  readonly part?: string;
  /** Drawn dotted; its value stands beside that of the group's main line. */
  readonly isMinor?: true;
  /** A total. The area below it is tinted. */
  readonly isFilled?: true;
}

/** A line that belongs to no node, in a colour of the theme. */
export function plainLine(series: string, name: string, colour: string): ChartLine {
  return { series, name, colour: `var(--color-${colour})`, group: null };
}

/** "node-1 p99". */
export function lineName({ name, part }: ChartLine): string {
  return part === undefined ? name : `${name} ${part}`;
}

/** SVG attributes of the line. */
export function lineLook({ colour, isMinor, isFilled }: ChartLine) {
  return isMinor === true
    ? { stroke: colour, strokeWidth: 1.2, strokeDasharray: '1 3.5' }
    : { stroke: colour, strokeWidth: isFilled ? 1.75 : 1.25 };
}

/** A line's value at one moment. "idle": there was nothing to measure. "unknown": no data. */
export function figureOf(line: ChartLine, row: Row | undefined, format: (value: number) => string): string {
  const value = figureAt(row, line.series);
  if (value !== null) return format(value);
  if (!existsAt(line, row)) return '–';
  return isIdle(line, row) ? 'idle' : 'unknown';
}

/** The value that the curve shows at a moment, which may be that of a sample just before. `at` null: the latest. */
export function figureNear(
  line: ChartLine,
  { rows, at }: { rows: readonly Row[]; at: number | null },
  format: (value: number) => string,
): string {
  const row = rowAt(rows, at);
  if (row === undefined || figureAt(row, line.series) !== null) return figureOf(line, row, format);
  const near = rows.filter(({ t }) => t <= row.t && row.t - t < JOINED_MS);
  const measured = near.findLast((one) => figureAt(one, line.series) !== null);
  return figureOf(line, measured ?? near.findLast((one) => isIdle(line, one)) ?? row, format);
}

export function existsAt(line: Tenure, row: Row | undefined): boolean {
  return row === undefined || isPresentIn(line, { fromUnixMs: row.t, toUnixMs: row.t });
}

function isIdle(line: ChartLine, row: Row | undefined): boolean {
  return line.idleWhile !== undefined && figureAt(row, line.idleWhile) !== null;
}

/** Whether all lines are unknown at this moment. */
export function isUnknown(lines: readonly ChartLine[], row: Row): boolean {
  return (
    lines.every((line) => figureAt(row, line.series) === null && !isIdle(line, row)) &&
    lines.some((line) => existsAt(line, row))
  );
}

/** The recorded series that these charts need. */
export function seriesOf(charts: readonly { readonly lines: readonly ChartLine[] }[]): string[] {
  const named = charts.flatMap(({ lines }) => lines).flatMap(({ series, idleWhile = series }) => [series, idleWhile]);
  return [...new Set(named)].filter(isSeriesKey);
}
