/** Reads what a restore in place depends on: its source, the hosts that answer, and any unfinished request. */

import type { KeyChangeCounts, InPlaceRestoreRequest } from '../../../../contract/changes/restore.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { blockingReseedAdvice } from '../../../monitoring/status/unfinished.ts';
import { assessAttempt } from '../../../monitoring/status/unfinished-order.ts';
import { unfinishedAttempt, nodesAwaitingDataRollback } from '../../../state/store/pure/reseed-states.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import type { Advice } from '../../../state/failures/pure/advice.ts';
import { generationOf, type StoredCluster, type StoredHost, type StoredMember } from '../../../state/store/records.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { staleClusterRecordAdvice } from '../../sharing/record/shared-record.ts';
import { catchRefusal } from '../../runner/admission.ts';
import { refuseIfUnfinished, unfinishedChangeError } from '../../runner/conflicts.ts';
import { awaitHostReports } from '../../runner/follow.ts';
import { nodesStoppedOnPurpose } from '../../runner/stopped-nodes.ts';
import { judgeRerun } from '../steps/attempt.ts';
import { restoreSourceFromBackup } from './from-backup.ts';
import { restoreSourceFromOldGeneration } from './from-set-aside.ts';
import { answeringNodes, fetchRestoreImpact, isAuthMarkedOnHosts } from './present-data.ts';
import type { ResolvedRestoreSource } from './source.ts';
import { findPendingSettingLockouts } from '../../install/cluster/setting-lockouts.ts';
import type { Risk } from '../../../../contract/changes/risks.ts';
import { restoredAccessLockouts } from './access-lockouts.ts';

export interface RestoreInput extends Omit<InPlaceRestoreRequest, 'source'> {
  readonly source: InPlaceRestoreRequest['source'] | ResolvedRestoreSource;
  /** Only a preview reads all keys to compare them. */
  readonly isPreview?: true;
  /** Ends the reading for a preview. */
  readonly signal?: AbortSignal | undefined;
}

export interface RestoreFacts {
  readonly cluster: StoredCluster;
  /** The present generation when the source was read. */
  readonly generation: number;
  readonly members: readonly Pick<StoredMember, 'nodeId' | 'name' | 'moving'>[];
  readonly hosts: readonly Pick<StoredHost, 'hostId' | 'name'>[];
  /** Names of the hosts that do not answer. */
  readonly away: readonly string[];
  /** Names of the nodes that were stopped on purpose. */
  readonly stopped: readonly string[];
  /** One of the cluster's certificates has expired. */
  readonly isExpired: boolean;
  readonly source: ResolvedRestoreSource;
  /** null: the keys were not compared, or could not be. */
  readonly keys: KeyChangeCounts | null;
  /** Why the keys could not be compared, in sentences. */
  readonly whyUncounted?: string;
  /** Whether authentication is on. null: unknown. */
  readonly auth: Readonly<Record<'now' | 'after', boolean | null>>;
  /** The lockouts of the restored users and roles. Only a preview reads them. */
  readonly accessLockouts?: readonly Risk[];
  /** The lockouts of the saved settings, which the restored nodes get. */
  readonly settingLockouts?: readonly Risk[];
  /** The release that this console installs. */
  readonly releaseVersion: string;
  /** Why this console's record is outdated. null: it is current, or the run has not checked yet. */
  readonly behind: Advice | null;
  /** The CA key is missing, or another restore or recovery is unfinished. */
  readonly refusal?: FailureError | null;
}

const NOT_COMPARED = { keys: null, auth: { now: null, after: null } };

/**
 * Throws FailureError `notFound`, `badBackup`, `nothingSetAside`, or `unfinishedChange` if an unfinished change keeps
 * the source from being found.
 */
export async function observeRestore(deps: ClusterContext, order: RestoreInput): Promise<RestoreFacts> {
  const before = deps.store.cluster(order.clusterId);
  const [source, found] = await Promise.all([sourceOf(deps, before, order), circumstancesOf(deps, before)]);
  // Reread the cluster, because its nodes may have reported in the meantime that they are serving.
  const cluster = deps.store.cluster(order.clusterId);
  const rerun = judgeRerun(cluster, source.command(order.revisionBump));
  const other = rerun === 'refused' ? blockingReseedAdvice(deps.nodes.status(cluster.clusterId)) : null;
  const missingKey = await catchRefusal(deps.keysOf(cluster.clusterId).refuseWithoutKey(cluster.name));
  const refusal =
    missingKey ?? (other === null ? unfinishedAbandonError(deps, cluster, found.away) : unfinishedChangeError(other));
  const [compared, behind] =
    order.isPreview && refusal === null
      ? await Promise.all([
          rerun === 'continues' ? NOT_COMPARED : compare(deps, cluster, source),
          staleClusterRecordAdvice(deps, cluster),
        ])
      : [NOT_COMPARED, null];
  const releaseVersion = deps.resources.nodeBundleVersion;
  // The size of the restored data decides on the quota. A cluster that becomes a standby serves no clients.
  const withoutQuota = { ...cluster, settings: { ...cluster.settings, quotaBytes: undefined } };
  const settingLockouts =
    refusal === null && !source.storeSource ? await findPendingSettingLockouts(deps, withoutQuota) : [];
  return {
    ...found,
    ...compared,
    settingLockouts,
    cluster,
    generation: generationOf(before),
    source,
    behind,
    refusal,
    releaseVersion,
  };
}

