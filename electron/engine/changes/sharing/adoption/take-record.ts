/** Makes this console's copy of a cluster equal to a record, and to the files that its hosts keep beside it. */
import { mkdir } from 'node:fs/promises';
import type { DutiesFile } from '../../../../../cluster-node/shared/contract/services/duties.ts';
import { attachHostAgent } from '../../../hosts/agents/host-agent.ts';
import { deleteRevokedCertificates } from '../../../state/certificates/client-files.ts';
import { loadDuties, saveDutySecrets } from '../../../state/certificates/duty-secrets.ts';
import { takeKeysFromRelatives } from '../../../state/certificates/shared-authority.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import {
  saveKnownClusterRecord,
  knownClusterRecord,
  watchKnownClusterRecords,
} from '../../../state/store/known-records.ts';
import { withLocalPendingSettings } from '../../../state/store/pure/pending-settings.ts';
import type { StoredCluster, UnfinishedChange } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import type { ApplyContext, ClusterContext } from '../../install/host/context.ts';
import { type ClusterRecord, recordedNodesOf } from '../record/cluster-record.ts';
import { findConflictingOperation } from '../../runner/conflicts.ts';
import { saveAuthorities, saveNodeKeys, newestDuties, trustedDuties } from './adopted-keys.ts';
import type { ScannedNode } from './found-on-host.ts';
import { resolveMemberHosts } from './recorded-hosts.ts';
import type { ClusterRecordSearchResult } from './search.ts';

type Named = Pick<StoredCluster, 'clusterId' | 'name'>;

/** The running operation, if any, that blocks an import. It depends on the copy of the cluster from which it was planned. */
export function runningOperationOn({ store, operations }: ClusterContext, cluster: Named, askedBy?: string) {
  const reserves = store.listNodes(cluster.clusterId).map(({ hostId }) => hostId);
  return findConflictingOperation(operations, { cluster, touches: { reserves }, askedBy });
}

/** Throws FailureError `busy`. */
export function refuseWhileBusy(deps: ClusterContext, cluster: Named, askedBy?: string): void {
  const running = runningOperationOn(deps, cluster, askedBy);
  if (running !== null) throw busy(running.title);
}

function busy(title: string): FailureError {
  return new FailureError({
    kind: 'busy',
    message: `"${title}" is still running here.`,
    nextStep: 'Wait until that operation has finished.',
  });
}

/**
 * Writes the files first, then updates the cluster and the record's number in one transaction. An operation that begins
 * before that commit finds the newer record when it takes the lock. `isChanging`: another console holds the lock, so
 * the hosts' files may still change. `isAdoption`: the operator asked for the import, so a single host's data is
 * trusted. `askedBy`: the operation that imports the record. Throws FailureError `busy`.
 */
export async function importClusterRecord(
  deps: ApplyContext,
  search: ClusterRecordSearchResult,
  { isChanging = false, isAdoption = false, askedBy }: { isChanging?: boolean; isAdoption?: boolean; askedBy?: string },
): Promise<void> {
  const { store } = deps;
  const { signed, rivals } = search.newest;
  const { record, digest } = signed;
  const { clusterId } = record.cluster;
  const hasChanged = watchKnownClusterRecords(store);
  const before = store.listNodes(clusterId);
  const known = store.getCluster(clusterId) === null ? null : knownClusterRecord(store, clusterId);
  const keys = deps.keysOf(clusterId);
  const nodes = nodesIn(search);
  await mkdir(keys.dir, { recursive: true, mode: 0o700 });
  await saveAuthorities(keys, search.trusted, record.issuer);
  await takeKeysFromRelatives(keys);
  await saveNodeKeys(keys.dir, nodes);
  await deleteRevokedCertificates(keys.dir, record.cluster.trust?.revoked ?? []);
  if (known?.digest !== digest) await keys.noteLeftOut(record.progress.leftOut);
  if ((await keys.authorityHere()).pair !== null) await keys.ensure();
  const hostIds = await resolveMemberHosts(deps, record, search.found);
  // The record may be newer than the reading of the lock.
  const mayChange = isChanging || record.lastOperation.result === 'inProgress';
  const unread = [...hostIds].flatMap(([nodeId, hostId]) =>
    mayChange || !search.answered.includes(hostId) ? nodeId : [],
  );
  await withDuties(
    deps,
    { record, theirs: trustedDuties(record, nodes) ?? (isAdoption ? newestDuties(nodes) : null) },
    (duties) => {
      refuseWhileBusy(deps, record.cluster, askedBy);
      if (hasChanged(clusterId)) throw busy('Another reading of the record');
      store.transaction(() => {
        keepCluster(store, record, { hostIds, duties });
        saveKnownClusterRecord(store, clusterId, {
          sequence: record.sequence,
          digest,
          rivals,
          nodes: recordedNodesOf(record),
          unread,
        });
      });
    },
  );
  for (const { hostId } of before) if (store.listMembersOnHost(hostId).length === 0) deps.agents.detachSoon(hostId);
  attachAgents(deps, clusterId, isChanging);
}

