/**
 * History as rows for charts: one row per sample time, with all series of a screen. Rows are immutable, so charts can
 * be memoised. There are at most `MAX_CHART_POINTS`: rows that are closer together are merged.
 */
import { mergeSampleValues, splitSeriesKey } from '../../electron/contract/monitoring/metrics.ts';
import type { SeriesBatch } from '../../electron/contract/monitoring/series.ts';

export const MAX_CHART_POINTS = 600;

type Columns = Pick<SeriesBatch, 'atUnixMs' | 'series'>;

/**
 * One point in time. Its values stay in the columns in which they arrived, because creating an object per row takes ten
 * times as long.
 */
export interface SampleRow {
  /** Unix milliseconds on the engine's clock. */
  readonly t: number;
  readonly columns: Columns['series'];
  /** The position of the row's values in each column. */
  readonly index: number;
}

/** The value of a series in this row. null: unknown. */
export function seriesValueAt(row: SampleRow | undefined, series: string): number | null {
  return row?.columns[series]?.[row.index] ?? null;
}

export function columnsToSampleRows({ atUnixMs, series }: Columns): SampleRow[] {
  return atUnixMs.map((t, index) => ({ t, columns: series, index }));
}

/** Adds a batch, and drops rows that are older than `windowMs` before the newest. */
export function applySeriesBatch(
  rows: readonly SampleRow[],
  batch: Columns & Pick<SeriesBatch, 'reset'>,
  windowMs: number,
): readonly SampleRow[] {
  const bucketMs = windowMs / MAX_CHART_POINTS;
  const next: SampleRow[] = batch.reset ? [] : [...rows];
  for (const row of columnsToSampleRows(batch)) {
    const last = next.at(-1);
    if (last !== undefined && Math.floor(last.t / bucketMs) === Math.floor(row.t / bucketMs))
      next[next.length - 1] = merge(last, row);
    else next.push(row);
  }
  const newest = next.at(-1)?.t ?? 0;
  const first = next.findIndex((row) => row.t > newest - windowMs);
  return first > 0 ? next.slice(first) : next;
}

function merge(earlier: SampleRow, later: SampleRow): SampleRow {
  const columns: Record<string, (number | null)[]> = {};
  for (const key of Object.keys({ ...earlier.columns, ...later.columns }))
    columns[key] = [
      mergeSampleValues(splitSeriesKey(key).metric, seriesValueAt(earlier, key), seriesValueAt(later, key)),
    ];
  return { t: later.t, columns, index: 0 };
}

/** The row nearest to a time, or the newest if `atUnixMs` is null. undefined: there are no rows. */
export function sampleRowAt(rows: readonly SampleRow[], atUnixMs: number | null): SampleRow | undefined {
  if (atUnixMs === null) return rows.at(-1);
  let low = 0;
  let high = rows.length - 1;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((rows[middle]?.t ?? 0) < atUnixMs) low = middle + 1;
    else high = middle;
  }
  const [before, after] = [rows[low - 1], rows[low]];
  return before !== undefined && after !== undefined && atUnixMs - before.t < after.t - atUnixMs ? before : after;
}

/** A period in which a value did not change. */
export interface ValuePeriod<T> {
  readonly value: T;
  readonly fromUnixMs: number;
  readonly toUnixMs: number;
}

/**
 * Groups rows into periods with the same `valueOf`, oldest first and without gaps. The last one ends at the newest row.
 */
export function groupIntoValuePeriods<T>(
  rows: readonly SampleRow[],
  valueOf: (row: SampleRow) => T,
): readonly ValuePeriod<T>[] {
  const found: { value: T; fromUnixMs: number; toUnixMs: number }[] = [];
  for (const row of rows) {
    const value = valueOf(row);
    const last = found.at(-1);
    if (last !== undefined) last.toUnixMs = row.t;
    if (last === undefined || last.value !== value) found.push({ value, fromUnixMs: row.t, toUnixMs: row.t });
  }
  return found;
}
