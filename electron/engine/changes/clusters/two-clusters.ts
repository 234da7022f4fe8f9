/** Reads from the hosts which clusters of one id have served, and which nodes belong to those that are not kept. */
import { isMajority } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { GenerationName } from '../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { NodeConfig } from '../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { CertificateRevocation } from '../../../contract/changes/cas.ts';
import { tryOrNull } from '../../state/basics/attempt.ts';
import { FailureError } from '../../state/failures/failure.ts';
import {
  areRivals,
  type ClusterHistory,
  commitEvidenceOf,
  isAmong,
  isRunningRival,
  lineageOf,
} from '../../state/store/pure/generation-order.ts';
import type { StoredCluster, StoredMember, UnsavedNode } from '../../state/store/records.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { obstacleToImport } from '../sharing/adoption/follow-record.ts';
import { type HostScanResult, scanHost } from '../sharing/adoption/found-on-host.ts';
import { hostOfMember, hostOfNode } from '../sharing/adoption/recorded-hosts.ts';
import { searchForClusterRecord } from '../sharing/adoption/search.ts';
import { type ClusterRecord, unverifiedClusterRecord, verifyClusterRecord } from '../sharing/record/cluster-record.ts';
import { samplesOfNodes } from '../sharing/record/read-host-records.ts';

export interface OtherNode extends UnsavedNode {
  readonly member: StoredMember;
  readonly config: NodeConfig;
  readonly runtimeVersion: string | null;
}

export interface TwoClusters {
  /** Set if the kept cluster is not this console's: the ids of the hosts that have a record of each. */
  readonly switchBetween?: Record<'own' | 'kept', readonly string[]>;
  /** The generations that the kept cluster does not continue. */
  readonly givenUp: NonNullable<StoredCluster['givenUp']>;
  /** The nodes that were found in those generations, and the ones that were not found. */
  readonly others: readonly OtherNode[];
  readonly unreached: readonly UnsavedNode[];
  /** What any of the clusters has revoked. */
  readonly revoked: readonly CertificateRevocation[];
}

/** A record that is not verified can name nodes to stop or to warn of, but is never imported. */
type Scan = HostScanResult & { readonly record: ClusterRecord | null; readonly isVerified: boolean };

interface Reading {
  readonly cluster: StoredCluster;
  readonly scans: readonly Scan[];
  /** Both histories have served, and neither continues the other. */
  readonly isRival: (one: ClusterHistory, other: ClusterHistory) => boolean;
}

interface Kept extends Pick<TwoClusters, 'switchBetween'> {
  readonly history: ClusterHistory & Pick<StoredCluster, 'unsavedNodes'>;
  readonly nodeIds: readonly string[];
}

const refused = (cause: string, nextStep: string) =>
  new FailureError({ kind: 'refused', message: `${cause}. Nothing was changed.`, nextStep });

/** `hostId`: a host of the cluster to keep, by default this console's. Throws FailureError `refused`. */
export async function findTwoClusters(
  deps: ClusterContext,
  cluster: StoredCluster,
  hostId: string | undefined,
): Promise<TwoClusters> {
  const reading = await readHosts(deps, cluster);
  const kept = await chooseKept(deps, reading, hostId);
  const givenUp = generationsToGiveUp(deps, reading, kept);
  const nodes = findOtherNodes(deps, reading, { kept, givenUp });
  const isNew = givenUp.some((one) => !isAmong(cluster.givenUp ?? [], one));
  if (!isNew && nodes.others.length + nodes.unreached.length === 0 && cluster.unsavedNodes === undefined)
    throw refused(
      `No host that responds has a second cluster of ${cluster.name} that has served`,
      'If the status names a host of a second cluster, make it reachable, and run this again. If it is permanently lost, remove it from the fleet.',
    );
  const verified = reading.scans.flatMap(({ record, isVerified }) => (record && isVerified ? record.cluster : []));
  const revoked = [cluster, ...verified].flatMap(({ trust }) => trust?.revoked ?? []);
  return { ...(kept.switchBetween && { switchBetween: kept.switchBetween }), givenUp, ...nodes, revoked };
}

