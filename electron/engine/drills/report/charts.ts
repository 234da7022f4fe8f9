/** Charts of a drill over time, with its faults shaded. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { DrillMetrics, DrillOutcome, DrillReportSvg } from '../../../contract/drills/drills.ts';
import { svgCaption, svgElement, svgPicture, DRILL_CHART_WIDTH } from './markup.ts';

const LEFT = 48;
const RIGHT = DRILL_CHART_WIDTH - 20;
const TOP = 8;
const BOTTOM = 88;
const AXIS_HEIGHT = 20;
const LANE_HEIGHT = 28;
const MAX_LANES = 12;
const MAX_TITLE = 80;
const TICK_SECONDS = [1, 2, 5, 10, 30, 60, 120, 300];
const MAX_TICKS = 12;
/**
 * A gap is marked if it lasts at least `ms`, `paces` times the mean time between writes in the busiest second, and
 * `shareOfLongest` of the longest gap.
 */
const MARKED_GAP = { paces: 5, shareOfLongest: 0.2, ms: 50 };

type Charted = Pick<DrillOutcome, 'figures' | 'faults'>;

export function writesChart(run: Charted, title = 'Acknowledged writes per second'): DrillReportSvg {
  const { seconds, writeGaps } = run.figures;
  const values = seconds.map(({ writes }) => writes);
  const [longest] = writeGaps;
  if (longest === undefined) return drawBars(run, title, { values });
  const x = scaleOf(run);
  const longestMs = longest.toMs - longest.fromMs;
  const paceMs = 1000 / Math.max(1, ...values);
  const markedMs = Math.max(MARKED_GAP.ms, MARKED_GAP.paces * paceMs, MARKED_GAP.shareOfLongest * longestMs);
  const marks = writeGaps
    .filter((gap) => gap === longest || gap.toMs - gap.fromMs >= markedMs)
    .flatMap(({ fromMs, toMs }) => {
      const place = { x: x(fromMs), width: Math.max(2, x(toMs) - x(fromMs)) };
      return [
        svgElement('rect', { ...place, class: 'gap', y: TOP, height: BOTTOM - TOP }),
        svgElement('rect', { ...place, class: 'bad', y: BOTTOM - 4, height: 8 }),
      ];
    });
  const place = { left: x(longest.fromMs), right: x(longest.toMs), y: BOTTOM + AXIS_HEIGHT + 12 };
  const footnote = svgCaption(`red: write downtime, at most ${formatDuration(longestMs)}`, place);
  return drawBars(run, title, { values, marks, footnote });
}

export function drillChartsOf(run: Charted): DrillReportSvg[] {
  const ofThroughput = (picture: DrillReportSvg) => ({ ...picture, isOfThroughput: true });
  return [
    ...(run.faults.length > 0 ? [ofThroughput(faultLanes(run))] : []),
    ...probeCharts(run),
    ofThroughput(writesChart(run)),
    barChart(run, 'Slowest request in each second, including timeouts, ms', 'slowestMs'),
    ...(run.figures.errors > 0 ? [ofThroughput(barChart(run, 'Failed requests per second', 'errors'))] : []),
  ];
}

export function probeCharts(run: Charted): DrillReportSvg[] {
  const x = scaleOf(run);
  return (run.figures.probes ?? []).map(({ name, slowestMs, outages }) => {
    const marks = outages.map(({ state, fromMs, toMs }) =>
      svgElement('rect', {
        class: state,
        x: x(fromMs),
        y: TOP,
        width: Math.max(2, x(toMs) - x(fromMs)),
        height: BOTTOM - TOP,
      }),
    );
    return drawBars(run, `Probe ${name}: response time of successful attempts, ms; red while bad, grey while unknown`, {
      values: slowestMs,
      marks,
    });
  });
}

function barChart(run: Charted, title: string, figure: keyof DrillMetrics['seconds'][number]): DrillReportSvg {
  const values = run.figures.seconds.map((second) => second[figure] ?? 0);
  return drawBars(run, title, { values, isBad: figure === 'errors' });
}

