/** Reads what a restore in place depends on: its source, the hosts that answer, and any unfinished order. */

import type { ClusterKeysView } from '../../../contract/certificates.ts';
import type { KeyChanges, RestoreInPlace } from '../../../contract/restore.ts';
import { reseedInTheWay } from '../../monitoring/status/unfinished.ts';
import { sayUnfinishedReseed, unfinishedReseed, waitingForAbandon } from '../../monitoring/status/unfinished-order.ts';
import type { FailureError } from '../../state/failures/failure.ts';
import type { Advice } from '../../state/failures/pure/advice.ts';
import { generationOf, type StoredCluster, type StoredHost, type StoredMember } from '../../state/store/records.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { whyBehind } from '../record/shared-record.ts';
import { refusalBy } from '../runner/admission.ts';
import { refuseBeside, unfinishedChange } from '../runner/conflicts.ts';
import { awaitReports } from '../runner/follow.ts';
import { stoppedOnPurpose } from '../runner/stopped-nodes.ts';
import { judgeCommand, orderedGeneration } from './consent.ts';
import { fromBackupOrOrder } from './from-backup.ts';
import { fromSetAside } from './from-set-aside.ts';
import { answeringNodes, keyChanges } from './present-data.ts';
import type { Source } from './source.ts';

export interface RestoreOrder extends RestoreInPlace {
  /** Only a preview reads all keys to compare them. */
  readonly isPreview?: true;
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
  /** One of its certificates has expired. */
  readonly isExpired: boolean;
  readonly certificates?: ClusterKeysView | null;
  readonly source: Source;
  readonly keys: KeyChanges | null;
  /** The data is from a cluster that has recorded changes. */
  readonly hasStamps?: boolean;
  /** Whether authentication is on. null: unknown. */
  readonly auth: Readonly<Record<'now' | 'after', boolean | null>>;
  /** The release that this console installs. */
  readonly releaseVersion: string;
  /** Why this console's record is out of date. null: it is not, or the run is yet to find that. */
  readonly behind: Advice | null;
  /** The CA key is missing, or another order is unfinished. */
  readonly refusal?: FailureError | null;
}

const NOT_COMPARED = { keys: null, auth: { now: null, after: null } };

/** Throws FailureError `notFound`, `badBackup`, `nothingSetAside`, and `unfinishedChange` if that hides the source. */
export async function observeRestore(parts: ClusterContext, order: RestoreOrder): Promise<RestoreFacts> {
  const before = parts.store.cluster(order.clusterId);
  const [source, found] = await Promise.all([sourceOf(parts, before, order), circumstancesOf(parts, before)]);
  // The nodes may have been heard meanwhile, and have told that they serve.
  const cluster = parts.store.cluster(order.clusterId);
  const { continues, isAnother } = judgeCommand(cluster, source.command(order.revisionBump));
  const other = isAnother ? reseedInTheWay(parts.nodes.status(cluster.clusterId)) : null;
  const missingKey = await refusalBy(parts.keysOf(cluster.clusterId).refuseWithoutKey(cluster.name));
  const refusal = missingKey ?? (other === null ? halfAbandoned(parts, cluster, found.away) : unfinishedChange(other));
  const [compared, behind] =
    order.isPreview && refusal === null
      ? await Promise.all([continues ? NOT_COMPARED : compare(parts, cluster, source), whyBehind(parts, cluster)])
      : [NOT_COMPARED, null];
  const releaseVersion = parts.resources.nodeBundleVersion;
  return { ...found, ...compared, cluster, generation: generationOf(before), source, behind, refusal, releaseVersion };
}

/** Hosts that do not answer are left out anyway. */
export function halfAbandoned({ store, hosts }: ClusterContext, cluster: StoredCluster, away: readonly string[]) {
  const waiting = store
    .listMembers(cluster.clusterId)
    .filter(({ nodeId }) => waitingForAbandon(cluster).includes(nodeId));
  const said = waiting.some(({ hostId }) => !away.includes(hosts.get(hostId).name)) && sayUnfinishedReseed(cluster);
  return said ? unfinishedChange(said) : null;
}

async function sourceOf(parts: ClusterContext, cluster: StoredCluster, { source }: RestoreInPlace): Promise<Source> {
  if (source.kind === 'backup') return fromBackupOrOrder(parts, cluster, source);
  // Otherwise folders that are not set aside yet would hide the cause.
  if (unfinishedReseed(cluster)?.kind !== 'undoRestore') refuseBeside(await stillUnfinished(parts, cluster));
  return fromSetAside(parts, parts.store.cluster(cluster.clusterId), source.generation ?? orderedGeneration(cluster));
}

/** An engine that has just started must first hear the nodes, which may have served since it was killed. */
async function stillUnfinished({ nodes }: ClusterContext, cluster: StoredCluster): Promise<Advice | null> {
  const inTheWay = () => reseedInTheWay(nodes.status(cluster.clusterId));
  if (inTheWay() !== null) await awaitReports(nodes, cluster, ({ members }) => members.every(({ fresh }) => fresh));
  return inTheWay();
}

async function circumstancesOf({ store, audit, hosts, dates, clock, port }: ClusterContext, cluster: StoredCluster) {
  const members = store.listMembers(cluster.clusterId);
  const ends = await Promise.allSettled(members.map(({ hostId }) => port.connect({ hostId, asRoot: false })));
  const away = members.filter((_, at) => ends[at]?.status === 'rejected').map(({ hostId }) => hosts.get(hostId).name);
  const isExpired = (dates.expireAtUnixMs(cluster.clusterId) ?? Number.POSITIVE_INFINITY) < clock();
  const stopped = stoppedOnPurpose({ store, audit }, cluster.clusterId);
  return {
    members,
    hosts: members.map(({ hostId }) => hosts.get(hostId)),
    away,
    stopped: members.filter(({ nodeId }) => stopped.has(nodeId)).map(({ name }) => name),
    isExpired,
    certificates: dates.keysState(cluster.clusterId),
  };
}

async function compare(parts: ClusterContext, cluster: StoredCluster, source: Source) {
  const [wanted, nodes] = await Promise.all([source.keys(), answeringNodes(parts, cluster)]);
  const present = wanted && (await keyChanges(nodes, wanted));
  const auth = { now: present?.isAuthEnabled ?? null, after: wanted?.isAuthEnabled ?? null };
  return { keys: present?.changes ?? null, auth, hasStamps: wanted?.hasStamps ?? false };
}
