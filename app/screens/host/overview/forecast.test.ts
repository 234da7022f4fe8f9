import { expect, it } from 'vitest';
import { diskForecastText } from './forecast.ts';

const HOUR_MS = 3_600_000;

it('the disk forecast rounds the time until the disk is full, or says why there is no forecast', () => {
  const fills = (hours: readonly [number, number, number]) => {
    const [fullAtUnixMs = 0, earliestUnixMs = 0, latestUnixMs = 0] = hours.map((hour) => hour * HOUR_MS);
    return diskForecastText({ kind: 'fills', fullAtUnixMs, earliestUnixMs, latestUnixMs, observedMs: 24 * HOUR_MS }, 0);
  };
  expect(fills([5, 4, 7]).text).toBe('in about 5 h (4 h to 7 h)');
  expect(fills([75, 60, 100]).text).toBe('in about 3 d (3 d to 4 d)');
  expect(fills([75, 74, 76]).text).toBe('in about 3 d');
  expect(fills([5, 4, 7]).basis).toMatch(/last 24 h/);
  expect(diskForecastText({ kind: 'none', why: 'it is not filling up' }, 0).text).toBe('it is not filling up');
});
