/** Finds what is wrong with the fleet now. */

import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterTrend, CommitLatencySample } from '../../../../../cluster-node/shared/judgement/cluster-trend.ts';
import type { SlowCommits } from '../../../../../cluster-node/shared/judgement/evidence.ts';
import { hostHealthProblems } from '../../../../../cluster-node/shared/judgement/host-problems.ts';
import { type HealthProblem, healthProblemsOf } from '../../../../../cluster-node/shared/judgement/health-problem.ts';
import { RENEW_CERTIFICATES_BEFORE_MS } from '../../../../contract/model/certificates.ts';
import type { FleetSnapshot } from '../../../../contract/fleet.ts';
import type { HostHealthSummary } from '../../../../contract/monitoring/host-health.ts';
import type { IncidentThresholds } from '../../../../contract/incidents/incidents.ts';
import type { ClusterView, HostView, NodeView } from '../../../../contract/model/model.ts';
import { type DeduplicatedHostReasons, deduplicateHostReasons } from '../../../../shared/one-computer.ts';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { isSilentPeer } from '../../../monitoring/status/member-status.ts';
import { possiblyActiveFaults, type ObservedCluster } from '../../../monitoring/status/observed-cluster.ts';
import { healthVerdictOf } from '../../../monitoring/status/verdict.ts';
import { operationEndTime } from '../../../state/audit/pure/cluster-log.ts';
import { type PlannedWorkContext, isDueToMaintenance, isDueToPlannedWork } from './planned.ts';
import type { ProblemSnapshot } from './symptom-log.ts';

type Fleet = Pick<FleetSnapshot, 'clusters' | 'hosts' | 'atUnixMs'>;

interface Sources {
  readonly observedOf: (cluster: ClusterView) => ObservedCluster;
  /** Must return the same instance for a cluster on every call. */
  readonly trendOf: (cluster: ClusterView) => ClusterTrend;
  readonly thresholds: IncidentThresholds;
}

export function currentProblems(fleet: Fleet, health: readonly HostHealthSummary[], sources: Sources): ProblemSnapshot {
  const { observedOf, trendOf, thresholds } = sources;
  const { clusters, hosts, atUnixMs } = fleet;
  const judged = clustersToCheckForIncidents(fleet);
  const reported = deduplicateHostReasons(hosts, health);
  const isUnknown: ProblemSnapshot['isUnknown'] = ({ kind, clusterId, hostId }) => {
    if (kind === 'host') {
      // A host without nodes is not sampled any more, so its incident would never close.
      const isWatched = clusters.some(({ nodes }) => nodes.some((node) => node.hostId === hostId));
      return isWatched && health.some((one) => one.hostId === hostId && one.sampledAtUnixMs === null);
    }
    const cluster = clusters.find((one) => one.clusterId === clusterId);
    if (cluster === undefined) return false;
    if (!judged.includes(cluster)) return true;
    if (kind === 'certificates') return cluster.certificatesExpireAtUnixMs === null;
    if (kind === 'backup') return cluster.nodes.every(({ sample }) => sample === null);
    if (kind === 'growth') {
      const witnesses = cluster.nodes.filter((node) => hostId === null || node.hostId === hostId);
      return witnesses.length > 0 && witnesses.every(({ sample }) => sample?.growth === undefined);
    }
    if (hostId === null) return cluster.quorum.tolerates === null;
    const node = cluster.nodes.find((one) => one.hostId === hostId);
    return node?.condition === 'unknown' && !(kind === 'nodeDown' && node.isVouchedFor);
  };
  const troubles = [
    ...judged.flatMap((cluster) =>
      troublesOfCluster(observedOf(cluster), trendOf(cluster).take(paceOf(cluster, atUnixMs), thresholds)),
    ),
    ...hosts.flatMap((host) => troublesOfHost(host, reported.get(host.hostId))),
  ];
  const isAccountedFor = (trouble: HealthProblem) => {
    if (clusters.some((one) => isInMaintenance(trouble, one))) return true;
    const cluster = judged.find(({ clusterId }) => clusterId === trouble.clusterId);
    return cluster !== undefined && isDueToPlannedWork(trouble, circumstancesOf(cluster, atUnixMs, sources));
  };
  const isInjected = ({ clusterId }: HealthProblem) =>
    clusters.some((one) => one.clusterId === clusterId && possiblyActiveFaults(one.faults).length > 0);
  const isLate = (trouble: HealthProblem) => clusters.some((one) => isOnlyLate(trouble, one));
  const isNodeAway = ({ clusterId, hostId }: HealthProblem) =>
    clusters.some(
      (one) =>
        one.clusterId === clusterId &&
        one.nodes.some((node) => node.hostId === hostId && node.condition === 'starting'),
    );
  return { atUnixMs, troubles, isUnknown, isPlanned: isAccountedFor, isInjected, isLate, isNodeAway };
}

