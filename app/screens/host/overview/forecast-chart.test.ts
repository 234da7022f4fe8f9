import { expect, it } from 'vitest';
import { columnsToSampleRows } from '../../../live/rows.ts';
import { type DiskFillForecast, diskForecastCurve } from './forecast-chart.tsx';

const filling: DiskFillForecast = {
  kind: 'fills',
  fullAtUnixMs: 300,
  earliestUnixMs: 200,
  latestUnixMs: 500,
  observedMs: 100,
};
const rows = columnsToSampleRows({ atUnixMs: [0, 50, 100, 110], series: { disk: [0.4, null, 0.5, null] } });

it('the disk forecast curve runs from the last known value to a full disk, with a range', () => {
  const curve = diskForecastCurve(rows, 'disk', filling);
  expect(curve.map(({ t, used }) => [t, used])).toEqual([
    [0, 0.4],
    [50, null],
    [100, 0.5],
    [200, null],
    [300, null],
    [500, null],
  ]);
  expect(curve.slice(2).map(({ expected }) => expected)).toEqual([0.5, 0.75, 1, 1]);
  expect(curve.slice(2).map(({ possible }) => possible)).toEqual([
    [0.5, 0.5],
    [0.625, 1],
    [0.75, 1],
    [1, 1],
  ]);
});

it('the disk forecast curve is empty without measurements', () => {
  expect(diskForecastCurve(rows.slice(1, 2), 'disk', filling)).toEqual([]);
});