/** The newest record on exactly these hosts. Throws like `searchForClusterRecord`. */
export function searchOnHosts(
  deps: ClusterContext,
  { clusterId, place }: StoredCluster,
  { hostIds, withKeys }: { hostIds: readonly string[]; withKeys: boolean },
) {
  const silent = deps.store.listHosts().map(({ hostId }) => hostId);
  const request = { hostIds: [...hostIds], cluster: clusterId, authority: null };
  return searchForClusterRecord(deps, request, { withKeys, place, silent });
}

export function cannotTakeOver(host: string, cause: string): FailureError {
  return refused(
    `This console cannot take over the cluster on ${host}: ${cause}`,
    'Keep that cluster from the console that has recovered it, without specifying a host.',
  );
}

async function readHosts(deps: ClusterContext, cluster: StoredCluster): Promise<Reading> {
  const { clusterId, place } = cluster;
  const options = { withKeys: false, place, signal: new AbortController().signal };
  // The other cluster may have added nodes on any host.
  const found = await Promise.all(deps.store.listHosts().map((host) => scanHost(deps, host, options).catch(() => [])));
  const { certificates } = await deps.keysOf(clusterId).authorityHere();
  const scans = found.flat().map((scan) => {
    const text = scan.records.get(clusterId) ?? '';
    const isVerified = tryOrNull(() => verifyClusterRecord(text, certificates)) !== null;
    return { ...scan, record: unverifiedClusterRecord(text), isVerified };
  });
  const verified = scans.flatMap(({ record, isVerified }) => (record && isVerified ? record.cluster : []));
  const samples = samplesOfNodes(deps, clusterId);
  const isRival: Reading['isRival'] = (one, other) =>
    areRivals(one, other, commitEvidenceOf([cluster, ...verified, one, other], samples));
  return { cluster, scans, isRival };
}

async function chooseKept(deps: ClusterContext, reading: Reading, hostId: string | undefined): Promise<Kept> {
  const { cluster, scans, isRival } = reading;
  const { clusterId, name } = cluster;
  const own = { history: cluster, nodeIds: deps.store.listNodes(clusterId).map(({ nodeId }) => nodeId) };
  if (hostId === undefined) return own;
  const host = deps.hosts.get(hostId).name;
  const { record: chosen, isVerified } = scans.find((scan) => scan.host.hostId === hostId) ?? {};
  if (!chosen || !isRival(cluster, chosen.cluster)) {
    if (deps.store.listMembers(clusterId).some((member) => member.hostId === hostId)) return own;
    throw refused(
      `${host} has no member of ${name}, and shows no second cluster that has served`,
      "Specify a reachable host of the cluster to keep, or no host to keep this console's cluster.",
    );
  }
  if (!isVerified) throw cannotTakeOver(host, 'its record is signed by a CA which this console does not know');
  const hostsOf = (history: ClusterHistory) =>
    scans.flatMap(({ record, host: at }) => (record && !isRival(history, record.cluster) ? at.hostId : []));
  // The chosen host may have missed changes, so the newest record of its cluster counts.
  const switchBetween = { own: hostsOf(cluster), kept: hostsOf(chosen.cluster) };
  const search = await searchOnHosts(deps, cluster, { hostIds: switchBetween.kept, withKeys: false });
  const obstacle = obstacleToImport(deps, search);
  if (obstacle !== null) throw cannotTakeOver(host, obstacle.cause);
  const { record } = search.newest.signed;
  const members = record.members.filter(({ isLeaving }) => !isLeaving);
  const missing = members.filter(({ nodeId }) => hostOfNode(search.found, nodeId) === null);
  if (!isMajority(members.length - missing.length, members.length))
    throw refused(
      `Without ${formatList(missing.map((one) => one.name))}, the nodes that respond are not a majority of the cluster on ${host}`,
      'Make their hosts reachable, and run this again.',
    );
  return { history: record.cluster, nodeIds: record.members.map(({ nodeId }) => nodeId), switchBetween };
}

