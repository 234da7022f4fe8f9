/** The charts of a cluster, from what its clients get down to its hosts. */
import { metrics, splitSeriesKey } from '../../../electron/contract/metrics.ts';
import { nodeColour } from '../../ui/node-colour.ts';
import type { ChartLine } from '../chart-line.ts';
import { type ChartedMetric, metricLooks, units } from '../metric-looks.ts';
import type { ChartSpec } from '../use-chart.ts';
import { lagKey, lagSpans, withLag } from './progress.ts';

export interface ChartedMember {
  readonly memberSlot: number;
  readonly nodeId: string;
  readonly name: string;
  readonly hostId: string;
  readonly hostName: string;
}

/** A node that reports the second metric and not the first had nothing to measure. Earlier releases count no calls. */
const signsOfLife: Readonly<Record<string, string>> = {
  commitP99Ms: 'decidedUpTo',
  fsyncP99Ms: 'decidedUpTo',
  callP99Ms: 'connections',
};

/** One line for each node, or for each host. */
function chartOf(metric: ChartedMetric, members: readonly ChartedMember[]): ChartSpec {
  const isOfHost = metric in metrics.host;
  const sign = metric === 'slowestPeerMs' && members.length === 1 ? 'decidedUpTo' : signsOfLife[metric];
  const lines = members.map(({ memberSlot, nodeId, name, hostId, hostName }) => ({
    series: `${isOfHost ? hostId : nodeId}/${metric}`,
    name: isOfHost ? hostName : name,
    colour: nodeColour(memberSlot),
    group: memberSlot,
    ...(sign && { idleWhile: `${nodeId}/${sign}` }),
  }));
  return {
    ...metricLooks[metric],
    ...(metric === 'decidedUpTo' && { derive: withLag, annotate: lagSpans }),
    // While a node is replaced on its own host, that host has two members.
    lines: [...new Map(lines.map((line) => [line.series, line])).values()],
  };
}

/** One chart for each metric of these series. All nodes are drawn, for comparison. Leader and service have lanes instead. */
export function chartsOfSeries(series: readonly string[], members: readonly ChartedMember[]): ChartSpec[] {
  return [...new Set(series.map((key) => splitSeriesKey(key).metric))]
    .filter((metric): metric is ChartedMetric => Object.hasOwn(metricLooks, metric))
    .map((metric) => chartOf(metric, members));
}

function withMedian(spec: ChartSpec): ChartSpec {
  const lines = spec.lines.flatMap((line): ChartLine[] => [
    { ...line, part: 'p99' },
    { ...line, part: 'median', series: line.series.replace('P99', 'P50'), isMinor: true },
  ]);
  return { ...spec, unit: 'ms', remark: 'p99; dotted: median', lines };
}

/** For each place that shows charts, its groups by name. */
export function chartGroups(clusterId: string, members: readonly ChartedMember[]) {
  const of = (metric: ChartedMetric) => chartOf(metric, members);
  const total = (metric: ChartedMetric, name: string, colour: string): ChartLine => ({
    series: `${clusterId}/${metric}`,
    name,
    colour: `var(--color-${colour})`,
    group: null,
  });
  const calls = {
    ...metricLooks.callsPerSecond,
    lines: [total('callsPerSecond', 'all requests', 'accent'), total('writesPerSecond', 'writes', 'text')],
  };
  const errors = {
    ...units.rate,
    title: 'Errors',
    lines: [
      total('failedCallsPerSecond', 'failed requests', 'bad'),
      total('refusedHandshakesPerSecond', 'refused connections', 'text'),
    ],
  };
  const progress = of('decidedUpTo');
  const lagLines = progress.lines.map((line) => ({ ...line, series: lagKey(line.series) }));
  const lag = { ...units.count, title: 'Lag', unit: 'slots', derive: withLag, lines: lagLines };
  const service = [calls, errors, withMedian(of('callP99Ms'))];
  return {
    overview: { '': [progress, of('fsyncP99Ms'), of('cpuRatio')] },
    service: { '': service },
    lanes: {},
    clients: {
      '': service,
      Traffic: (['clientReceiveBytesPerSecond', 'clientSendBytesPerSecond', 'connections', 'watchers'] as const).map(
        of,
      ),
    },
    all: {
      Clients: service,
      Database: (['databaseBytes', 'quotaUsedRatio', 'residentBytes', 'keys', 'leases', 'watchers'] as const).map(of),
      Consensus: [withMedian(of('commitP99Ms')), of('slowestPeerMs'), progress, lag],
      Disk: [withMedian(of('fsyncP99Ms')), of('dataBytes'), of('diskUsedRatio')],
      Host: [of('cpuRatio'), of('memoryUsedRatio'), of('eventLoopLagMs')],
    },
  } satisfies Record<string, Record<string, ChartSpec[]>>;
}
