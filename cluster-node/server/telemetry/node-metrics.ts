/**
 * Prometheus metrics of the node. Names follow Prometheus' rules (base units, `_total` for counters). Metrics that
 * mean the same as in etcd have etcd's names, so that its dashboards and alerts work. The number of series depends
 * only on the number of members, of the API's methods, and of the host's drives and sensors.
 */
import { isStandbyStage } from '../../shared/contract/clients/standby.ts';
import { etcdMemberIdOf } from '../api/services/basics/etcd-ids.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import type { ClientServiceReport } from '../../shared/contract/clients/serving.ts';
import type { KeyValueMachine } from '../../kv/machine.ts';
import { PrometheusExposition } from '../../monitoring/metrics/exposition.ts';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';
import { writeCallMetrics, writeProbeMetrics } from './client-metrics.ts';
import type { NodeMeters } from './sample.ts';
import { VERSION } from '../../shared/basics/version.ts';
import { writeHostMetrics } from '../../monitoring/hardware/host-metrics.ts';
import type { HostMonitor } from '../../monitoring/hardware/host-monitor.ts';
import { residentBytes } from '../process/resident-bytes.ts';

export interface NodeMetricSources {
  readonly clusterId: string;
  readonly self: MemberAddress;
  readonly core: PaxosCoreStatus;
  readonly machine: KeyValueMachine;
  readonly meters: NodeMeters;
  readonly pendingCalls: number;
  readonly watchers: number;
  readonly dataBytes: number;
  readonly quotaBytes: number | null;
  readonly isDiskFull: boolean;
  readonly host: HostMonitor;
  readonly serving: Pick<ClientServiceReport, 'probes' | 'standby'>;
  readonly certificatesEndAtUnixMs: number;
}

export function renderNodeMetrics(sources: NodeMetricSources): string {
  const text = new PrometheusExposition();
  putIdentity(text, sources);
  putConsensus(text, sources);
  putClients(text, sources);
  writeCallMetrics(text, sources.meters.tally.clients);
  writeProbeMetrics(text, sources.serving.probes);
  putStandby(text, sources);
  putPeers(text, sources);
  putLinks(text, sources);
  putStorage(text, sources);
  putMemory(text, sources);
  putProcess(text, sources);
  writeHostMetrics(text, sources.host);
  return text.toString();
}

function putIdentity(
  text: PrometheusExposition,
  { clusterId, self, certificatesEndAtUnixMs }: NodeMetricSources,
): void {
  const { nodeId, name, memberSlot } = self;
  const labels = { cluster_id: clusterId, node_id: nodeId, node: name, member_slot: memberSlot, version: VERSION };
  text.samples({ name: 'synod_node_info', help: 'Information about this node; always 1.', type: 'gauge' }, [
    { labels, value: 1 },
  ]);
  const help = 'When the first certificate of this node expires, in seconds since 1970. Excludes client certificates.';
  text.gauge('synod_certificates_expiry_timestamp_seconds', help, certificatesEndAtUnixMs / 1000);
}

function putConsensus(text: PrometheusExposition, { self, core, meters, pendingCalls }: NodeMetricSources): void {
  const role = core.configuration.members.find(({ memberSlot }) => memberSlot === self.memberSlot)?.role;
  text.gauge('etcd_server_has_leader', 'Whether this node has a leader.', Number(core.believedLeader !== 0));
  text.gauge('etcd_server_is_leader', 'Whether this node is the leader.', Number(core.role === 'leader'));
  text.gauge('etcd_server_is_learner', 'Whether this node is a learner.', Number(role === 'learner'));
  text.counter(
    'etcd_server_leader_changes_seen_total',
    'Changes of leader that this node has seen.',
    meters.leaderChanges,
  );
  text.gauge('etcd_server_proposals_committed_total', 'Every slot up to this one is decided.', core.decidedUpTo);
  text.gauge('etcd_server_proposals_applied_total', 'Every slot up to this one is applied.', core.appliedUpTo);
  const pending = Math.max(core.pendingRequests, pendingCalls);
  text.gauge('etcd_server_proposals_pending', 'Client requests pending on this node.', pending);
  const { failedProposals } = meters.tally;
  text.counter('etcd_server_proposals_failed_total', 'Changes that were refused or abandoned.', failedProposals);
  text.gauge('synod_believed_leader', 'Member slot of the leader that the node follows; 0: none.', core.believedLeader);
  text.gauge('synod_leader_ballot', 'Ballot of the leader that the node follows.', core.leaderBallot);
  text.gauge('synod_promised_ballot', 'Highest ballot that this node has promised.', core.promised);
  text.gauge('synod_accepted_slot', 'Highest slot with an accepted value here.', core.acceptedUpTo);
  text.gauge('synod_undecided_slots', 'Slots that are proposed and not decided.', core.undecidedSlots);
  text.gauge(
    'synod_faulty_slots',
    'Slots whose value the disk lost and that must be fetched from peers.',
    core.faultySlots,
  );
  text.gauge('synod_quorum_connected', 'Whether a quorum is connected.', Number(core.quorumConnected));
  text.gauge('synod_configuration_id', 'The configuration in force.', core.configuration.configId);
}

function putClients(text: PrometheusExposition, { meters, machine, watchers }: NodeMetricSources): void {
  text.counter('synod_client_writes_total', 'Writes that this node has acknowledged.', meters.writesTotal);
  text.counter('synod_client_reads_total', 'Reads received by this node and answered.', meters.readsTotal);
  const help = 'Time from a write request to its response.';
  text.histogram('synod_client_write_duration_seconds', help, meters.commitSinceStart.read());
  text.gauge('etcd_debugging_mvcc_keys_total', 'Keys.', machine.keyCount);
  text.gauge('etcd_debugging_mvcc_current_revision', 'Revision.', machine.revision);
  text.gauge('etcd_debugging_mvcc_watcher_total', 'Watchers of keys at this node.', watchers);
  text.gauge('synod_leases', 'Leases that have not expired or been revoked.', machine.leases.size);
}

