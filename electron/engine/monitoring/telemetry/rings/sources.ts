/** Where each metric comes from: a live sample, a flight record, or Prometheus. Pure. */
import type { RecordedSample } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import type { DiskSample, HostSample, NodeSample } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import { callOutcomes, callOutcomeNames } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { isStandbyStage } from '../../../../../cluster-node/shared/contract/clients/standby.ts';
import { usedRatioOf } from '../../../../../cluster-node/shared/judgement/host-problems.ts';
import type { MetricName } from '../../../../contract/monitoring/metrics.ts';

type Value = number | null | undefined;
type NumericField<Sample> = { [Name in keyof Sample]-?: Sample[Name] extends Value ? Name : never }[keyof Sample];
type Reader<Sample> = NumericField<Sample> | ((sample: Sample) => Value);

interface Source<Sample, Query> {
  readonly live?: Reader<Sample>;
  readonly recorded?: Reader<RecordedSample>;
  readonly prometheus?: Query;
}

/** The values of all metrics that a sample has. */
export function readSampleMetrics<Origin extends 'live' | 'recorded', Sample>(
  sources: Record<string, Partial<Record<NoInfer<Origin>, Reader<NoInfer<Sample>>>>>,
  origin: Origin,
  sample: Sample,
): Record<string, Value> {
  const values: Record<string, Value> = {};
  for (const [metric, source] of Object.entries(sources)) {
    const reader: Reader<Sample> | undefined = source[origin];
    if (reader !== undefined)
      values[metric] = typeof reader === 'function' ? reader(sample) : (sample[reader] as Value);
  }
  return values;
}

/** `node`: selects the metrics of one node. */
type NodeQuery = (selected: { node: string; window: string; peakOf: (gauge: string) => string }) => string;
type HostQuery = (selected: { labels: string; window: string }) => string;

const quantile =
  (share: number, metric: string): NodeQuery =>
  ({ node, window }) =>
    `1000 * histogram_quantile(${share}, sum by (le) (rate(${metric}_bucket[${window}]) ${node}))`;
const newest =
  (metric: string): NodeQuery =>
  ({ node }) =>
    `max(${metric} ${node})`;
const highest =
  (metric: string): NodeQuery =>
  ({ node, peakOf }) =>
    `max(${peakOf(metric)} ${node})`;
const DATABASE = 'etcd_mvcc_db_total_size_in_bytes';
const perSecond =
  (metric: string): NodeQuery =>
  ({ node, window }) =>
    `sum(rate(${metric}[${window}]) ${node})`;
const failures = callOutcomeNames.filter((name) => callOutcomes[name].isFailure).join('|');

