/**
 * Reduces the number of points but keeps the shape. The time axis is divided into equal intervals with two rows each.
 * Each series puts its lowest and highest value of an interval into these rows, in their original order. So even a
 * spike of one second stays visible (a mean would hide slow syncs), and all series share one time axis. If a series
 * has no values in one half of an interval, that row stays unknown. A state, such as the leader, is merged within each
 * half by its metric's rule.
 */
import { type SampleMergeRule, sampleMergeRuleOf, splitSeriesKey } from './metrics.ts';
import type { SeriesBatch } from './series.ts';

type Columns = Pick<SeriesBatch, 'atUnixMs' | 'series'>;

/** Series with a common time axis. NaN: unknown. */
export interface RawSeriesColumns {
  readonly atUnixMs: Float64Array;
  readonly series: ReadonlyMap<string, Float64Array>;
}

interface Span {
  readonly start: number;
  readonly middle: number;
  readonly end: number;
}

/**
 * Returns at most `maxPoints` rows (at least 2). Shorter columns are returned unchanged. `mean`: each row is the
 * mean of its half of an interval instead, except for states.
 */
export function downsample(columns: RawSeriesColumns, maxPoints: number, mean = false): Columns {
  const { atUnixMs, series } = columns;
  const length = atUnixMs.length;
  if (length <= maxPoints) return toSeriesColumns(columns);
  const buckets = Math.max(1, Math.floor(maxPoints / 2));
  const spans = Array.from({ length: buckets }, (_, bucket) => {
    const start = Math.floor((bucket * length) / buckets);
    const end = Math.floor(((bucket + 1) * length) / buckets);
    return { start, middle: Math.floor((start + end) / 2), end };
  });
  return {
    atUnixMs: spans.flatMap(({ start, middle }) => [atUnixMs[start] ?? 0, atUnixMs[middle] ?? 0]),
    series: Object.fromEntries(
      [...series].map(([key, values]) => {
        const rule = sampleMergeRuleOf(splitSeriesKey(key).metric);
        const merge = rule.isState ? states : mean ? means : extremes;
        return [key, spans.flatMap((span) => merge(values, span, rule).map(orNull))];
      }),
    ),
  };
}

/** Returns all rows. */
export function toSeriesColumns({ atUnixMs, series }: RawSeriesColumns): Columns {
  return {
    atUnixMs: [...atUnixMs],
    series: Object.fromEntries([...series].map(([key, values]) => [key, Array.from(values, orNull)])),
  };
}

function orNull(value: number): number | null {
  return Number.isNaN(value) ? null : value;
}

function knownHalves(values: Float64Array, { start, middle, end }: Span): Float64Array[] {
  return [values.subarray(start, middle), values.subarray(middle, end)].map((half) =>
    half.filter((value) => !Number.isNaN(value)),
  );
}

function means(values: Float64Array, span: Span): number[] {
  return knownHalves(values, span).map((half) => half.reduce((sum, value) => sum + value, 0) / half.length);
}

function states(values: Float64Array, span: Span, { low }: SampleMergeRule): number[] {
  return knownHalves(values, span).map((half) => half.reduce((kept, value) => low(kept, value), half[0] ?? Number.NaN));
}

function extremes(values: Float64Array, span: Span): [number, number] {
  let lowest = Number.NaN;
  let highest = Number.NaN;
  let lowestAt = 0;
  let highestAt = 0;
  for (let at = span.start; at < span.end; at++) {
    const value = values[at] ?? Number.NaN;
    if (Number.isNaN(value)) continue;
    if (!(value >= lowest)) [lowest, lowestAt] = [value, at];
    if (!(value <= highest)) [highest, highestAt] = [value, at];
  }
  if (!isKnown(values, span.start, span.middle)) return [Number.NaN, highest];
  if (!isKnown(values, span.middle, span.end)) return [highest, Number.NaN];
  return lowestAt <= highestAt ? [lowest, highest] : [highest, lowest];
}

function isKnown(values: Float64Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (!Number.isNaN(values[at] ?? Number.NaN)) return true;
  return false;
}