interface Bars {
  /** One for each second. */
  readonly values: readonly number[];
  readonly isBad?: boolean;
  /** Shapes in front of the bars. */
  readonly marks?: readonly string[];
  /** A line of text below the time axis. */
  readonly footnote?: string;
}

function drawBars(run: Charted, title: string, { values, isBad, marks = [], footnote = '' }: Bars): DrillReportSvg {
  const most = Math.ceil(Math.max(1, ...values));
  const x = scaleOf(run);
  const slot = x(1000) - x(0);
  const bars = values.flatMap((value, second) => {
    const height = Math.max(1, (value / most) * (BOTTOM - TOP));
    const place = { x: x(second * 1000), y: BOTTOM - height, width: slot > 6 ? slot - 2 : slot, height };
    return value === 0 ? [] : [svgElement('rect', isBad ? { ...place, class: 'bad' } : place)];
  });
  const shades = run.faults.flatMap(({ fromMs, toMs }) => {
    const place = { x: x(fromMs), y: 0, width: Math.max(2, x(toMs) - x(fromMs)) };
    return [
      svgElement('rect', { ...place, class: 'shade', height: BOTTOM }),
      svgElement('rect', { ...place, class: 'fault', height: 3 }),
    ];
  });
  const label = (value: number, y: number) =>
    svgElement('text', { x: LEFT - 8, y, 'text-anchor': 'end' }, String(value));
  return svgPicture(title, BOTTOM + AXIS_HEIGHT * (footnote ? 2 : 1), [
    ...timeAxis(run, BOTTOM),
    ...bars,
    ...marks,
    ...shades,
    footnote,
    label(most, TOP + 6),
    label(0, BOTTOM),
  ]);
}

/** One lane for each fault. Repetitions of a fault share a lane. */
function faultLanes(run: Charted): DrillReportSvg {
  const x = scaleOf(run);
  const named = new Set([...new Set(run.faults.map(({ title }) => title))].slice(0, MAX_LANES));
  const lanes = [...Map.groupBy(run.faults, ({ title }) => (named.has(title) ? title : 'other faults'))];
  const shapes = lanes.flatMap(([title, periods], lane) => {
    const y = lane * LANE_HEIGHT + 13;
    const text = title.length > MAX_TITLE ? `${title.slice(0, MAX_TITLE)}…` : title;
    return periods
      .map(({ fromMs, toMs }) =>
        svgElement('rect', {
          class: 'fault',
          x: x(fromMs),
          y: y + 4,
          width: Math.max(2, x(toMs) - x(fromMs)),
          height: 6,
        }),
      )
      .concat(svgCaption(text, { left: x(periods[0]?.fromMs ?? 0), right: x(periods.at(-1)?.toMs ?? 0), y }));
  });
  const bottom = lanes.length * LANE_HEIGHT;
  return svgPicture('Faults, shaded in the charts below', bottom + AXIS_HEIGHT, [...timeAxis(run, bottom), ...shapes]);
}

/** Converts milliseconds to an x coordinate. */
function scaleOf({ figures }: Charted): (ms: number) => number {
  const lastsMs = 1000 * Math.max(1, figures.seconds.length);
  return (ms) => LEFT + Math.min(1, ms / lastsMs) * (RIGHT - LEFT);
}

function timeAxis(run: Charted, bottom: number): string[] {
  const { length } = run.figures.seconds;
  const every = TICK_SECONDS.find((seconds) => length / seconds <= MAX_TICKS) ?? 600;
  const shapes = [svgElement('line', { x1: LEFT, x2: RIGHT, y1: bottom, y2: bottom })];
  for (let second = 0; second <= length; second += every) {
    const x = scaleOf(run)(second * 1000);
    shapes.push(
      svgElement('line', { x1: x, x2: x, y1: bottom, y2: bottom + 4 }),
      svgElement(
        'text',
        { x, y: bottom + 16, 'text-anchor': 'middle' },
        every < 60 ? `${second} s` : `${second / 60} min`,
      ),
    );
  }
  return shapes;
}
