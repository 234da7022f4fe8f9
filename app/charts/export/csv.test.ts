import { expect, it } from 'vitest';
import { columnsToSampleRows } from '../../live/rows.ts';
import { chartToCsv, chartExportFileName } from './csv.ts';

const line = { colour: 'red', group: 1 };

it("a chart's CSV names series with their units, uses UTC, and leaves unknown values empty", () => {
  const lines = [
    { ...line, series: 'a', name: 'node-1', part: 'p99' },
    { ...line, series: 'b', name: '/srv/"a", b' },
  ];
  const atUnixMs = [Date.UTC(2026, 11, 17, 23, 51), Date.UTC(2026, 11, 17, 23, 51, 1)];
  const rows = columnsToSampleRows({ atUnixMs, series: { a: [1.5, 0], b: [null, 2] } });
  expect(chartToCsv({ unit: 'ms', lines, recording: { rows, fromUnixMs: 0, toUnixMs: 0, notice: null } })).toBe(
    'time (UTC),node-1 p99 (ms),"/srv/""a"", b (ms)"\r\n2026-12-17T23:51:00.000Z,1.5,\r\n2026-12-17T23:51:01.000Z,0,2\r\n',
  );
});

it("a chart's export file is named after the subject, the chart and the start time", () => {
  const recording = { rows: [], fromUnixMs: Date.UTC(2026, 11, 17, 23, 51), toUnixMs: 0, notice: null };
  expect(chartExportFileName('orders-eu', { title: 'Commit latency', recording }, 'csv')).toBe(
    'orders-eu-commit-latency-2026-12-17T235100Z.csv',
  );
});
