/** One line of a chart: its series and its style. */
import { wasMemberDuring, type MemberTenure } from '../../electron/contract/monitoring/history.ts';
import { isSeriesKey } from '../../electron/contract/monitoring/metrics.ts';
import { seriesValueAt, type SampleRow, sampleRowAt } from '../live/rows.ts';
import { MAX_JOINED_SAMPLE_GAP_MS } from './gaps.ts';

/** While its node is not a member, a line has no values. That time is not shown as unknown. */
export interface ChartLine extends MemberTenure {
  readonly series: string;
  readonly name: string;
  /** A CSS colour. */
  readonly colour: string;
  /** A host has the colour of its node. These are the colours of its earlier nodes, oldest first. */
  readonly formerColours?: readonly { readonly colour: string; readonly untilUnixMs: number }[];
  /** Member slot of the line's node. When the operator isolates a group, all charts show only that group's lines. */
  readonly group: number | null;
  /** The key of another series. While that series has a value and this line has none, the line is idle, not unknown. */
  readonly idleWhile?: string;
  /** Distinguishes several lines of one node, such as "p50". */
  readonly part?: string;
  /** Drawn dotted; its value stands beside that of the group's main line. */
  readonly isMinor?: true;
  /** A total. The area below it is tinted. */
  readonly isFilled?: true;
}

/** A line that belongs to no node, in a colour of the theme. */
export function themedChartLine(series: string, name: string, colour: string): ChartLine {
  return { series, name, colour: `var(--color-${colour})`, group: null };
}

/** "node-1 p99". */
export function chartLineName({ name, part }: ChartLine): string {
  return part === undefined ? name : `${name} ${part}`;
}

/** `at` null: the latest colour. */
export function lineColourAt({ colour, formerColours }: ChartLine, at: number | null): string {
  return formerColours?.find(({ untilUnixMs }) => at !== null && at < untilUnixMs)?.colour ?? colour;
}

/** SVG attributes of the line. */
export function lineSvgAttributes({ colour, isMinor, isFilled }: ChartLine) {
  return isMinor === true
    ? { stroke: colour, strokeWidth: 1.2, strokeDasharray: '1 3.5' }
    : { stroke: colour, strokeWidth: isFilled ? 1.75 : 1.25 };
}

/** A line's value at one point in time. "idle": there was nothing to measure. "unknown": no data. */
export function formatLineValue(
  line: ChartLine,
  row: SampleRow | undefined,
  format: (value: number) => string,
): string {
  const value = seriesValueAt(row, line.series);
  if (value !== null) return format(value);
  if (!lineExistsAt(line, row)) return '–';
  return isIdle(line, row) ? 'idle' : 'unknown';
}

/** The curve's value at a time, which may come from a slightly earlier sample. `at` null: the latest value. */
export function formatNearestValue(
  line: ChartLine,
  { rows, at }: { rows: readonly SampleRow[]; at: number | null },
  format: (value: number) => string,
): string {
  const row = sampleRowAt(rows, at);
  if (row === undefined || seriesValueAt(row, line.series) !== null) return formatLineValue(line, row, format);
  const near = rows.filter(({ t }) => t <= row.t && row.t - t < MAX_JOINED_SAMPLE_GAP_MS);
  const isKnown = (one: SampleRow) => !areAllLinesUnknown([line], one);
  const joinedUntil = (near.findLast(isKnown) ?? row).t + MAX_JOINED_SAMPLE_GAP_MS;
  const next = rows.find((one) => one.t >= row.t && (isKnown(one) || one.t >= joinedUntil));
  // The next sample is not merely late: the curve is interrupted here.
  if (next !== undefined && !isKnown(next)) return formatLineValue(line, row, format);
  const measured = near.findLast((one) => seriesValueAt(one, line.series) !== null);
  return formatLineValue(line, measured ?? near.findLast((one) => isIdle(line, one)) ?? row, format);
}

export function lineExistsAt(line: MemberTenure, row: SampleRow | undefined): boolean {
  return row === undefined || wasMemberDuring(line, { fromUnixMs: row.t, toUnixMs: row.t });
}

function isIdle(line: ChartLine, row: SampleRow | undefined): boolean {
  return line.idleWhile !== undefined && seriesValueAt(row, line.idleWhile) !== null;
}

/** Whether all lines are unknown at this time. */
export function areAllLinesUnknown(lines: readonly ChartLine[], row: SampleRow): boolean {
  return (
    lines.every((line) => seriesValueAt(row, line.series) === null && !isIdle(line, row)) &&
    lines.some((line) => lineExistsAt(line, row))
  );
}

/** The recorded series that these charts need. */
export function seriesOfCharts(charts: readonly { readonly lines: readonly ChartLine[] }[]): string[] {
  const named = charts.flatMap(({ lines }) => lines).flatMap(({ series, idleWhile = series }) => [series, idleWhile]);
  return [...new Set(named)].filter(isSeriesKey);
}