function generationsToGiveUp({ store }: ClusterContext, { cluster, scans, isRival }: Reading, { history }: Kept) {
  const rivals = [cluster, ...scans.flatMap(({ record }) => record?.cluster ?? [])].filter((one) =>
    isRival(history, one),
  );
  // The disk of a stopped node may be the only sign that its generation has committed.
  const suspected = scans
    .flatMap(({ nodes }) => nodes)
    .flatMap(({ nodeId, config }) => (isRunningRival(store.getMember(nodeId)) && config?.generation) || []);
  const all: GenerationName[] = [
    ...[history, cluster].flatMap((one) => one.givenUp ?? []),
    ...rivals.flatMap(lineageOf),
    ...suspected,
  ];
  return all
    .filter((one, at) => !isAmong([...lineageOf(history), ...all.slice(0, at)], one))
    .flatMap(({ number, startedAtUnixMs }) => (startedAtUnixMs === undefined ? [] : { number, startedAtUnixMs }));
}

function findOtherNodes(
  { store, hosts }: ClusterContext,
  { cluster, scans }: Reading,
  { kept, givenUp }: { kept: Kept; givenUp: TwoClusters['givenUp'] },
): Pick<TwoClusters, 'others' | 'unreached'> {
  const { clusterId } = cluster;
  const isGivenUp = (generation: GenerationName | undefined) => generation && isAmong(givenUp, generation);
  const isAdded = (nodeId: string) => !kept.nodeIds.includes(nodeId);
  const membersOn = ({ record }: Scan) => (record && isGivenUp(record.cluster.generation) ? record.members : []);
  const others = scans.flatMap((scan) =>
    scan.nodes.flatMap(({ nodeId, config, runtimeVersion }) => {
      const recorded = [scan, ...scans.filter(({ isVerified }) => isVerified)].flatMap(membersOn);
      const known = recorded.find((one) => one.nodeId === nodeId) ?? store.getMember(nodeId);
      if (!known || config?.clusterId !== clusterId || !isGivenUp(config.generation)) return [];
      const member = { ...known, clusterId, hostId: scan.host.hostId, former: { hasStoodDown: false } };
      const named = { nodeId, name: member.name, host: scan.host.name, isAdded: isAdded(nodeId) };
      return { ...named, member, config, runtimeVersion };
    }),
  );
  const isFounder = (nodeId: string) =>
    others.some(({ config }) => config.members.some((one) => one.nodeId === nodeId));
  const isOfOther = (member: StoredMember) =>
    kept.switchBetween
      ? !member.isLeaving
      : isRunningRival(member) || (member.former?.hasStoodDown === false && isFounder(member.nodeId));
  const expected = [
    ...[kept.history, cluster]
      .flatMap((one) => one.unsavedNodes ?? [])
      .filter((one) => one.isAdded || store.getMember(one.nodeId)),
    ...store
      .listNodes(clusterId)
      .filter(isOfOther)
      .map(({ nodeId, name, hostId }) => ({ nodeId, name, host: hosts.get(hostId).name })),
    ...scans.flatMap((scan) => {
      const members = membersOn(scan).filter(({ isLeaving }) => !isLeaving);
      return members.map((one) => {
        const host = hostOfMember(store, { found: scans, record: { members } }, one) ?? one.host;
        return { nodeId: one.nodeId, name: one.name, host: host.name };
      });
    }),
  ];
  // A node whose configuration is unreadable may still run.
  const isAccountedFor = (nodeId: string) =>
    others.some((one) => one.nodeId === nodeId) ||
    scans.some(({ nodes }) =>
      nodes.some((one) => one.nodeId === nodeId && one.config && !isGivenUp(one.config.generation)),
    );
  const unreached = expected
    .filter(({ nodeId }) => !isAccountedFor(nodeId))
    .map((one) => [one.nodeId, { ...one, isAdded: isAdded(one.nodeId) }] as const);
  return { others, unreached: [...new Map(unreached).values()] };
}
