/** The data of a chart for files and tables. */
import type { Recording } from '../../live/recording.ts';
import type { Range, Spike } from '../axes.ts';
import { type ChartLine, lineName } from '../chart-line.ts';
import type { ChartSpec } from '../use-chart.ts';

export interface ChartData extends Range, Pick<ChartSpec, 'limit' | 'annotate'> {
  readonly title: string;
  readonly unit: string;
  readonly lines: readonly ChartLine[];
  readonly format: (value: number) => string;
  /** The highest value, if it is above the axis. */
  readonly spike: Spike | null;
  readonly recording: Recording;
  /** What the curves show of it. */
  readonly drawn: Recording;
}

/** "node-1 p99 (ms)". */
export function columnName({ unit }: Pick<ChartData, 'unit'>, line: ChartLine): string {
  return `${lineName(line)} (${unit})`;
}

/** "orders-eu-commit-latency-2026-12-17T235100Z.csv": subject, chart and start of the range. */
export function fileName(subject: string, chart: Pick<ChartData, 'title' | 'recording'>, extension: string): string {
  const from = new Date(chart.recording.fromUnixMs).toISOString().slice(0, 19).replaceAll(':', '');
  const name = `${subject} ${chart.title}`.toLowerCase().replace(/[^a-z0-9]+/g, '-');
  return `${name}-${from}Z.${extension}`;
}
