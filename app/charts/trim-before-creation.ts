/** A new cluster's time axis begins at the cluster's creation, and grows. */
import type { ChartRecording } from '../live/recording.ts';
import { seriesValueAt } from '../live/rows.ts';

/** An upper bound on the time to install a cluster. Missing data after that is shown as unknown. */
const SETUP_MS = 10 * 60_000;
/** The axis also skips the installation if the period begins less than this long after the cluster's creation. */
const PASSING_MS = 60_000;

/** When the cluster or host began to work, taken from the first value of `series`. Falls back to the creation time. */
export function seriesStartTime({ rows, fromUnixMs }: ChartRecording, createdAtUnixMs: number, series: string): number {
  const first = rows.find((row) => seriesValueAt(row, series) !== null)?.t ?? createdAtUnixMs;
  return fromUnixMs < createdAtUnixMs + PASSING_MS && first < createdAtUnixMs + SETUP_MS ? first : createdAtUnixMs;
}

export function trimBeforeCreation(recording: ChartRecording, createdAtUnixMs: number, series: string): ChartRecording {
  const { rows, fromUnixMs, toUnixMs } = recording;
  const createdAt = Math.min(seriesStartTime(recording, createdAtUnixMs, series), toUnixMs - 1000);
  return createdAt <= fromUnixMs
    ? recording
    : { ...recording, fromUnixMs: createdAt, rows: rows.filter(({ t }) => t >= createdAt) };
}
