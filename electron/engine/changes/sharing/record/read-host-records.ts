/**
 * Reads record and lock from all hosts of a cluster and compares them with what this console knows. Changes nothing.
 */
import type { CommandLog } from '../../../state/audit/command-log.ts';
import { consoleLockHolderId } from '../../../state/audit/this-console.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { type HostRecordReply, type MemberHost, readHostRecord } from './ask-host.ts';
import {
  areClusterRecordsInSync,
  type ClusterRecordCheckContext,
  refuseForeignClusterRecords,
  type ClusterRecordOnHost,
} from './judge.ts';
import { knownClusterRecord } from '../../../state/store/known-records.ts';

export interface HostRecordReadOptions {
  readonly signal: AbortSignal;
  readonly log: CommandLog | null;
  /** Only the hosts of these nodes are asked. Missing: all hosts. */
  readonly nodeIds?: readonly string[];
}

/**
 * True if all hosts have the record that this console knows, and its operation succeeded. A host that does not answer
 * counts as lacking the record. Throws FailureError `behind`, `recordNotOurs`.
 */
export async function checkHostRecords(
  deps: ClusterContext,
  cluster: StoredCluster,
  asking: HostRecordReadOptions,
): Promise<boolean> {
  const judging = await clusterRecordCheckContextOf(deps, cluster);
  const { seen, hosts } = await readHostRecords(deps, cluster, asking);
  // Without keys, the cluster has no valid record yet.
  if (judging.authorities.length === 0) return false;
  refuseForeignClusterRecords(seen, judging);
  return seen.length === hosts.length && areClusterRecordsInSync(seen, judging);
}

export interface HostRecords {
  readonly seen: readonly ClusterRecordOnHost[];
  readonly hosts: readonly MemberHost[];
  /** Hosts that did not answer, with the reason. */
  readonly unreached: readonly { readonly host: string; readonly error: unknown }[];
}

/** Asks the hosts of the cluster in parallel. Never throws. */
export async function readHostRecords(
  deps: ClusterContext,
  cluster: StoredCluster,
  { signal, log, nodeIds }: HostRecordReadOptions,
): Promise<HostRecords> {
  const hosts = hostsToQuery(deps, cluster).filter(({ member }) => nodeIds?.includes(member.nodeId) ?? true);
  const holder = consoleLockHolderId(deps.store);
  const ask = { holder, signal, log };
  const answers = await Promise.allSettled(
    hosts.map(async (at) => recordsInReply(at, await readHostRecord(deps, at, ask))),
  );
  return {
    hosts,
    seen: answers.flatMap((one) => (one.status === 'fulfilled' ? one.value : [])),
    unreached: answers.flatMap((one, at) =>
      one.status === 'rejected' ? [{ host: hosts[at]?.host.name ?? '', error: one.reason }] : [],
    ),
  };
}

/** In the order of the members' slots. */
export function memberHostsOf({ store, hosts }: ClusterContext, cluster: StoredCluster): MemberHost[] {
  const { clusterId } = cluster;
  // Removed members come last. They do not count for a majority.
  const members = store.listNodes(clusterId);
  return members.map((member) => ({ cluster, member, host: hosts.get(member.hostId) }));
}

/** Skips unreachable hosts of former members. They are often gone for good, and waiting for them would delay every operation. */
export function hostsToQuery(deps: ClusterContext, cluster: StoredCluster): MemberHost[] {
  return memberHostsOf(deps, cluster).filter(({ member }) => !member.former || deps.hosts.isReachable(member.hostId));
}

export async function clusterRecordCheckContextOf(
  deps: ClusterContext,
  cluster: StoredCluster,
): Promise<ClusterRecordCheckContext> {
  const { certificates } = await deps.keysOf(cluster.clusterId).authorityHere();
  const { clusterId } = cluster;
  return {
    cluster: deps.store.getCluster(clusterId) ?? cluster,
    samples: samplesOfNodes(deps, clusterId),
    known: knownClusterRecord(deps.store, clusterId),
    authorities: certificates,
  };
}

/** Includes the former members. */
export function samplesOfNodes({ store, nodes }: ClusterContext, clusterId: string) {
  return store.listNodes(clusterId).flatMap(({ nodeId }) => nodes.observations.node(nodeId)?.sample ?? []);
}

export function recordsInReply({ host }: MemberHost, { kept }: HostRecordReply): ClusterRecordOnHost[] {
  return kept === null ? [] : [{ host: host.name, kept }];
}
