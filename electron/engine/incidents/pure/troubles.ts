/** Finds what is wrong with the fleet now. */

import { listed } from '../../../../cluster-node/contract/wording.ts';
import { backupTroubles } from '../../../../cluster-node/judgement/backup-troubles.ts';
import { certificateTroubles } from '../../../../cluster-node/judgement/certificate-troubles.ts';
import { hostTroubles } from '../../../../cluster-node/judgement/host-troubles.ts';
import { RENEW_CERTIFICATES_BEFORE_MS } from '../../../contract/certificates.ts';
import type { FleetSnapshot } from '../../../contract/fleet.ts';
import type { HostHealthSummary } from '../../../contract/host-health.ts';
import type { Thresholds } from '../../../contract/incidents.ts';
import type { ClusterView, HostView, NodeView } from '../../../contract/model.ts';
import { type ToldReasons, tellOnce } from '../../../contract/one-computer.ts';
import { isSilentPeer } from '../../status/cluster-status.ts';
import type { ClusterJudge, Vitals } from '../../../../cluster-node/judgement/cluster-judge.ts';
import { type NodeVitals, nodeTroubles } from '../../../../cluster-node/judgement/node-troubles.ts';
import { type Circumstances, isOfMaintenance, isPlanned } from './planned.ts';
import type { Look } from './symptom-log.ts';
import { clusterSubject, nodeSubject, quoted, type Trouble } from '../../../../cluster-node/judgement/trouble.ts';

type Fleet = Pick<FleetSnapshot, 'clusters' | 'hosts' | 'operations' | 'atUnixMs'>;

interface Judges {
  /** The same judge for a cluster at each moment. */
  readonly judgeOf: (cluster: ClusterView) => ClusterJudge;
  readonly thresholds: Thresholds;
}

export function lookAt(fleet: Fleet, health: readonly HostHealthSummary[], { judgeOf, thresholds }: Judges): Look {
  const { clusters, hosts, atUnixMs } = fleet;
  const judged = judgedClusters(fleet);
  const told = tellOnce(hosts, health);
  const isUnknown: Look['isUnknown'] = ({ kind, clusterId, hostId }) => {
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
    if (hostId === null) return cluster.quorum.tolerates === null;
    const node = cluster.nodes.find((one) => one.hostId === hostId);
    return node?.condition === 'unknown' && !(kind === 'nodeDown' && node.isVouchedFor);
  };
  const troubles = [
    ...judged.flatMap((cluster) => [
      ...judgeOf(cluster).troubles(vitalsOf(cluster, atUnixMs), thresholds),
      ...cluster.nodes.flatMap((node) => nodeTroubles(nodeSubject(node, cluster), nodeVitalsOf(node, cluster, hosts))),
      ...troublesOfCertificates(cluster, atUnixMs),
      ...backupTroubles(clusterSubject(cluster), cluster.backups?.trouble ?? null),
    ]),
    ...hosts.flatMap((host) => troublesOfHost(host, told.get(host.hostId))),
  ];
  const isAccountedFor = (trouble: Trouble) => {
    if (clusters.some((one) => isInMaintenance(trouble, one))) return true;
    const cluster = judged.find(({ clusterId }) => clusterId === trouble.clusterId);
    return cluster !== undefined && isPlanned(trouble, circumstancesOf(cluster, fleet, judgeOf(cluster)));
  };
  return { atUnixMs, troubles, isUnknown, isPlanned: isAccountedFor };
}

/** Leaves out clusters that are being removed, and those to whose hosts the engine is still connecting. */
export function judgedClusters({ clusters, hosts }: Pick<Fleet, 'clusters' | 'hosts'>): ClusterView[] {
  const isAwaited = ({ observedAtUnixMs, hostId }: NodeView) => {
    const host = hosts.find((one) => one.hostId === hostId);
    return observedAtUnixMs === null && host?.reachability.failure === null && !host.sample && !host.lastKnown;
  };
  return clusters.filter(({ lifecycle, nodes }) => lifecycle !== 'destroying' && !nodes.some(isAwaited));
}

function isInMaintenance(trouble: Trouble, { clusterId, maintenance, nodes }: ClusterView): boolean {
  if (maintenance === undefined || (trouble.clusterId ?? clusterId) !== clusterId) return false;
  const works = ({ condition, sample, isVouchedFor }: NodeView) =>
    isVouchedFor || (sample?.votes && (condition === 'leader' || condition === 'follower'));
  const missing = nodes.filter((node) => node.standing === 'voter' && !works(node)).map(({ hostId }) => hostId);
  return isOfMaintenance(trouble, maintenance.hostId, missing);
}

