import type { ChartRecording } from '../live/recording.ts';
import { columnsToSampleRows } from '../live/rows.ts';

/** Each character is one row: a digit, or a dot for no value. */
export function recorded(columns: Readonly<Record<string, string>>, stepMs = 1000): ChartRecording {
  const series = Object.entries(columns).map(
    ([key, text]) => [key, text.split('').map((one) => (one === '.' ? null : Number(one)))] as const,
  );
  const atUnixMs = series[0]?.[1].map((_, at) => at * stepMs) ?? [];
  return {
    rows: columnsToSampleRows({ atUnixMs, series: Object.fromEntries(series) }),
    fromUnixMs: 0,
    toUnixMs: atUnixMs.at(-1) ?? 0,
    notice: null,
  };
}