/**
 * Returns an error if an interrupted abandonment is still pending on a reachable host. Unreachable hosts do not count,
 * because the restore skips them anyway.
 */
export function unfinishedAbandonError(
  { store, hosts }: ClusterContext,
  cluster: StoredCluster,
  away: readonly string[],
) {
  const waiting = store
    .listMembers(cluster.clusterId)
    .filter(({ nodeId }) => nodesAwaitingDataRollback(cluster).includes(nodeId));
  const said =
    waiting.some(({ hostId }) => !away.includes(hosts.get(hostId).name)) &&
    assessAttempt({ cluster, members: [] })?.said;
  return said ? unfinishedChangeError(said) : null;
}

async function sourceOf(
  deps: ClusterContext,
  cluster: StoredCluster,
  { source, signal }: RestoreInput,
): Promise<ResolvedRestoreSource> {
  if (!('kind' in source)) return source;
  if (source.kind === 'backup') return restoreSourceFromBackup(deps, cluster, source);
  // Report an unfinished change first. Otherwise the error would only say that no data is set aside, and hide the cause.
  if (cluster.order?.command.kind !== 'undoRestore') refuseIfUnfinished(await stillUnfinished(deps, cluster));
  return restoreSourceFromOldGeneration(deps, deps.store.cluster(cluster.clusterId), {
    wanted: source.generation ?? pendingUndoGeneration(cluster),
    signal,
  }).catch((error: unknown) => {
    // The data may be on hosts that an outdated console does not know.
    const { behind } = deps.nodes.status(cluster.clusterId);
    throw behind?.kind === 'behind' ? new FailureError(behind) : error;
  });
}

/**
 * The generation that an unfinished undo returns to, or null. A repeated command that names no generation must use this
 * one instead of choosing again.
 */
export function pendingUndoGeneration(cluster: StoredCluster): number | null {
  const command = unfinishedAttempt(cluster)?.command;
  return command?.kind === 'undoRestore' ? command.generation : null;
}

/** A newly started engine must wait for samples first, because the nodes may have served while it was down. */
async function stillUnfinished({ nodes }: ClusterContext, cluster: StoredCluster): Promise<Advice | null> {
  const blocking = () => blockingReseedAdvice(nodes.status(cluster.clusterId));
  if (blocking() !== null) await awaitHostReports(nodes, cluster, ({ members }) => members.every(({ fresh }) => fresh));
  return blocking();
}

async function circumstancesOf({ store, audit, hosts, dates, clock, port }: ClusterContext, cluster: StoredCluster) {
  const members = store.listMembers(cluster.clusterId);
  const ends = await Promise.allSettled(members.map(({ hostId }) => port.connect({ hostId, asRoot: false })));
  const away = members.filter((_, at) => ends[at]?.status === 'rejected').map(({ hostId }) => hosts.get(hostId).name);
  const isExpired = (dates.expireAtUnixMs(cluster.clusterId) ?? Number.POSITIVE_INFINITY) < clock();
  const stopped = nodesStoppedOnPurpose({ store, audit }, cluster.clusterId);
  return {
    members,
    hosts: members.map(({ hostId }) => hosts.get(hostId)),
    away,
    stopped: members.filter(({ nodeId }) => stopped.has(nodeId)).map(({ name }) => name),
    isExpired,
  };
}

async function compare(deps: ClusterContext, cluster: StoredCluster, source: ResolvedRestoreSource) {
  const [wanted, nodes] = await Promise.all([source.keys().catch(failureOf), answeringNodes(deps, cluster)]);
  const present = 'message' in wanted ? null : await fetchRestoreImpact(nodes, wanted);
  const now = present?.isAuthEnabled ?? ((await isAuthMarkedOnHosts(deps, cluster)) || null);
  if ('message' in wanted) return { keys: null, auth: { now, after: null }, whyUncounted: wanted.message };
  const auth = { now, after: wanted.isAuthEnabled };
  const recent = wanted.isAuthEnabled && !source.storeSource ? await deps.recentClientsOf(cluster.clusterId) : null;
  const accessLockouts =
    recent === null
      ? []
      : restoredAccessLockouts(
          { now: present?.access ?? null, after: wanted.access },
          { ...recent, isServing: isServing(deps.nodes.status(cluster.clusterId)) === true },
        );
  return present === null
    ? { keys: null, auth, accessLockouts, whyUncounted: 'No node responds with its current keys.' }
    : { keys: present.changes, auth, accessLockouts };
}
