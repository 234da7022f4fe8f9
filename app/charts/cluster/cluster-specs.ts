/** The charts of a cluster, ordered from client-facing metrics down to host metrics. */
import type { MembershipPeriod } from '../../../electron/contract/monitoring/history.ts';
import {
  type MetricName,
  metricNamed,
  metricDefinitions,
  splitSeriesKey,
} from '../../../electron/contract/monitoring/metrics.ts';
import { nodeColour } from '../../ui/node-colour.ts';
import { type ChartLine, themedChartLine } from '../chart-line.ts';
import { chartStyleOf } from '../chart-styles.ts';
import type { ChartSpec } from '../use-chart.ts';
import { lagSeriesKey, lagSpans, REACHED_SLOT_SERIES, withLagSeries } from './progress.ts';

/** Maps a metric to a second metric that shows that the node is alive. A node that reports only the second is idle. */
const signsOfLife: Readonly<Record<string, string>> = {
  commitP99Ms: 'decidedUpTo',
  fsyncP99Ms: 'decidedUpTo',
  callP99Ms: 'connections',
};

/** One line for each node, or for each host. */
export function chartOfMetric(metric: MetricName, members: readonly MembershipPeriod[]): ChartSpec {
  const isOfHost = metric in metricDefinitions.host;
  const sign = metric === 'slowestPeerMs' && members.length === 1 ? 'decidedUpTo' : signsOfLife[metric];
  const lines = new Map<string, ChartLine>();
  for (const member of members) {
    const series = `${isOfHost ? member.hostId : member.nodeId}/${metric}`;
    const former = lines.get(series);
    lines.set(series, {
      series,
      name: isOfHost ? member.hostName : member.name,
      colour: nodeColour(member.memberSlot),
      group: member.memberSlot,
      // A host on which a node was replaced has one line for both members.
      joinedAtUnixMs: (former ?? member).joinedAtUnixMs,
      ...(former && {
        formerColours: [
          ...(former.formerColours ?? []),
          { colour: former.colour, untilUnixMs: member.joinedAtUnixMs ?? 0 },
        ],
      }),
      leftAtUnixMs: member.leftAtUnixMs,
      ...(sign && { idleWhile: `${member.nodeId}/${sign}` }),
    });
  }
  const chart = { ...chartStyleOf(metric), lines: [...lines.values()] };
  if (metric !== 'decidedUpTo') return chart;
  // This line is drawn over the lines of the nodes that are in sync, so a node's colour shows only where it lags.
  const reached = { ...themedChartLine(REACHED_SLOT_SERIES, 'committed', 'dim'), isFilled: true } as const;
  return { ...chart, lines: [...chart.lines, reached], derive: withLagSeries, annotate: lagSpans };
}

/** One chart for each metric in `series`, with all nodes for comparison. Leader and availability are shown as lanes instead. */
export function chartsOfSeries(series: readonly string[], members: readonly MembershipPeriod[]): ChartSpec[] {
  return [...new Set(series.map((key) => splitSeriesKey(key).metric))]
    .filter((metric): metric is MetricName => metricNamed(metric)?.title !== undefined)
    .map((metric) => chartOfMetric(metric, members));
}

function withMedian(spec: ChartSpec): ChartSpec {
  const lines = spec.lines.flatMap((line): ChartLine[] => [
    { ...line, part: 'p99' },
    { ...line, part: 'median', series: line.series.replace('P99', 'P50'), isMinor: true },
  ]);
  return { ...spec, unit: 'ms', lines };
}

const totalOf = (clusterId: string) => (metric: MetricName, name: string, colour: string) =>
  themedChartLine(`${clusterId}/${metric}`, name, colour);

/** The one chart that shows what an incident did to clients. */
export function clientRequestsChart(clusterId: string): ChartSpec {
  const total = totalOf(clusterId);
  return {
    ...chartStyleOf('callsPerSecond'),
    title: 'Client requests',
    lines: [
      { ...total('callsPerSecond', 'all', 'accent'), isFilled: true },
      total('writesPerSecond', 'acknowledged writes', 'dim'),
      { ...total('failedCallsPerSecond', 'failed', 'bad'), isFilled: true },
    ],
  };
}

/** For each place that shows charts, its groups by name. */
export function clusterChartGroups(clusterId: string, members: readonly MembershipPeriod[]) {
  const of = (metric: MetricName) => chartOfMetric(metric, members);
  const each = (...names: MetricName[]) => names.map(of);
  const total = totalOf(clusterId);
  const requests: ChartSpec = {
    ...chartStyleOf('callsPerSecond'),
    lines: [{ ...total('callsPerSecond', 'all', 'accent'), isFilled: true }, total('writesPerSecond', 'writes', 'dim')],
  };
  const errors: ChartSpec = {
    ...chartStyleOf('failedCallsPerSecond'),
    title: 'Errors',
    lines: [
      { ...total('failedCallsPerSecond', 'requests', 'bad'), isFilled: true },
      total('refusedHandshakesPerSecond', 'connections', 'dim'),
    ],
  };
  const progress = of('decidedUpTo');
  const lagLines = progress.lines.slice(0, -1).map((line) => ({ ...line, series: lagSeriesKey(line.series) }));
  const lag = {
    ...chartStyleOf('decidedUpTo'),
    title: 'Lag',
    isCounter: false,
    derive: withLagSeries,
    lines: lagLines,
  };
  return {
    overview: { '': [requests, errors, of('callP99Ms'), progress, ...each('fsyncP99Ms', 'cpuRatio')] },
    lanes: {},
    standby: {
      '': [...each('standbyLagMs', 'standbyVerifiedMs', 'databaseBytes'), progress, ...each('fsyncP99Ms', 'cpuRatio')],
    },
    clients: { '': each('clientReceiveBytesPerSecond', 'clientSendBytesPerSecond', 'connections') },
    all: {
      Clients: [requests, errors, withMedian(of('callP99Ms'))],
      Database: each('databaseBytes', 'quotaUsedRatio', 'residentBytes', 'keys', 'leases', 'watchers'),
      Consensus: [withMedian(of('commitP99Ms')), of('slowestPeerMs'), progress, lag],
      Disk: [withMedian(of('fsyncP99Ms')), ...each('dataBytes', 'diskUsedRatio')],
      Host: each('cpuRatio', 'memoryUsedRatio', 'eventLoopLagMs'),
    },
  } satisfies Record<string, Record<string, ChartSpec[]>>;
}
