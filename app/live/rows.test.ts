import { describe, expect, it } from 'vitest';
import {
  applySeriesBatch,
  seriesValueAt,
  groupIntoValuePeriods,
  MAX_CHART_POINTS,
  type SampleRow,
  sampleRowAt,
  columnsToSampleRows,
} from './rows.ts';

const WINDOW_MS = 300_000;

const batchOf = (reset: boolean, atUnixMs: number[], column: (number | null)[], key = 'n-1/commitP99Ms') => ({
  reset,
  atUnixMs,
  series: { [key]: column },
});

describe('adding a batch of samples to a live chart', () => {
  it("replaces the chart's rows if the batch is marked as a reset, and appends to them otherwise", () => {
    const first = applySeriesBatch(
      columnsToSampleRows({ atUnixMs: [1], series: {} }),
      batchOf(true, [1000, 2000], [1, 2]),
      WINDOW_MS,
    );
    const second = applySeriesBatch(first, batchOf(false, [3000], [3]), WINDOW_MS);
    expect(second.map((row) => [row.t, seriesValueAt(row, 'n-1/commitP99Ms')])).toEqual([
      [1000, 1],
      [2000, 2],
      [3000, 3],
    ]);
    expect(first).toHaveLength(2);
  });

  it("drops rows that are older than the chart's time window", () => {
    const rows = applySeriesBatch([], batchOf(true, [0, 1000, 400_000], [1, 2, 3]), WINDOW_MS);
    expect(rows.map((row) => row.t)).toEqual([400_000]);
  });

  it('never keeps more rows than a chart may have points', () => {
    let rows: readonly SampleRow[] = [];
    for (let second = 0; second < 5_000; second += 1)
      rows = applySeriesBatch(rows, batchOf(false, [second * 1000], [second]), 3_600_000);
    expect(rows.length).toBeLessThanOrEqual(MAX_CHART_POINTS + 1);
    expect(rows.at(-1)?.t).toBe(4_999_000);
  });

  it('merges several samples into one row with the highest latency, the latest count, and known values over unknown ones', () => {
    const key = 'n-1/decidedUpTo';
    const rows = applySeriesBatch(
      [],
      { reset: true, atUnixMs: [6000, 7000, 8000], series: { 'n-1/commitP99Ms': [9, 4, null], [key]: [1, 2, 3] } },
      3_600_000,
    );
    expect(rows.map((row) => [row.t, seriesValueAt(row, 'n-1/commitP99Ms'), seriesValueAt(row, key)])).toEqual([
      [8000, 9, 3],
    ]);
  });

  it.each([
    ['c-1/clientService', [2, 0, 2], 0],
    ['c-1/leader', [1, 0, 3], 0],
    ['c-1/leader', [1, 1, 3], 3],
    ['c-1/failedCallsPerSecond', [0, 40, 0], 40],
  ])('merges the %s samples %j into one row with the value %i', (key, column, kept) => {
    const rows = applySeriesBatch([], batchOf(false, [6000, 7000, 8000], column, key), 3_600_000);
    expect(rows.map((row) => seriesValueAt(row, key))).toEqual([kept]);
  });

  it('keeps an unknown value as null', () => {
    const [row] = applySeriesBatch([], batchOf(true, [1000], [null]), WINDOW_MS);
    expect([row?.t, seriesValueAt(row, 'n-1/commitP99Ms')]).toEqual([1000, null]);
  });
});

describe('groupIntoValuePeriods', () => {
  it('joins consecutive equal values into periods with no gaps between them', () => {
    const rows = applySeriesBatch(
      [],
      batchOf(true, [1000, 2000, 3000, 4000, 5000], [1, 1, null, 2, 2], 'c/leader'),
      WINDOW_MS,
    );
    expect(groupIntoValuePeriods(rows, (row) => seriesValueAt(row, 'c/leader'))).toEqual([
      { value: 1, fromUnixMs: 1000, toUnixMs: 3000 },
      { value: null, fromUnixMs: 3000, toUnixMs: 4000 },
      { value: 2, fromUnixMs: 4000, toUnixMs: 5000 },
    ]);
  });
});

describe('sampleRowAt', () => {
  const rows = columnsToSampleRows({ atUnixMs: [1000, 2000, 4000], series: {} });

  it.each([
    [0, 1000],
    [1400, 1000],
    [1600, 2000],
    [2900, 2000],
    [3100, 4000],
    [9999, 4000],
    [null, 4000],
  ])('returns the nearest row to the time %s, which is at %s', (wanted, found) => {
    expect(sampleRowAt(rows, wanted)?.t).toBe(found);
  });

  it('finds nothing if there are no rows', () => {
    expect(sampleRowAt([], 1000)).toBeUndefined();
  });
});