/**
 * For a record that was already imported: reads the files of the nodes that could not be read then. While `isChanging`,
 * the nodes still count as unread. Throws FailureError `busy`.
 */
export async function importUnreadNodeFiles(
  deps: ApplyContext,
  search: ClusterRecordSearchResult,
  { isChanging = false },
): Promise<void> {
  const { store } = deps;
  const { record, digest } = search.newest.signed;
  const { clusterId } = record.cluster;
  const keys = deps.keysOf(clusterId);
  await saveAuthorities(keys, search.trusted, record.issuer);
  await saveNodeKeys(keys.dir, nodesIn(search), { keepsNewer: true });
  const isUnread = (nodeId: string) => {
    const member = store.getMember(nodeId);
    return member !== null && (isChanging || !search.answered.includes(member.hostId));
  };
  await withDuties(deps, { record, theirs: trustedDuties(record, nodesIn(search)) }, (duties) => {
    refuseWhileBusy(deps, record.cluster);
    const known = knownClusterRecord(store, clusterId);
    if (known?.digest !== digest) throw busy('Another reading of the record');
    store.putCluster({ ...store.cluster(clusterId), duties });
    saveKnownClusterRecord(store, clusterId, { ...known, unread: known.unread?.filter(isUnread) });
  });
  attachAgents(deps, clusterId, isChanging);
}

/** Includes members without a readable configuration: an interrupted installation may have written only certificates. */
function nodesIn({ found, newest }: ClusterRecordSearchResult): ScannedNode[] {
  const { cluster, members } = newest.signed.record;
  const isMember = ({ nodeId }: ScannedNode) => members.some((member) => member.nodeId === nodeId);
  return found
    .flatMap(({ nodes }) => nodes)
    .filter((node) => isMember(node) && (node.config === null || node.config.clusterId === cluster.clusterId));
}

/** Imports the nodes' duties, unless this console has stored newer duties that have not reached any node. */
async function withDuties(
  deps: ApplyContext,
  { record, theirs }: { record: ClusterRecord; theirs: DutiesFile | null },
  commit: (duties: StoredCluster['duties']) => void,
) {
  const { cluster } = record;
  const { dir } = deps.keysOf(cluster.clusterId);
  const stored = deps.store.getCluster(cluster.clusterId);
  // If the local secrets are damaged, the hosts' copy replaces them.
  const own = stored && (await loadDuties(dir, stored).catch(() => null));
  if (!theirs || theirs.duties.revision < (own?.duties.revision ?? 0)) return commit(stored?.duties);
  await saveDutySecrets(dir, theirs, () => commit(theirs.duties));
}

function keepCluster(
  store: FleetStore,
  record: ClusterRecord,
  { hostIds, duties }: { hostIds: ReadonlyMap<string, string>; duties: StoredCluster['duties'] },
): void {
  const { clusterId } = record.cluster;
  const before = store.getCluster(clusterId);
  store.putCluster({
    ...record.cluster,
    ...withLocalPendingSettings(record.cluster, before),
    duties,
    origin: before?.origin ?? 'operator',
    lifecycle: lifecycleAfter(record),
    wasProvisioned: record.progress.lifecycle === 'provisioned' || record.progress.wasProvisioned,
  });
  for (const { nodeId } of store.listNodes(clusterId)) if (!hostIds.has(nodeId)) store.removeMember(nodeId);
  const hostNames = new Map<string, string | undefined>();
  for (const { host, ...member } of record.members) {
    const hostId = hostIds.get(member.nodeId);
    if (hostId === undefined) continue;
    store.putMember({ ...member, clusterId, hostId });
    hostNames.set(host.name, store.getHost(hostId)?.name);
  }
  const unfinished = record.progress.unfinished.map(({ order, ...change }): UnfinishedChange => {
    const host = order?.host && (hostNames.get(order.host) ?? order.host);
    return { ...change, order: order && { ...order, ...(host && { host }) }, done: [] };
  });
  store.putUnfinishedChanges(clusterId, unfinished);
}

/** The lifecycle after importing a record. An interrupted or failed operation must be continued on this console too. */
function lifecycleAfter({ lastOperation: { kind, result }, progress }: ClusterRecord): StoredCluster['lifecycle'] {
  if (kind === 'clusterDestroy') return 'destroying';
  const needsNoApply = ['clusterRestart', 'membersChange', 'setAsideDelete', 'certificatesRotate', 'dutiesChange'];
  // A console that was killed could not record its progress.
  if (result === 'inProgress' && !needsNoApply.includes(kind)) return 'incomplete';
  return progress.lifecycle === 'provisioning' ? 'incomplete' : progress.lifecycle;
}

/**
 * While another console is changing the cluster, keeps existing agents: the record may name a release that the hosts do
 * not have yet.
 */
function attachAgents({ store, agents }: ApplyContext, clusterId: string, isChanging: boolean): void {
  for (const { hostId } of store.listNodes(clusterId))
    if (!isChanging || agents.stateOf(hostId) === null) attachHostAgent({ store, agents }, hostId);
}
