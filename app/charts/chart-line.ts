/** One line of a chart: its series and its look. */
import { figureAt, type Row } from '../live/rows.ts';

export interface ChartLine {
  readonly series: string;
  readonly name: string;
  /** A CSS colour. */
  readonly colour: string;
  /** Member slot of the line's node. Lines of one group are highlighted together in all charts. */
  readonly group: number | null;
  /** Another series. If it has a value and this line has none, there was nothing to measure. */
  readonly idleWhile?: string;
  /** Distinguishes several lines of one node, such as "p50". */
  readonly part?: string;
  /** Drawn dotted, with its value in small print beside the group's main line. */
  readonly isMinor?: true;
}

/** "node-1 p99". */
export function lineName({ name, part }: ChartLine): string {
  return part === undefined ? name : `${name} ${part}`;
}

/** SVG attributes of the line. */
export function lineLook({ colour, isMinor }: ChartLine) {
  return isMinor === true
    ? { stroke: colour, strokeWidth: 1.2, strokeDasharray: '1 3.5' }
    : { stroke: colour, strokeWidth: 1.6 };
}

/** A line's value at one moment. "none": there was nothing to measure. "unknown": no data. */
export function figureOf(line: ChartLine, row: Row | undefined, format: (value: number) => string): string {
  const value = figureAt(row, line.series);
  if (value !== null) return format(value);
  return isIdle(line, row) ? 'idle' : 'unknown';
}

function isIdle(line: ChartLine, row: Row | undefined): boolean {
  return line.idleWhile !== undefined && figureAt(row, line.idleWhile) !== null;
}

/** Whether all lines are unknown at this moment. */
export function isUnknown(lines: readonly ChartLine[], row: Row): boolean {
  return lines.every((line) => figureAt(row, line.series) === null && !isIdle(line, row));
}

/** The series that these lines need, without duplicates. */
export function seriesOf(lines: readonly ChartLine[]): string[] {
  return [
    ...new Set(lines.flatMap(({ series, idleWhile }) => (idleWhile === undefined ? [series] : [series, idleWhile]))),
  ];
}
