import { seriesValueAt } from '../../live/rows.ts';
import { formatCsv } from '../../words/csv.ts';
import { type ChartLine, chartLineName } from '../chart-line.ts';
import type { Chart } from '../use-chart.ts';

/** A chart as CSV (RFC 4180): one row per sample time, one column per line, times in UTC. Unknown values are empty. */
export function chartToCsv(chart: Pick<Chart, 'unit' | 'lines' | 'recording'>): string {
  const header = ['time (UTC)', ...chart.lines.map((line) => csvColumnName(chart, line))];
  const rows = chart.recording.rows.map((row) => [
    new Date(row.t).toISOString(),
    ...chart.lines.map((line) => String(seriesValueAt(row, line.series) ?? '')),
  ]);
  return formatCsv([header, ...rows]);
}

/** "node-1 p99 (ms)". */
export function csvColumnName({ unit }: Pick<Chart, 'unit'>, line: ChartLine): string {
  return `${chartLineName(line)} (${unit})`;
}

/** "orders-eu-commit-latency-2026-12-17T235100Z.csv": subject, chart and start of the range. */
export function chartExportFileName(
  subject: string,
  chart: Pick<Chart, 'title' | 'recording'>,
  extension: string,
): string {
  const from = new Date(chart.recording.fromUnixMs).toISOString().slice(0, 19).replaceAll(':', '');
  const name = `${subject} ${chart.title}`.toLowerCase().replace(/[^a-z0-9]+/g, '-');
  return `${name}-${from}Z.${extension}`;
}