function circumstancesOf(cluster: ClusterView, { operations, atUnixMs }: Fleet, judge: ClusterJudge): Circumstances {
  const acts = operations
    .filter(({ clusterId }) => clusterId === cluster.clusterId)
    .map(({ kind, nodeId, startedAtUnixMs, endedAtUnixMs }) => ({
      kind,
      nodeId,
      fromUnixMs: startedAtUnixMs,
      toUnixMs: endedAtUnixMs ?? atUnixMs,
    }));
  // The operation that creates a cluster may be a larger one, which does not name it.
  if (cluster.lifecycle === 'provisioning')
    acts.push({ kind: 'clusterCreate', nodeId: null, fromUnixMs: cluster.createdAtUnixMs, toUnixMs: atUnixMs });
  const nodes = cluster.nodes.map(({ nodeId, hostId, condition }) => ({
    nodeId,
    hostId,
    isStopped: condition === 'stopped',
  }));
  return { atUnixMs, acts, nodes, clientAtUnixMs: judge.clientAtUnixMs };
}

function vitalsOf({ quorum, commitP99Ms, decidedUpTo, leader, nodes, clients }: ClusterView, atUnixMs: number): Vitals {
  const leading = nodes.find(({ nodeId }) => nodeId === leader?.nodeId)?.sample;
  // Nodes of earlier releases count only writes.
  const served = nodes.flatMap(({ sample, writesPerSecond }) =>
    sample?.serving ? (sample.serving.servedMsAgo ?? []) : writesPerSecond ? 0 : [],
  );
  return {
    atUnixMs,
    quorum,
    commitP99Ms,
    decidedUpTo,
    hasLeader: leader !== null,
    isWaiting: (leading?.queues.undecidedSlots ?? 0) > 0,
    clients: clients ?? { state: 'served', findings: [], reasons: [] },
    servedMsAgo: served.length === 0 ? null : Math.min(...served),
  };
}

function nodeVitalsOf(node: NodeView, cluster: ClusterView, hosts: readonly HostView[]): NodeVitals {
  const { sample, memberSlot, standing } = node;
  const { leader, quorum } = cluster;
  const leading = cluster.nodes.find(({ nodeId }) => nodeId === leader?.nodeId)?.sample;
  const isUnheard = leading?.peers.some((peer) => peer.memberSlot === memberSlot && isSilentPeer(peer, cluster));
  const isLed = leader !== null && (quorum.tolerates ?? -1) >= 0 && standing === 'voter';
  return {
    absence: absenceOf(
      node,
      hosts.find(({ hostId }) => hostId === node.hostId),
    ),
    alarms: sample?.activeAlarms ?? [],
    writePendingMs: sample?.writePendingMs ?? 0,
    store: sample?.store,
    isCutOff: isLed && sample !== null && (sample.believedLeader !== leader.memberSlot || isUnheard === true),
  };
}

/** A node that an operator stopped is not in trouble, nor is one that only this console cannot see. */
function absenceOf(node: NodeView, host: HostView | undefined): NodeVitals['absence'] {
  const { condition, service, observedAtUnixMs } = node;
  const failure = host?.reachability.failure ?? null;
  if (condition === 'failed' || (condition === 'starting' && service?.exitReason !== undefined)) {
    const text = `Its process ended on ${host?.name ?? 'its host'}.`;
    return { condition: 'nodeDown', text: [text, text] };
  }
  if (condition === 'paused') return { condition: 'nodeFrozen', text: ['A fault pauses it.', 'A fault paused it.'] };
  if (condition !== 'unknown' || node.isVouchedFor || (observedAtUnixMs === null && failure === null)) return null;
  if (service?.state === 'running')
    return {
      condition: 'nodeSilent',
      text: ['Its process is frozen or overloaded.', 'Its process was frozen or overloaded.'],
    };
  const text = failure ? quoted(failure.message) : (['Its state is unknown.', 'Its state was unknown.'] as const);
  return { condition: 'nodeSilent', text };
}

function troublesOfCertificates(cluster: ClusterView, atUnixMs: number): Trouble[] {
  const { certificatesExpireAtUnixMs: endUnixMs, createdAtUnixMs } = cluster;
  if (endUnixMs === null) return [];
  const hasLastedMs = Math.max(0, atUnixMs - Math.max(createdAtUnixMs, endUnixMs - RENEW_CERTIFICATES_BEFORE_MS));
  return certificateTroubles(clusterSubject(cluster), { endUnixMs, atUnixMs }).map((one) => ({ ...one, hasLastedMs }));
}

function troublesOfHost({ hostId, name }: HostView, told: ToldReasons | undefined): Trouble[] {
  const { reasons = [], alsoOf = [] } = told ?? {};
  return hostTroubles({ id: hostId, name: listed([name, ...alsoOf]), clusterId: null, hostId }, reasons);
}
