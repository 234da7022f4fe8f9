import { expect, it } from 'vitest';
import { seriesValueAt, columnsToSampleRows } from '../../live/rows.ts';
import { nodeColour } from '../../ui/node-colour.ts';
import { lineColourAt, themedChartLine } from '../chart-line.ts';
import { colouredCurvesOf } from '../curves.ts';
import { recorded } from '../recording-under-test.ts';
import { chartsOfSeries } from './cluster-specs.ts';
import { lagSpans, REACHED_SLOT_SERIES, withLagSeries } from './progress.ts';

const lines = ['a', 'b'].map((name) => ({ series: `${name}/decidedUpTo`, name, colour: '', group: null }));

function progress(a: (second: number) => number, b: (second: number) => number | null) {
  const seconds = Array.from({ length: 30 }, (_, at) => at);
  const series = { 'a/decidedUpTo': seconds.map(a), 'b/decidedUpTo': seconds.map(b) };
  const rows = withLagSeries(columnsToSampleRows({ atUnixMs: seconds.map((at) => at * 1000), series }));
  const spans = lagSpans({ rows, fromUnixMs: 0, toUnixMs: 29_000, notice: null }, [
    ...lines,
    themedChartLine(REACHED_SLOT_SERIES, 'committed', 'dim'),
  ]);
  return {
    last: lines.map((line) => seriesValueAt(rows.at(-1), line.series)),
    notes: spans.map((one) => `${one.fromUnixMs / 1000} ${one.text}`),
  };
}

it("the chart of the nodes' log positions shows no lag between nodes that were only sampled at different times", () => {
  expect(
    progress(
      (at) => at * 100,
      (at) => at * 100 + 90,
    ),
  ).toEqual({ last: [2900, 2900], notes: [] });
});

it("the chart of the nodes' log positions marks a node that is 50 slots behind in a log of a million", () => {
  expect(
    progress(
      () => 1e6,
      () => 1e6 - 50,
    ).notes,
  ).toEqual(['0 b: 50 slots behind']);
});

it("the chart of the nodes' log positions marks a node that steadily lags by less than two seconds", () => {
  expect(
    progress(
      (at) => 1e6 + at * 30,
      (at) => 1e6 + at * 30 - 50,
    ).notes,
  ).toEqual(['5 b: 50 slots behind']);
});

it("the chart of the nodes' log positions marks a lag as one period, even across a second in which only the lagging node reports", () => {
  const ahead = (at: number) => (at === 20 ? null : 100);
  expect(progress(() => 50, ahead).notes).toEqual(['0 a: 50 slots behind']);
});

it("the chart of the nodes' log positions dates a node's lag from when the node stopped advancing", () => {
  expect(
    progress(
      (at) => at,
      (at) => (at > 10 && at <= 20 ? 10 : at),
    ).notes,
  ).toEqual(['11 b: up to 10 slots behind']);
});

it("the chart of the nodes' log positions marks neither a restore from a backup nor a node without samples as lag", () => {
  expect(
    progress(
      (at) => at % 20,
      (at) => at % 20,
    ).notes,
  ).toEqual([]);
  expect(
    progress(
      (at) => at,
      (at) => (at > 10 ? null : at),
    ).notes,
  ).toEqual(['10 b: no samples']);
});

it('a host that ran two cluster members in turn gets one line in a chart, coloured like the member that it ran at each time', () => {
  const members = [1, 4].map((memberSlot) => ({
    memberSlot,
    nodeId: `n-${memberSlot}`,
    name: '',
    joinedAtUnixMs: memberSlot * 1000,
    hostId: 'h-1',
    hostName: 'db1',
  }));
  expect(chartsOfSeries(['h-1/cpuRatio'], members)).toMatchObject([{ title: 'Host CPU', lines: [{ name: 'db1' }] }]);
  const hosts = chartsOfSeries(['h-1/cpuRatio'], members).flatMap((chart) => chart.lines);
  expect(hosts.flatMap((line) => [2000, 5000, null].map((at) => lineColourAt(line, at)))).toEqual(
    [1, 4, 4].map(nodeColour),
  );
  const curves = hosts.flatMap((line) =>
    colouredCurvesOf(recorded({ 'h-1/cpuRatio': '111111' }), line, { bottom: 0, top: 1 }),
  );
  expect(curves.map(({ line, points }) => [line.colour, points[0]?.x, points.at(-1)?.x])).toEqual([
    [nodeColour(1), 0, 600],
    [nodeColour(4), 600, 1000],
  ]);
});

it("the chart of the nodes' log positions names all nodes that lack samples at the same time in one annotation", () => {
  const columns = {
    'a/decidedUpTo': '11.........11',
    'b/decidedUpTo': '111........11',
    'c/decidedUpTo': '1111111111111',
  };
  const spans = lagSpans(recorded(columns), [...lines, themedChartLine('c/decidedUpTo', 'c', 'dim')]);
  expect(spans.map(({ text }) => text)).toEqual(['a, b: no samples']);
});
