/** The lines of a cluster's charts. */
import { splitSeriesKey } from '../../../electron/contract/metrics.ts';
import { type ClusterMetric, type HostMetric, type NodeMetric, seriesKey } from '../../../electron/contract/series.ts';
import type { ChartLine } from '../chart-line.ts';
import { figureAt, type Row, rowsOf } from '../../live/rows.ts';
import { nodeColour } from '../../ui/node-colour.ts';

export interface ChartedMember {
  readonly memberSlot: number;
  readonly nodeId: string;
  readonly name: string;
  readonly hostId: string;
  readonly hostName: string;
}

type Lines = readonly ChartLine[];

export function linesOf(members: readonly ChartedMember[], clusterId: string) {
  const ofNodes = (metric: NodeMetric): Lines =>
    members.map(({ memberSlot, nodeId, name }) => ({
      series: seriesKey(nodeId, metric),
      name,
      colour: nodeColour(memberSlot),
      group: memberSlot,
      idleWhile: seriesKey(nodeId, 'decidedUpTo'),
    }));
  // While a node is replaced on its own host, that host has two members.
  const hosts = [...new Map(members.map((member) => [member.hostId, member])).values()];
  const ofHosts = (metric: HostMetric): Lines =>
    hosts.map(({ memberSlot, hostId, hostName }) => ({
      series: seriesKey(hostId, metric),
      name: hostName,
      colour: nodeColour(memberSlot),
      group: memberSlot,
    }));
  const percentiles = (p99: NodeMetric, p50: NodeMetric): Lines => [
    ...ofNodes(p99).map((line) => ({ ...line, part: 'p99' })),
    ...ofNodes(p50).map((line) => ({ ...line, part: 'p50', isMinor: true as const })),
  ];
  const ofCluster = (metric: ClusterMetric, name: string, colour: string): ChartLine => ({
    series: seriesKey(clusterId, metric),
    name,
    colour: `var(--color-${colour})`,
    group: null,
  });
  // A node of an earlier release has slots and no calls, so its slots do not show that there were none.
  const counted = (lines: Lines): Lines =>
    lines.map((line) => ({ ...line, idleWhile: seriesKey(splitSeriesKey(line.series).subject, 'connections') }));
  return {
    calls: [ofCluster('callsPerSecond', 'cluster', 'accent')],
    errors: [
      ofCluster('failedCallsPerSecond', 'requests', 'bad'),
      ofCluster('refusedHandshakesPerSecond', 'handshakes', 'warn'),
    ],
    latency: counted(percentiles('callP99Ms', 'callP50Ms')),
    received: counted(ofNodes('clientReceiveBytesPerSecond')),
    sent: counted(ofNodes('clientSendBytesPerSecond')),
    connections: counted(ofNodes('connections')),
    watchers: counted(ofNodes('watchers')),
    writes: [ofCluster('writesPerSecond', 'cluster', 'accent')],
    commit: percentiles('commitP99Ms', 'commitP50Ms'),
    fsync: percentiles('fsyncP99Ms', 'fsyncP50Ms'),
    sync: ofNodes('fsyncP99Ms'),
    progress: ofNodes('decidedUpTo'),
    behind: ofNodes('decidedUpTo').map((line) => ({ ...line, series: behindKey(line.series) })),
    data: ofNodes('dataBytes'),
    disk: ofHosts('diskUsedRatio'),
    cpu: ofHosts('cpuRatio'),
    memory: ofHosts('memoryUsedRatio'),
  };
}

const DECIDED = '/decidedUpTo';
const behindKey = (decided: string) => decided.replace(DECIDED, '/behind');

/**
 * Adds a series for how many slots each node is behind the highest decided slot. Hosts are sampled at different times,
 * so a lag of less than one second of writes counts as 0.
 */
export function withLag(rows: readonly Row[]): readonly Row[] {
  const keys = Object.keys(rows.at(-1)?.columns ?? {});
  const decided = keys.filter((key) => key.endsWith(DECIDED));
  const rate = keys.find((key) => key.startsWith('c-') && key.endsWith('/writesPerSecond')) ?? '';
  const slots = rows.map((row) => decided.map((key) => figureAt(row, key)));
  const lags = rows.map((row, index) => {
    const head = Math.max(...(slots[index] ?? []).map((slot) => slot ?? 0));
    const noise = Math.max(1, figureAt(row, rate) ?? 0);
    return slots[index]?.map((slot) => (slot === null ? null : head - slot <= noise ? 0 : head - slot));
  });
  const series = Object.fromEntries(
    decided.flatMap((key, at) => [
      [key, slots.map((all) => all[at] ?? null)],
      [behindKey(key), lags.map((all) => all?.[at] ?? null)],
    ]),
  );
  return rowsOf({ atUnixMs: rows.map(({ t }) => t), series });
}

/** Counts slots from the lowest one of the period. On an axis from slot 0, every line of an old cluster would be flat. */
export function fromLowestSlot(rows: readonly Row[]): readonly Row[] {
  const keys = Object.keys(rows.at(-1)?.columns ?? {}).filter((key) => key.endsWith(DECIDED));
  const columns = keys.map((key) => [key, rows.map((row) => figureAt(row, key))] as const);
  const lowest = Math.min(...columns.map(([, slots]) => Math.min(...slots.filter((slot) => slot !== null))));
  const series = columns.map(([key, slots]) => [key, slots.map((slot) => (slot === null ? null : slot - lowest))]);
  return rowsOf({ atUnixMs: rows.map(({ t }) => t), series: Object.fromEntries(series) });
}
