import { expect, it } from 'vitest';
import { throughputPoints } from './drill-throughput.tsx';

it('keeps one bad second of a long drill, and omits the incomplete last second', () => {
  const seconds = Array.from({ length: 3001 }, (_, second) => ({ second, writes: 50, errors: 0, slowestMs: null }));
  Object.assign(seconds[1234] ?? {}, { writes: 0, errors: 7 });
  Object.assign(seconds[3000] ?? {}, { writes: 1 });
  const points = throughputPoints(seconds);
  expect(points.length).toBeLessThanOrEqual(600);
  expect(points.filter(({ writes }) => writes < 50)).toMatchObject([{ writes: 0, errors: 7 }]);
});