/** Rates need two samples, so client-rates.ts and rates.ts compute them. */
export const nodeMetricSources: Record<MetricName<'node'>, Source<NodeSample, NodeQuery>> = {
  decidedUpTo: {
    live: 'decidedUpTo',
    recorded: 'decidedUpTo',
    prometheus: newest('etcd_server_proposals_committed_total'),
  },
  appliedUpTo: {
    live: 'appliedUpTo',
    recorded: 'appliedUpTo',
    prometheus: newest('etcd_server_proposals_applied_total'),
  },
  commitP50Ms: {
    live: (sample) => sample.commitLatency.p50Ms,
    recorded: 'commitP50Ms',
    prometheus: quantile(0.5, 'synod_client_write_duration_seconds'),
  },
  commitP99Ms: {
    live: (sample) => sample.commitLatency.p99Ms,
    recorded: 'commitP99Ms',
    prometheus: quantile(0.99, 'synod_client_write_duration_seconds'),
  },
  fsyncP50Ms: {
    live: (sample) => sample.fsyncLatency.p50Ms,
    recorded: 'fsyncP50Ms',
    prometheus: quantile(0.5, 'etcd_disk_wal_fsync_duration_seconds'),
  },
  fsyncP99Ms: {
    live: (sample) => sample.fsyncLatency.p99Ms,
    recorded: 'fsyncP99Ms',
    prometheus: quantile(0.99, 'etcd_disk_wal_fsync_duration_seconds'),
  },
  writesPerSecond: { prometheus: perSecond('synod_client_writes_total') },
  believedLeader: { live: 'believedLeader', recorded: 'believedLeader', prometheus: newest('synod_believed_leader') },
  leaderBallot: { live: 'leaderBallot', recorded: 'leaderBallot', prometheus: newest('synod_leader_ballot') },
  pendingRequests: {
    live: (sample) => sample.queues.pendingRequests,
    recorded: 'pendingRequests',
    prometheus: newest('etcd_server_proposals_pending'),
  },
  undecidedSlots: {
    live: (sample) => sample.queues.undecidedSlots,
    recorded: 'undecidedSlots',
    prometheus: newest('synod_undecided_slots'),
  },
  // A recorded sample has a hundred ticks, so the longest delay is the 99th percentile.
  eventLoopLagMs: { live: 'eventLoopLagMs', recorded: 'longestPauseMs' },
  dataBytes: { live: 'dataBytes', recorded: 'dataBytes', prometheus: newest('synod_data_folder_bytes') },
  residentBytes: {
    live: 'residentBytes',
    recorded: 'residentBytes',
    prometheus: highest('process_resident_memory_bytes'),
  },
  slowestPeerMs: {
    live: (sample) => slowestOf(sample.peers.filter(({ connected }) => connected)),
    recorded: (sample) => slowestOf(sample.peers),
    prometheus: (selected) => `1000 * ${highest('synod_peer_round_trip_seconds')(selected)}`,
  },
  callsPerSecond: { prometheus: perSecond('synod_client_calls_total') },
  failedCallsPerSecond: { prometheus: perSecond(`synod_client_calls_total{outcome=~"${failures}"}`) },
  refusedHandshakesPerSecond: { prometheus: perSecond('synod_client_refused_handshakes_total') },
  callP50Ms: {
    live: (sample) => sample.callLatency.p50Ms,
    recorded: 'callP50Ms',
    prometheus: quantile(0.5, 'grpc_server_handling_seconds'),
  },
  callP99Ms: {
    live: (sample) => sample.callLatency.p99Ms,
    recorded: 'callP99Ms',
    prometheus: quantile(0.99, 'grpc_server_handling_seconds'),
  },
  clientReceiveBytesPerSecond: { prometheus: perSecond('etcd_network_client_grpc_received_bytes_total') },
  clientSendBytesPerSecond: { prometheus: perSecond('etcd_network_client_grpc_sent_bytes_total') },
  connections: {
    live: (sample) => sample.clients.connections,
    recorded: 'connections',
    prometheus: newest('synod_client_connections'),
  },
  watchers: {
    live: (sample) => sample.clients.watchers,
    recorded: 'watchers',
    prometheus: highest('etcd_debugging_mvcc_watcher_total'),
  },
  databaseBytes: {
    live: (sample) => sample.store.bytes,
    recorded: 'storeBytes',
    prometheus: ({ node, peakOf }) => `max((${peakOf(DATABASE)} and synod_data_folder_bytes) ${node})`,
  },
  quotaUsedRatio: {
    live: (sample) => (sample.store.quotaBytes ? sample.store.bytes / sample.store.quotaBytes : null),
    recorded: (sample) =>
      sample.storeBytes !== null && sample.quotaBytes ? sample.storeBytes / sample.quotaBytes : null,
    prometheus: ({ node, peakOf }) => `max((${peakOf(DATABASE)} / etcd_server_quota_backend_bytes) ${node})`,
  },
  keys: { live: 'keys', recorded: 'keys', prometheus: highest('etcd_debugging_mvcc_keys_total') },
  leases: { live: 'leases', recorded: 'leases', prometheus: highest('synod_leases') },
  standbyLagMs: { live: (sample) => ownStandbyReport(sample)?.lagMs },
  standbyVerifiedMs: { live: (sample) => ownStandbyReport(sample)?.verifiedMsAgo },
};

