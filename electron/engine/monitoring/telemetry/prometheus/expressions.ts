/**
 * Translates our metrics into PromQL. Node metrics come from the nodes, which `synod_node_info` identifies. Host and
 * disk metrics come from node_exporter, which is identified by its address. null: Prometheus has no such metric.
 * Pure.
 */
import { callOutcomes, outcomeNames } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { splitSeriesKey, subjectKindOf } from '../../../../contract/metrics.ts';

export interface ExpressionContext {
  /** Time range for rates. */
  readonly windowSeconds: number;
  /** Time between two rows of the answer. Missing: rows are close enough to miss no peak. */
  readonly peakSeconds?: number | undefined;
  /** Address of a host. null: it is no longer in the fleet. */
  readonly addressOf: (hostId: string) => string | null;
}

/** `node`: selects the metrics of one node. */
type Make = (selected: { node: string; window: string; peakOf: (gauge: string) => string }) => string;

const quantile =
  (share: number, metric: string): Make =>
  ({ node, window }) =>
    `1000 * histogram_quantile(${share}, sum by (le) (rate(${metric}_bucket[${window}]) ${node}))`;
const newest =
  (metric: string): Make =>
  ({ node }) =>
    `max(${metric} ${node})`;
const highest =
  (metric: string): Make =>
  ({ node, peakOf }) =>
    `max(${peakOf(metric)} ${node})`;
const DATABASE = 'etcd_mvcc_db_total_size_in_bytes';
const perSecond =
  (metric: string): Make =>
  ({ node, window }) =>
    `sum(rate(${metric}[${window}]) ${node})`;
const failures = outcomeNames.filter((name) => callOutcomes[name].isFailure).join('|');

const ofNode: Readonly<Record<string, Make>> = {
  decidedUpTo: newest('etcd_server_proposals_committed_total'),
  appliedUpTo: newest('etcd_server_proposals_applied_total'),
  commitP50Ms: quantile(0.5, 'synod_client_write_duration_seconds'),
  commitP99Ms: quantile(0.99, 'synod_client_write_duration_seconds'),
  fsyncP50Ms: quantile(0.5, 'etcd_disk_wal_fsync_duration_seconds'),
  fsyncP99Ms: quantile(0.99, 'etcd_disk_wal_fsync_duration_seconds'),
  writesPerSecond: perSecond('synod_client_writes_total'),
  believedLeader: newest('synod_believed_leader'),
  leaderBallot: newest('synod_leader_ballot'),
  pendingRequests: newest('etcd_server_proposals_pending'),
  undecidedSlots: newest('synod_undecided_slots'),
  // Older nodes report the data folder under etcd's name, which newer ones use for memory.
  dataBytes: newest('(synod_data_folder_bytes or etcd_mvcc_db_total_size_in_bytes)'),
  residentBytes: highest('process_resident_memory_bytes'),
  slowestPeerMs: (selected) => `1000 * ${highest('synod_peer_round_trip_seconds')(selected)}`,
  callsPerSecond: perSecond('synod_client_calls_total'),
  failedCallsPerSecond: perSecond(`synod_client_calls_total{outcome=~"${failures}"}`),
  refusedHandshakesPerSecond: perSecond('synod_client_refused_handshakes_total'),
  callP50Ms: quantile(0.5, 'grpc_server_handling_seconds'),
  callP99Ms: quantile(0.99, 'grpc_server_handling_seconds'),
  clientReceiveBytesPerSecond: perSecond('etcd_network_client_grpc_received_bytes_total'),
  clientSendBytesPerSecond: perSecond('etcd_network_client_grpc_sent_bytes_total'),
  connections: newest('synod_client_connections'),
  watchers: highest('etcd_debugging_mvcc_watcher_total'),
  databaseBytes: ({ node, peakOf }) => `max((${peakOf(DATABASE)} and synod_data_folder_bytes) ${node})`,
  quotaUsedRatio: ({ node, peakOf }) => `max((${peakOf(DATABASE)} / etcd_server_quota_backend_bytes) ${node})`,
  keys: highest('etcd_debugging_mvcc_keys_total'),
  leases: highest('synod_leases'),
};

type MakeOfHost = (selected: { labels: string; window: string }) => string;

const ofHost: Readonly<Record<string, MakeOfHost>> = {
  // A CPU that waits for a disk is idle, because it could do other work.
  cpuRatio: ({ labels, window }) =>
    `1 - avg(sum without (mode) (rate(node_cpu_seconds_total{mode=~"idle|iowait",${labels}}[${window}])))`,
  memoryUsedRatio: ({ labels }) =>
    `1 - max(node_memory_MemAvailable_bytes{${labels}}) / max(node_memory_MemTotal_bytes{${labels}})`,
  load1: ({ labels }) => `max(node_load1{${labels}})`,
  cpuPressureRatio: ({ labels, window }) => `max(rate(node_pressure_cpu_waiting_seconds_total{${labels}}[${window}]))`,
  memoryPressureRatio: ({ labels, window }) =>
    `max(rate(node_pressure_memory_waiting_seconds_total{${labels}}[${window}]))`,
  memoryStallRatio: ({ labels, window }) =>
    `max(rate(node_pressure_memory_stalled_seconds_total{${labels}}[${window}]))`,
  ioPressureRatio: ({ labels, window }) => `max(rate(node_pressure_io_waiting_seconds_total{${labels}}[${window}]))`,
  ioStallRatio: ({ labels, window }) => `max(rate(node_pressure_io_stalled_seconds_total{${labels}}[${window}]))`,
  hottestCelsius: ({ labels }) => `max(node_hwmon_temp_celsius{${labels}})`,
};

const ofDisk: Readonly<Record<string, MakeOfHost>> = {
  usedRatio: ({ labels }) =>
    `1 - max(node_filesystem_avail_bytes{${labels}}) / max(node_filesystem_size_bytes{${labels}})`,
  inodesUsedRatio: ({ labels }) =>
    `1 - max(node_filesystem_files_free{${labels}}) / max(node_filesystem_files{${labels}})`,
};

export function expressionOf(key: string, { windowSeconds, peakSeconds, addressOf }: ExpressionContext): string | null {
  const { subject, metric } = splitSeriesKey(key);
  const window = `${windowSeconds}s`;
  switch (subjectKindOf(subject)) {
    case 'node': {
      const node = `and on (job, instance) synod_node_info{node_id=${quoted(subject)}}`;
      const peakOf = (gauge: string) => (peakSeconds ? `max_over_time(${gauge}[${peakSeconds}s])` : gauge);
      return own(ofNode, metric)?.({ node, window, peakOf }) ?? null;
    }
    case 'host': {
      const labels = instance(addressOf(subject));
      return labels === null ? null : (own(ofHost, metric)?.({ labels, window }) ?? null);
    }
    case 'disk': {
      const [hostId = '', ...mount] = subject.split(':');
      const labels = instance(addressOf(hostId));
      const place = `${labels},mountpoint=${quoted(mount.join(':'))}`;
      return labels === null ? null : (own(ofDisk, metric)?.({ labels: place, window }) ?? null);
    }
    default:
      return null;
  }
}

function own<T>(table: Readonly<Record<string, T>>, name: string): T | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

/** Matches the host's address with any port. */
function instance(address: string | null): string | null {
  if (address === null) return null;
  const literal = address.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
  return `instance=~${quoted(`\\[?${literal}\\]?(:\\d+)?`)}`;
}

/** PromQL uses Go's string syntax. */
function quoted(text: string): string {
  return JSON.stringify(text);
}
