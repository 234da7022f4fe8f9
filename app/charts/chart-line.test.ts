import { expect, it } from 'vitest';
import { columnsToSampleRows } from '../live/rows.ts';
import { formatLineValue, areAllLinesUnknown, formatNearestValue } from './chart-line.ts';
import { recorded } from './recording-under-test.ts';

const line = { series: 'n/fsyncP99Ms', name: 'node-1', colour: 'red', group: 1, idleWhile: 'n/decidedUpTo' };

it.each([
  [{ 'n/fsyncP99Ms': [2], 'n/decidedUpTo': [9] }, '2 ms'],
  [{ 'n/fsyncP99Ms': [null], 'n/decidedUpTo': [9] }, 'idle'],
  [{ 'n/fsyncP99Ms': [null], 'n/decidedUpTo': [null] }, 'unknown'],
  [{}, 'unknown'],
])('a chart line with the samples %j shows its value as "%s"', (series, words) => {
  const [row] = columnsToSampleRows({ atUnixMs: [1], series });
  expect(formatLineValue(line, row, (value) => `${value} ms`)).toBe(words);
});

it("a chart shows a node's missing value as unknown only while the node is a member", () => {
  const member = { ...line, joinedAtUnixMs: 2, leftAtUnixMs: 4 };
  const rows = columnsToSampleRows({ atUnixMs: [1, 3, 5], series: {} });
  expect(rows.map((row) => formatLineValue(member, row, String))).toEqual(['–', 'unknown', '–']);
  expect(rows.map((row) => areAllLinesUnknown([member], row))).toEqual([false, true, false]);
});

it.each([
  ['7...8', '7'],
  ['7...', '7'],
  ['7.........8', 'unknown'],
  ['7.........', 'unknown'],
])('a chart of the samples %s (a dot is a gap) shows, at the third one, %s', (values, text) => {
  expect(formatNearestValue(line, { ...recorded({ [line.series]: values }), at: 2000 }, String)).toBe(text);
});