/** Whether a node's sample is merely late: the console lacks it, but no peer reports the node as silent. */
function isOnlyLate({ condition, clusterId, hostId }: HealthProblem, cluster: ClusterView): boolean {
  if (clusterId !== cluster.clusterId || (condition !== 'nodeSilent' && condition !== 'nodeUnreported')) return false;
  const slot = cluster.nodes.find((node) => node.hostId === hostId)?.memberSlot;
  return !cluster.nodes.some(({ sample }) =>
    sample?.peers.some((peer) => peer.memberSlot === slot && isSilentPeer(peer, cluster)),
  );
}

/** Leaves out clusters that are being removed or need an upgrade, and those to whose hosts the engine is still connecting. */
export function clustersToCheckForIncidents({ clusters, hosts }: Pick<Fleet, 'clusters' | 'hosts'>): ClusterView[] {
  const isAwaited = ({ observedAtUnixMs, hostId }: NodeView) => {
    const host = hosts.find((one) => one.hostId === hostId);
    return observedAtUnixMs === null && host?.reachability.failure === null && !host.sample && !host.lastKnown;
  };
  return clusters.filter(
    ({ lifecycle, nodes, needsUpgrade }) => lifecycle !== 'destroying' && !needsUpgrade && !nodes.some(isAwaited),
  );
}

function isInMaintenance(trouble: HealthProblem, { clusterId, maintenance, nodes }: ClusterView): boolean {
  if (maintenance === undefined || (trouble.clusterId ?? clusterId) !== clusterId) return false;
  const works = ({ condition, sample, isVouchedFor }: NodeView) =>
    isVouchedFor || (sample?.votes && (condition === 'leader' || condition === 'follower'));
  const missing = nodes.filter((node) => node.standing === 'voter' && !works(node)).map(({ hostId }) => hostId);
  return isDueToMaintenance(trouble, maintenance.hostId, missing);
}

function circumstancesOf(cluster: ClusterView, atUnixMs: number, { observedOf, trendOf }: Sources): PlannedWorkContext {
  const isWithoutClients = cluster.pair?.role === 'standby' || cluster.pair?.role === 'frozen';
  const acts = (observedOf(cluster).operations ?? []).map((operation) => ({
    kind: operation.kind,
    nodeId: operation.nodeId,
    isWithoutClients,
    fromUnixMs: operation.startedAtUnixMs,
    toUnixMs: operationEndTime(operation, atUnixMs) ?? atUnixMs,
  }));
  // The cluster may be created as part of a larger operation, which does not name the cluster.
  if (cluster.lifecycle === 'provisioning')
    acts.push({
      kind: 'clusterCreate',
      nodeId: null,
      isWithoutClients,
      fromUnixMs: cluster.createdAtUnixMs,
      toUnixMs: atUnixMs,
    });
  const nodes = cluster.nodes.map(({ nodeId, hostId, condition }) => ({
    nodeId,
    hostId,
    isStopped: condition === 'stopped',
  }));
  return { atUnixMs, acts, nodes, clientAtUnixMs: trendOf(cluster).clientAtUnixMs };
}

function paceOf({ commitP99Ms, leader, nodes }: ClusterView, atUnixMs: number): CommitLatencySample {
  const leading = nodes.find(({ nodeId }) => nodeId === leader?.nodeId)?.sample;
  const served = nodes.flatMap(({ sample }) => sample?.serving.servedMsAgo ?? []);
  const isWaiting = (leading?.queues.undecidedSlots ?? 0) > 0;
  return { atUnixMs, commitP99Ms, isWaiting, servedMsAgo: served.length === 0 ? null : Math.min(...served) };
}

/** Omits host problems, about which the console knows more than the nodes. Crashes come from crash-monitor.ts. */
function troublesOfCluster(observed: ObservedCluster, slowCommits: SlowCommits | null): HealthProblem[] {
  const status = clusterStatusOf({ ...observed, trends: { slowCommits, recurring: [] } });
  const dueAtUnixMs = (status.certificatesExpireAtUnixMs ?? Infinity) - RENEW_CERTIFICATES_BEFORE_MS;
  const hasLastedMs = Math.max(0, status.nowUnixMs - Math.max(status.cluster.createdAtUnixMs, dueAtUnixMs));
  return healthProblemsOf(healthVerdictOf(status))
    .filter(({ kind, condition }) => kind !== 'host' && condition !== 'nodeCrashing')
    .map((trouble) =>
      trouble.kind === 'certificates' && trouble.condition !== 'clientCertificateExpiring'
        ? { ...trouble, hasLastedMs }
        : trouble,
    );
}

function troublesOfHost({ hostId, name }: HostView, reported: DeduplicatedHostReasons | undefined): HealthProblem[] {
  const { reasons = [], alsoOf = [] } = reported ?? {};
  return hostHealthProblems({ id: hostId, name: formatList([name, ...alsoOf]), clusterId: null, hostId }, reasons);
}