/** The clock, the sensors and the memory errors come from the host's health checks. */
export const hostMetricSources: Record<MetricName<'host'>, Source<HostSample, HostQuery>> = {
  // A CPU that waits for a disk is idle, because it could do other work.
  cpuRatio: {
    live: 'cpuRatio',
    recorded: 'cpuRatio',
    prometheus: ({ labels, window }) =>
      `1 - avg(sum without (mode) (rate(node_cpu_seconds_total{mode=~"idle|iowait",${labels}}[${window}])))`,
  },
  memoryUsedRatio: {
    live: (sample) => usedRatioOf(sample.memoryTotalBytes, sample.memoryAvailableBytes),
    recorded: 'memoryUsedRatio',
    prometheus: ({ labels }) =>
      `1 - max(node_memory_MemAvailable_bytes{${labels}}) / max(node_memory_MemTotal_bytes{${labels}})`,
  },
  diskUsedRatio: { live: (sample) => dataDiskRatio(sample), recorded: 'diskUsedRatio' },
  load1: { live: 'load1', recorded: 'load1', prometheus: ({ labels }) => `max(node_load1{${labels}})` },
  networkReceiveBytesPerSecond: { live: 'networkReceiveBytesPerSecond' },
  networkSendBytesPerSecond: { live: 'networkSendBytesPerSecond' },
  cpuPressureRatio: {
    live: (sample) => ratioOf(sample.pressure.cpu?.someAvg10),
    prometheus: ({ labels, window }) => `max(rate(node_pressure_cpu_waiting_seconds_total{${labels}}[${window}]))`,
  },
  memoryPressureRatio: {
    live: (sample) => ratioOf(sample.pressure.memory?.someAvg10),
    prometheus: ({ labels, window }) => `max(rate(node_pressure_memory_waiting_seconds_total{${labels}}[${window}]))`,
  },
  memoryStallRatio: {
    live: (sample) => ratioOf(sample.pressure.memory?.fullAvg10),
    prometheus: ({ labels, window }) => `max(rate(node_pressure_memory_stalled_seconds_total{${labels}}[${window}]))`,
  },
  ioPressureRatio: {
    live: (sample) => ratioOf(sample.pressure.io?.someAvg10),
    prometheus: ({ labels, window }) => `max(rate(node_pressure_io_waiting_seconds_total{${labels}}[${window}]))`,
  },
  ioStallRatio: {
    live: (sample) => ratioOf(sample.pressure.io?.fullAvg10),
    prometheus: ({ labels, window }) => `max(rate(node_pressure_io_stalled_seconds_total{${labels}}[${window}]))`,
  },
  clockOffsetMs: {},
  clockDoubtMs: {},
  hottestCelsius: { prometheus: ({ labels }) => `max(node_hwmon_temp_celsius{${labels}})` },
  correctedMemoryErrors: {},
  uncorrectedMemoryErrors: {},
};

/** Flight records have no figures of single disks. */
export const diskMetricSources: Record<MetricName<'disk'>, Source<DiskSample, HostQuery>> = {
  usedRatio: {
    live: (disk) => usedRatioOf(disk.totalBytes, disk.freeBytes),
    prometheus: ({ labels }) =>
      `1 - max(node_filesystem_avail_bytes{${labels}}) / max(node_filesystem_size_bytes{${labels}})`,
  },
  inodesUsedRatio: {
    live: (disk) => usedRatioOf(disk.inodesTotal, disk.inodesFree),
    prometheus: ({ labels }) =>
      `1 - max(node_filesystem_files_free{${labels}}) / max(node_filesystem_files{${labels}})`,
  },
  readLatencyMs: { live: 'readLatencyMs' },
  writeLatencyMs: { live: 'writeLatencyMs' },
  flushLatencyMs: { live: 'flushLatencyMs' },
  queueDepth: { live: 'queueDepth' },
  busyRatio: { live: 'busyRatio' },
  readBytesPerSecond: { live: 'readBytesPerSecond' },
  writeBytesPerSecond: { live: 'writeBytesPerSecond' },
};

function ownStandbyReport({ serving: { standby } }: NodeSample) {
  return standby?.isFirstHand && isStandbyStage(standby.stage) ? standby : undefined;
}

function slowestOf(peers: readonly { readonly roundTripMs: Value }[]): Value {
  const roundTrips = peers.flatMap(({ roundTripMs }) => roundTripMs ?? []);
  return roundTrips.length === 0 ? null : Math.max(...roundTrips);
}

function dataDiskRatio({ disks }: HostSample): Value {
  const data = disks.find((disk) => disk.holdsData) ?? disks[0];
  return data && usedRatioOf(data.totalBytes, data.freeBytes);
}

/** The kernel reports percent. */
function ratioOf(percent: Value): Value {
  return percent == null ? null : percent / 100;
}
