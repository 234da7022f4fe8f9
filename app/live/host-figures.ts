/** The figures of a host in a table's row. */
import type { HostHealthSummary } from '../../electron/contract/monitoring/host-health.ts';
import type { ClusterView, HostView, NodeView } from '../../electron/contract/model/model.ts';
import { dataDiskUsedRatio, usedRatio } from '../../electron/shared/node-figures.ts';
import { type DeduplicatedHostReasons, deduplicateHostReasons } from '../../electron/shared/one-computer.ts';
import { lastKnownHostState, lastKnownNodeState } from './last-known.ts';

export interface HostRowData {
  readonly host: HostView;
  /** null: not known yet. */
  readonly health: HostHealthSummary | null;
  readonly nodes: readonly NodeView[];
  /** The host's findings, without those that another host on the same computer shows already. */
  readonly shownReasons: DeduplicatedHostReasons;
}

export function buildHostRows(
  hosts: readonly HostView[],
  healths: readonly HostHealthSummary[],
  clusters: readonly ClusterView[],
): HostRowData[] {
  const nodes = clusters.flatMap((cluster) => cluster.nodes);
  const reported = deduplicateHostReasons(hosts, healths);
  return hosts.map((host) => ({
    host,
    health: healths.find(({ hostId }) => hostId === host.hostId) ?? null,
    nodes: nodes.filter(({ hostId }) => hostId === host.hostId),
    shownReasons: reported.get(host.hostId) ?? { reasons: [], alsoOf: [], reportedBy: null },
  }));
}

export function hostDiskUsedRatio(host: HostView): number | null {
  return dataDiskUsedRatio(lastKnownHostState(host).sample);
}

export function hostMemoryUsedRatio(host: HostView): number | null {
  const { sample } = lastKnownHostState(host);
  return usedRatio(sample?.memoryTotalBytes, sample?.memoryAvailableBytes);
}

/** The highest fsync latency of the host's nodes. null: there were no writes, or no node answers. */
export function fsyncP99Ms(nodes: readonly NodeView[]): number | null {
  const known = nodes.flatMap((node) => lastKnownNodeState(node).sample?.fsyncLatency.p99Ms ?? []);
  return known.length === 0 ? null : Math.max(...known);
}