function putStandby(text: PrometheusExposition, { serving: { standby } }: NodeMetricSources): void {
  if (standby === undefined || !isStandbyStage(standby.stage)) return;
  const { lagMs, verifiedMsAgo, stop } = standby;
  const seconds = (ms: number | null) => (ms === null ? null : ms / 1000);
  text.gauge(
    'synod_standby_lag_seconds',
    "Age of the standby's data. The leader has the lowest value.",
    seconds(lagMs),
  );
  text.gauge(
    'synod_standby_verified_seconds',
    "Time since the keys were found equal to the source's.",
    seconds(verifiedMsAgo),
  );
  text.gauge('synod_standby_stopped', 'Whether the standby has stopped following for good.', Number(stop !== null));
}

function putPeers(text: PrometheusExposition, { core }: NodeMetricSources): void {
  const of = (figure: (peer: PaxosCoreStatus['peers'][number]) => number | null) =>
    core.peers.map((peer) => ({ labels: { peer: peer.member }, value: figure(peer) }));
  const seconds = (milliseconds: number | null) => (milliseconds === null ? null : milliseconds / 1000);
  text.samples(
    { name: 'synod_peer_round_trip_seconds', help: 'Round trip to a peer.', type: 'gauge' },
    of(({ roundTripMs }) => seconds(roundTripMs)),
  );
  text.samples(
    { name: 'synod_peer_heard_seconds', help: 'Time since the last message from a peer.', type: 'gauge' },
    of(({ heardMsAgo }) => seconds(heardMsAgo)),
  );
  text.samples(
    { name: 'synod_peer_decided_slot', help: 'Highest slot that a peer reported as decided.', type: 'gauge' },
    of(({ decidedUpTo }) => decidedUpTo),
  );
}

/** As in etcd, a peer is named by its member id in hexadecimal. Snapshots have connections of their own and are not counted. */
function putLinks(text: PrometheusExposition, { self, core, meters }: NodeMetricSources): void {
  const peers = core.configuration.members
    .filter(({ memberSlot }) => memberSlot !== self.memberSlot)
    .map(({ nodeId, memberSlot }) => ({
      id: etcdMemberIdOf(nodeId).toString(16),
      totals: meters.tally.links.of(memberSlot),
    }));
  const counters = [
    ['sent_bytes', 'To', 'sentBytes', 'Bytes of messages to a peer.'],
    ['received_bytes', 'From', 'receivedBytes', 'Bytes of messages from a peer.'],
    ['sent_failures', 'To', 'sendFailures', 'Messages that were dropped for lack of a connection to a peer.'],
  ] as const;
  for (const [name, label, figure, help] of counters)
    text.samples(
      { name: `etcd_network_peer_${name}_total`, help, type: 'counter' },
      peers.map(({ id, totals }) => ({ labels: { [label]: id }, value: totals[figure] })),
    );
  text.histograms(
    { name: 'etcd_network_peer_round_trip_time_seconds', help: 'Round trip of a heartbeat, once per second.' },
    peers.map(({ id, totals }) => ({ labels: { To: id }, reading: totals.roundTrips.read() })),
  );
}

function putStorage(text: PrometheusExposition, { meters, dataBytes, isDiskFull }: NodeMetricSources): void {
  const help = 'Time of a group commit to the log: write and sync in one.';
  text.histogram('etcd_disk_wal_fsync_duration_seconds', help, meters.fsyncSinceStart.read());
  const ofState = 'Time of a sync of the applied state: a snapshot is synced after every 4 MiB.';
  text.histogram('etcd_disk_backend_commit_duration_seconds', ofState, meters.snapshotSyncs.read());
  text.gauge('synod_data_folder_bytes', 'Size of the data directory.', dataBytes);
  text.gauge('synod_disk_full', 'Whether there is no free space for the log.', Number(isDiskFull));
}

/** etcd's database is a file, and ours is in memory. Its alerts on size, growth and fragmentation use these names. */
function putMemory(text: PrometheusExposition, { machine, quotaBytes }: NodeMetricSources): void {
  const { totalBytes, unusedBytes, versions } = machine.held;
  const compacted = Math.max(0, machine.history.compactedUpTo);
  text.gauge('etcd_server_quota_backend_bytes', 'Size of the database above which puts are refused.', quotaBytes);
  text.gauge('etcd_mvcc_db_total_size_in_bytes', 'Database memory: keys, history and leases.', totalBytes);
  text.gauge(
    'etcd_mvcc_db_total_size_in_use_in_bytes',
    'Database memory, excluding fragmentation.',
    totalBytes - unusedBytes,
  );
  text.gauge('etcd_debugging_mvcc_compact_revision', 'Revision of the last compaction; 0: none.', compacted);
  text.gauge('synod_versions', 'Versions of keys in memory.', versions);
}

/** Named as in Prometheus' client libraries. */
function putProcess(text: PrometheusExposition, { meters }: NodeMetricSources): void {
  const { user, system } = process.cpuUsage();
  text.counter('process_cpu_seconds_total', 'CPU time used.', (user + system) / 1e6);
  text.gauge('process_resident_memory_bytes', 'Resident memory.', residentBytes());
  text.gauge('process_start_time_seconds', 'Process start time, in seconds since 1970.', meters.startedAtUnixMs / 1000);
}
