/**
 * Views of hosts and clusters for the screen. Each observation has its time. Old values are null, and appear
 * separately as last known values.
 */
import type { HostSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import type { HostFacts } from '../../../contract/model/host-facts.ts';
import { hostNetworkOf, nodeAddressesOf } from '../../../contract/model/host-network.ts';
import type { ClusterView, Failure, HostAddress, HostView, NodeView } from '../../../contract/model/model.ts';
import { describeDamagedKeys, memberWithNewerCa } from '../../state/certificates/pure/keys-state.ts';
import { remediesOf, adviceText } from '../../state/failures/pure/advice.ts';
import { alertsOf, dutyCautions } from './alerts.ts';
import { backupCautions, backupsViewOf } from './backups-view.ts';
import { cautionsOf, driveCautions } from './cautions.ts';
import { clientsViewOf } from './clients-view.ts';
import { healthOf, symptomKeysOf } from './cluster-health.ts';
import {
  slotsBehind,
  type ClusterStatus,
  clusterStatusOf,
  nodeConditionOf,
  highestDecidedSlot,
  leaderMember,
  writesPerSecondOf,
  standbyReportOf,
} from './cluster-status.ts';
import { diagnosesOf } from './diagnoses.ts';
import { leaderSiteOf } from './leader-site.ts';
import { hasLostMajority } from './lost-quorum.ts';
import { maintenanceCautions, maintenanceOf } from './maintenance.ts';
import type { MemberStatus } from './member-status.ts';
import { nextStepsOf } from './next-steps.ts';
import { MAX_OBSERVATION_AGE_MS, isBlockingFailure, type ObservedCluster } from './observed-cluster.ts';
import { managedChangeOf } from './own-change.ts';
import { currentDomainTolerance } from './survival.ts';
import { unfinishedWorkOf } from './unfinished.ts';
import { hasUnrecordedMembers, describeUnmanagedMembers } from './unmanaged.ts';
import { healthVerdictOf } from './verdict.ts';
import { recommendedStepOf } from './recommended-step.ts';
import { withUpgradeNeed } from './upgrade-view.ts';
import { pairViewOf } from './pair-status.ts';

/** A node is in sync if it lacks only the slots that were written within this time. */
const IN_FLIGHT_SECONDS = 0.5;
/** A connection can stay open while all messages are dropped, so the time of the last message decides. */
const HEARD_WITHIN_MS = 500;

export interface HostObservation {
  readonly sample: HostSample;
  /** On the engine's clock. */
  readonly observedAtUnixMs: number;
}

export interface HostViewInput {
  readonly nowUnixMs: number;
  readonly host: HostAddress & {
    readonly hostId: string;
    readonly origin: HostView['origin'];
    readonly facts: HostFacts | null;
  };
  /** State of the SSH connection. It may look fine for a while after the host has become silent. */
  readonly reachability: HostView['reachability'];
  /**
   * Why the host counts as silent: its agent does not answer or cannot run. null: the agent answers, or none is
   * needed.
   */
  readonly silence: Failure | null;
  /** The last observation, even if it is old. null: never sampled. */
  readonly observation: HostObservation | null;
  readonly clockOffsetMs: number | null;
  readonly nodeIds: readonly string[];
}

export function hostView(input: HostViewInput): HostView {
  const { host, observation } = input;
  const fresh = observation !== null && input.nowUnixMs - observation.observedAtUnixMs <= MAX_OBSERVATION_AGE_MS;
  return {
    hostId: host.hostId,
    name: host.name,
    address: host.address,
    port: host.port,
    user: host.user,
    auth: host.auth,
    alias: host.alias,
    via: host.via,
    transport: host.transport,
    ...(host.labels && { labels: host.labels }),
    ...hostNetworkOf(host),
    origin: host.origin,
    facts: host.facts,
    reachability: reachabilityOf(input),
    sample: fresh ? observation.sample : null,
    sampledAtUnixMs: fresh ? observation.observedAtUnixMs : null,
    lastKnown:
      fresh || observation === null ? null : { sample: observation.sample, atUnixMs: observation.observedAtUnixMs },
    clockOffsetMs: input.clockOffsetMs,
    nodeIds: [...input.nodeIds],
  };
}

/**
 * A silent host is unreachable, even if its connection still looks fine. It counts as unreachable since its last
 * sample. Hosts without a node send no samples.
 */
function reachabilityOf({ reachability, silence, observation, nodeIds }: HostViewInput): HostView['reachability'] {
  const isReachable = reachability.state === 'reachable';
  if (isReachable && silence === null) return reachability;
  if (isReachable && silence !== null && isBlockingFailure(silence)) return { ...reachability, failure: silence };
  const heardAtUnixMs = nodeIds.length > 0 ? observation?.observedAtUnixMs : undefined;
  const sinceUnixMs = heardAtUnixMs ?? reachability.sinceUnixMs;
  if (!isReachable) return { ...reachability, sinceUnixMs };
  return { state: 'unknown', sinceUnixMs, offeredKey: null, failure: silence };
}

export function clusterView(observed: ObservedCluster): ClusterView {
  const view = judgedClusterView(observed);
  return observed.upgrade ? withUpgradeNeed(view, observed.upgrade, observed) : view;
}

function judgedClusterView(observed: ObservedCluster): ClusterView {
  const status = clusterStatusOf(observed);
  const { cluster } = observed;
  const samples = status.members.flatMap((member) => member.sample ?? []);
  const alerts = alertsOf(status);
  const maintenance = maintenanceOf(status);
  const cautions = [
    ...maintenanceCautions(status),
    ...cautionsOf(status),
    ...driveCautions(status),
    ...backupCautions(status),
    ...dutyCautions(status, alerts),
  ];
  const survival = currentDomainTolerance(status);
  const leaderSite = leaderSiteOf(status);
  const noRecord = status.behind ? [] : describeNoRecord(status);
  const unfinished = [
    // Hide unfinished work while a change runs, which may finish it, unless this console is behind, which no change can
    // fix.
    ...(status.runningChange && !status.behind
      ? []
      : unfinishedWorkOf(status).flatMap(({ advice, isHidden }) => (isHidden ? [] : advice))),
    ...noRecord,
    ...describeUnmanagedMembers(status),
    ...describeDamagedKeys(status),
  ];
  return {
    clusterId: cluster.clusterId,
    name: cluster.name,
    origin: cluster.origin,
    createdAtUnixMs: cluster.createdAtUnixMs,
    generationNumber: cluster.generation?.number ?? 1,
    lifecycle: cluster.lifecycle,
    place: cluster.place,
    heartbeatMs: cluster.heartbeatMs,
    electionTimeoutMs: cluster.electionTimeoutMs,
    settings: cluster.settings ?? {},
    ...(cluster.duties?.proxy && { proxy: cluster.duties.proxy }),
    ...(cluster.lastApplied && { lastApplied: cluster.lastApplied }),
    ...verdictView(status),
    quorum: quorumView(status),
    leader: leaderView(status),
    writesPerSecond: writesPerSecondOf(status),
    commitP99Ms: largest(samples.map((sample) => sample.commitLatency.p99Ms)),
    decidedUpTo: highestDecidedSlot(status.members),
    nodes: status.members.map((member) => nodeView(member, status)),
    faults: [...observed.faults],
    certificatesExpireAtUnixMs: status.certificatesExpireAtUnixMs,
    ...(observed.keys && {
      keys: memberWithNewerCa(status.members, observed.keys)
        ? { authorityKey: 'missing', replacement: null }
        : { authorityKey: observed.keys.authorityKey, replacement: observed.keys.replacement },
    }),
    ...(alerts && { alerts }),
    backups: backupsViewOf(status),
    ...(cautions.length > 0 && { cautions }),
    ...(survival.length > 0 && { survival }),
    ...(leaderSite && { leaderSite }),
    ...(maintenance && { maintenance }),
    unfinished: unfinished.map(adviceText),
    ...remediesOf(unfinished),
    ...(hasUnrecordedMembers(status) && { hasUnrecordedMembers: true }),
    ...(status.behind && { isBehind: true }),
    ...(noRecord.length > 0 && { hasNoRecord: true }),
    ...(!status.behind && hasLostMajority(status) && { hasLostMajority: true }),
    leaving: observed.leaving.map(({ nodeId, name, hostId }) => ({ nodeId, name, hostId })),
  };
}

/** Offers no remedy, because destroying the cluster would delete the data that reinstalled hosts have kept. */
function describeNoRecord({ hasNoRecord, runningChange, cluster, members }: ClusterStatus): string[] {
  if (!hasNoRecord || runningChange || cluster.lifecycle !== 'provisioned' || members.some(({ sample }) => sample))
    return [];
  return [
    `No host has a record of ${cluster.name}. Either they were reinstalled, or another console has destroyed the cluster. Only in that case, destroy it here too, so that this console forgets it.`,
  ];
}

function verdictView(
  status: ClusterStatus,
): Pick<ClusterView, 'health' | 'standby' | 'pair' | 'symptomKeys' | 'clients' | 'diagnoses' | 'wayOut' | 'change'> {
  const [health, diagnoses, change] = [healthOf(status), diagnosesOf(status), managedChangeOf(status)];
  const wayOut = recommendedStepOf(status, diagnoses);
  const [standby, pair] = [standbyReportOf(status), pairViewOf(status)];
  return {
    health: {
      ...health,
      ...remediesOf([{ remedies: status.runningChange || status.behind ? [] : repairsOf(status) }, health]),
    },
    ...((health.shownLevel ?? health.level) !== 'ok' && { symptomKeys: symptomKeysOf(status) }),
    ...(standby && { standby }),
    ...(pair && { pair }),
    clients: clientsViewOf(status),
    diagnoses,
    ...(wayOut && { wayOut }),
    ...(change && {
      change: {
        state: change.state,
        text: adviceText(change.advice),
        ...remediesOf([change.advice]),
        ...(change.unfinishedAt !== undefined && { unfinishedAt: change.unfinishedAt }),
      },
    }),
  };
}

function nodeView(member: MemberStatus, status: ClusterStatus): NodeView {
  const labels = status.hosts.get(member.hostId)?.labels;
  const condition = shownCondition(member, status);
  const stoppedBy = condition === 'stopped' ? status.stops?.get(member.nodeId) : undefined;
  return {
    nodeId: member.nodeId,
    memberSlot: member.memberSlot,
    name: member.name,
    standing: member.standing,
    hostId: member.hostId,
    ...nodeAddressesOf(member),
    peerPort: member.peerPort,
    clientPort: member.clientPort,
    ...(member.dataFolder && { dataFolder: member.dataFolder }),
    ...(labels && { labels }),
    service: member.service,
    sample: member.sample,
    observedAtUnixMs: member.observation?.observedAtUnixMs ?? null,
    lastKnown: lastKnownOf(member),
    condition,
    ...(stoppedBy && { stoppedBy }),
    ...(status.vouchedFor.includes(member.memberSlot) && { isVouchedFor: true }),
    ...(member.sample && { position: logPositionOf(member, status) }),
    hears: peersHeardBy(member, status),
    behindSlots: slotsBehind(member, status),
    writesPerSecond: member.sample ? (member.observation?.writesPerSecond ?? null) : null,
  };
}

/** A node that fails at every start is not "starting". */
function shownCondition(member: MemberStatus, { leader }: ClusterStatus): NodeView['condition'] {
  const condition = nodeConditionOf(member, leader);
  const { exitReason, restarts = 0 } = member.service ?? {};
  return condition === 'starting' && exitReason !== undefined && exitReason !== 'signal' && restarts > 1
    ? 'failed'
    : condition;
}

function lastKnownOf({ fresh, observation }: MemberStatus): NodeView['lastKnown'] {
  if (fresh || observation === null) return null;
  const { service, sample, writesPerSecond } = observation;
  return { service, sample, writesPerSecond };
}

function quorumView(status: ClusterStatus): ClusterView['quorum'] {
  const working = status.working.length + status.vouchedFor.length;
  return {
    voters: status.voters.length,
    size: status.quorumSize,
    working,
    tolerates: healthVerdictOf(status).situation.quorum.hasQuorum === null ? null : working - status.quorumSize,
  };
}

function leaderView(status: ClusterStatus): ClusterView['leader'] {
  const { leader, leaderSinceUnixMs } = status;
  const node = leaderMember(status);
  if (!leader || !node) return null;
  return { ...leader, nodeId: node.nodeId, sinceUnixMs: leaderSinceUnixMs };
}

function largest(figures: readonly (number | null)[]): number | null {
  const known = figures.filter((figure) => figure !== null);
  return known.length === 0 ? null : Math.max(...known);
}

/** Excludes recovery, which is offered separately when `hasLostMajority` is true. */
function repairsOf(status: ClusterStatus) {
  return remediesOf(nextStepsOf(status)).remedies?.filter(({ kind }) => kind !== 'recoverCluster');
}

/** The member slots of the peers that a node hears, according to its last sample. */
function peersHeardBy({ observation }: MemberStatus, { cluster }: ClusterStatus): number[] {
  const limitMs = Math.max(HEARD_WITHIN_MS, cluster.electionTimeoutMs);
  const peers = observation?.sample?.peers ?? [];
  return peers.flatMap(({ memberSlot, heardMsAgo }) =>
    heardMsAgo !== null && heardMsAgo <= limitMs ? memberSlot : [],
  );
}

/**
 * A node's log position according to the leader's sample. The nodes' own slots cannot be compared, because hosts are
 * sampled at different times. The leader is behind a follower only while it is new and still catching up.
 */
function logPositionOf({ sample, memberSlot }: MemberStatus, status: ClusterStatus): NodeView['position'] {
  if (sample === null) return undefined;
  const leader = leaderMember(status);
  const heard = leader ? peersHeardBy(leader, status) : [];
  const atOnce = leader?.sample
    ? [leader.sample, ...leader.sample.peers.filter((peer) => heard.includes(peer.memberSlot))]
    : [];
  const head =
    atOnce.length > 0
      ? Math.max(...atOnce.map(({ decidedUpTo }) => decidedUpTo))
      : (highestDecidedSlot(status.members) ?? 0);
  const reported = atOnce.find((one) => one.memberSlot === memberSlot)?.decidedUpTo ?? 0;
  const slot = Math.min(head, Math.max(sample.decidedUpTo, reported));
  const inFlight = Math.ceil((writesPerSecondOf(status) ?? 0) * IN_FLIGHT_SECONDS);
  return { slot, lagSlots: head - slot > inFlight ? head - slot : 0 };
}
