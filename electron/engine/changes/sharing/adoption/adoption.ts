/**
 * Adopts a cluster from the record on its hosts. The first step is a read-only preview. The second step adopts exactly
 * what was shown. Only an adoption makes a console trust a new host or a new CA.
 */
import type { ClusterAdoption, AdoptionRequest } from '../../../../contract/changes/adoption.ts';
import { certificateFingerprint } from '../../../state/certificates/validity.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { knownClusterRecord } from '../../../state/store/known-records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import type { ApplyContext, ClusterContext } from '../../install/host/context.ts';
import type { ClusterRecord } from '../record/cluster-record.ts';
import { clusterRecordDifferences } from './found-cluster.ts';
import { hostOfMember, hostOfNode, type MemberSearch, movedHost, type ClusterRecordMember } from './recorded-hosts.ts';
import { type ClusterRecordSearchResult, searchForClusterRecord } from './search.ts';
import { refuseWhileBusy, importClusterRecord } from './take-record.ts';

/**
 * Throws FailureError with the obstacle: `noRecord`, `whichCluster`, `recordNotOurs`, `authoritiesDiffer`,
 * `wrongAuthority`, …
 */
export async function previewAdoption(deps: ClusterContext, request: AdoptionRequest): Promise<ClusterAdoption> {
  return (await inspect(deps, request, { withKeys: false })).view;
}

/**
 * `digest`: digest of the approved record. Returns what was adopted. Throws the errors of `previewAdoption`, and
 * FailureError `busy`, `recordChanged`.
 */
export async function performAdoption(
  deps: ApplyContext,
  request: AdoptionRequest & { digest: string },
): Promise<ClusterAdoption> {
  const { view, search } = await inspect(deps, request, { withKeys: true });
  refuseWhileBusy(deps, view);
  if (view.digest !== request.digest)
    throw new FailureError({
      kind: 'recordChanged',
      message: `${view.name} was changed by "${view.lastOperation.title}" (${view.lastOperation.who}) since it was read. Nothing was adopted.`,
      nextStep: 'Search again, and confirm the current record.',
    });
  await importClusterRecord(deps, search, { isAdoption: true });
  return (await inspect(deps, request, { withKeys: false })).view;
}

async function inspect(
  deps: ClusterContext,
  request: AdoptionRequest,
  options: { withKeys: boolean },
): Promise<{ view: ClusterAdoption; search: ClusterRecordSearchResult }> {
  const { store } = deps;
  const search = await searchForClusterRecord(deps, request, options);
  const { newest, found, unreached, here, trusted } = search;
  const { record, digest, authority } = newest.signed;
  const { clusterId } = record.cluster;
  refuseTakenName(store, record);
  const known = store.getCluster(clusterId) === null ? null : knownClusterRecord(store, clusterId);
  const isKnown = known?.digest === digest && newest.rivals.every((one) => known.rivals?.includes(one));
  const { title, who, startedAtUnixMs, result } = record.lastOperation;
  const members = record.members.map((member) =>
    memberView(store, member, { found, record, unreached: unreached.map(({ host }) => host.hostId) }),
  );
  const relatives = await deps.keysOf(clusterId).relatives(trusted);
  const authorities = [here, ...(await Promise.all(relatives.map((keys) => keys.authorityHere())))];
  const view: ClusterAdoption = {
    clusterId,
    name: record.cluster.name,
    place: record.cluster.place,
    sequence: record.sequence,
    digest,
    authority,
    isAuthorityKnown: search.isAuthorityKnown,
    hasKey: authorities.some(({ pair }) => pair !== null && trusted.includes(pair.certificate)),
    standing: store.getCluster(clusterId) === null ? 'new' : isKnown ? 'same' : 'behind',
    lastOperation: { title, who, startedAtUnixMs, result },
    members,
    differences: [
      ...newest.differences,
      ...trusted
        .filter((one) => certificateFingerprint(one) !== authority)
        .map((one) => `Its CA is being replaced: the nodes also trust ${certificateFingerprint(one)}.`),
      ...clusterRecordDifferences(record, found),
      ...record.members.flatMap((member) => {
        const moved = movedHost(store, found, member);
        return moved ? [`${moved.name} has moved from ${moved.address} to ${member.host.address}.`] : [];
      }),
      ...unreached.map(({ host, error }) => `${host.name} could not be inspected: ${failureOf(error).message}.`),
    ],
    newHosts: record.members.filter((_, at) => members[at]?.hostId === null).map(({ host }) => host),
  };
  return { view, search };
}

function memberView(
  store: FleetStore,
  member: ClusterRecordMember,
  { found, record, unreached }: MemberSearch & { readonly unreached: readonly string[] },
): ClusterAdoption['members'][number] {
  const { nodeId, name, address } = member;
  const seenOn = hostOfNode(found, nodeId);
  const host = hostOfMember(store, { found, record }, member);
  const isUnknown = host === null || unreached.includes(host.hostId);
  return {
    nodeId,
    name,
    address,
    host: host?.name ?? member.host.name,
    hostId: host?.hostId ?? null,
    state: seenOn !== null ? 'seen' : isUnknown ? 'unknown' : 'absent',
  };
}

function refuseTakenName(store: FleetStore, { cluster }: ClusterRecord): void {
  const other = store
    .listClusters()
    .find(({ name, clusterId }) => name === cluster.name && clusterId !== cluster.clusterId);
  if (!other) return;
  throw new FailureError({
    kind: 'nameTaken',
    message: `This console has another cluster named ${cluster.name} (${other.clusterId}); the cluster on these hosts is ${cluster.clusterId}.`,
    nextStep: `If another console has destroyed that cluster, destroy ${other.name} here too, and adopt again. Otherwise use a different state directory.`,
  });
}
