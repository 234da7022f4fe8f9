import { expect, it } from 'vitest';
import { formatNearestValue } from './chart-line.ts';
import { gapBridgePath, isolatedPointsPath, keepPeakSamples, curvePointsOf } from './curves.ts';
import { recorded } from './recording-under-test.ts';

const line = { series: 'a', name: 'a', colour: 'red', group: null, idleWhile: 'alive' };
const range = { bottom: 0, top: 5 };
const points = (a: string, alive = '') => curvePointsOf(recorded({ a, alive }), line, range);

it("a chart's curve connects samples across short gaps, and clamps values to the axis", () => {
  expect(points('0....4....9')).toEqual([
    { x: 0, y: 100 },
    { x: 500, y: 20 },
    { x: 1000, y: 0 },
  ]);
});

it("a chart's curve breaks at a long gap in its samples, and a separate SVG path bridges the gap", () => {
  const broken = points('0.........5');
  expect([isolatedPointsPath(broken), gapBridgePath(broken)]).toEqual(['M0,100h0M1000,0h0', 'M0,100L1000,0']);
});

it("a chart's curve breaks where a node was running but had no requests to measure", () => {
  expect(points('01.45', '11111').map(({ y }) => y)).toEqual([100, 80, null, 20, 0]);
});

it("a curve omits samples from before the chart's period", () => {
  expect(curvePointsOf({ ...recorded({ a: '15.' }), fromUnixMs: 1000 }, line, range)).toEqual([{ x: 0, y: 0 }]);
});

it('a chart keeps only the peak values of a long period, and all values of a short one', () => {
  const valuesAt = (stepMs: number) =>
    keepPeakSamples(recorded({ a: '155115..' }, stepMs), [line]).rows[0]?.columns['a']?.join('');
  expect([valuesAt(5000), valuesAt(1000)]).toEqual(['555555', '155115']);
});

it("a chart's legend shows the last sample's value if it is recent, and unknown if it is old", () => {
  const latest = (a: string) => formatNearestValue(line, { ...recorded({ a }), at: null }, String);
  expect([latest('7...'), latest('7.......')]).toEqual(['7', 'unknown']);
});
