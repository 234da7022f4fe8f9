/** What the plan of a change of members is made from. */

import type { MembershipChange } from '../../../contract/changes/members.ts';
import { hasFolderScript } from '../../hosts/port/probes.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { blockingChangeAdvice } from '../../monitoring/status/unfinished.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { Advice } from '../../state/failures/pure/advice.ts';
import type { StoredCluster, StoredMember } from '../../state/store/records.ts';
import { findOldGenerationData } from '../generations/restore/set-aside-data.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { unsafeDiskRefusals } from '../install/host/unsafe-disks.ts';
import { missingFolderFinding, objectionsToHost } from '../install/plan/fitness.ts';
import { rebootObjections } from '../install/plan/lifetime-fitness.ts';
import { staleClusterRecordAdvice } from '../sharing/record/shared-record.ts';
import { catchRefusal } from '../runner/admission.ts';
import { oldConsoleRefusals } from '../runner/downgrade.ts';
import { awaitHostReports, hasReportsSince } from '../runner/follow.ts';
import { membershipConsequencesOf, type MembershipChangeContext, replacesOnlyVoter } from './consequences.ts';
import { lastEndpointLockouts } from './endpoint-lockouts.ts';
import { type NewMemberChange, otherMemberOnHost, newHostRefusals, withResolvedDataFolder } from './newcomer.ts';
import type { NamedHost } from './work.ts';

export type AssumedQuorum = Pick<ClusterStatus, 'voters' | 'working'>;

/** `assumed`: only for a preview. The quorum that earlier changes will leave. */
export type MembershipChangeInput = MembershipChange & { readonly assumed?: AssumedQuorum };

export interface MembershipFacts extends MembershipChangeContext {
  readonly cluster: StoredCluster;
  /** Set if another console has changed the cluster meanwhile. This is checked on the hosts only for a refused change. */
  readonly behind: Advice | null;
  /** null: this console can issue certificates. */
  readonly missingKey: FailureError | null;
}

/** Throws FailureError `notFound`. */
export async function observeMembers(deps: ClusterContext, order: MembershipChangeInput): Promise<MembershipFacts> {
  const { hosts, nodes, store } = deps;
  const change = withResolvedDataFolder(store, order);
  const { clusterId } = change;
  const cluster = store.cluster(clusterId);
  const member = 'nodeId' in change ? memberOf(deps, cluster, change.nodeId) : null;
  const coming = 'hostId' in change ? change : null;
  const tooOld = change.kind === 'remove' ? [] : oldConsoleRefusals(cluster, deps.resources.nodeBundleVersion);
  const unfit = coming && tooOld.length === 0 ? await newHostRefusals(deps, cluster, coming) : tooOld;
  const missingKey = await catchRefusal(deps.keysOf(clusterId).refuseWithoutKey(cluster.name));
  const { nowUnixMs } = nodes.status(clusterId);
  const status = await awaitHostReports(nodes, cluster, (now) => hasReportsSince(now, nowUnixMs));
  const doubts = [
    ...(coming && cluster.place === 'home' ? rebootDoubts(deps, status, coming.hostId) : []),
    ...(member && change.kind !== 'move' ? await lastCopyRisks(deps, cluster, member) : []),
  ];
  const situation: MembershipChangeContext = {
    change,
    status: { ...status, ...order.assumed },
    isOneOfSeveral: order.assumed !== undefined,
    member,
    begun: coming && otherMemberOnHost(store, coming),
    hosts: { coming: coming && hosts.get(coming.hostId).name, present: member && hosts.get(member.hostId).name },
    comingLabels: coming ? hosts.get(coming.hostId).labels : undefined,
    unfit: [...unfit, ...(await diskRefusals(deps, { cluster, change, member }))],
    doubts,
  };
  if (replacesOnlyVoter(situation) && !situation.isOneOfSeveral) {
    // The operator has named this node, so its replacement surprises only the clients that are connected.
    const connected = (await deps.recentClientsOf(clusterId)).clients.filter(({ isConnected }) => isConnected);
    doubts.push(...lastEndpointLockouts(cluster.name, connected));
  }
  const isRefused = membershipConsequencesOf(situation).refusals.length > 0 || blockingChangeAdvice(status) !== null;
  return {
    ...situation,
    cluster,
    missingKey,
    behind: isRefused ? await staleClusterRecordAdvice(deps, cluster) : null,
  };
}

/** A change that is resumed has already put data into its folder. */
async function diskRefusals(
  deps: ClusterContext,
  { cluster, change, member }: Pick<MembershipFacts, 'cluster' | 'change' | 'member'>,
): Promise<Advice[]> {
  if (change.kind === 'remove') return [];
  const { dataFolder } = change;
  const begun = change.kind === 'move' ? member?.moving?.to : otherMemberOnHost(deps.store, change)?.dataFolder;
  const hostId = change.kind === 'move' ? member?.hostId : change.hostId;
  if (hostId === undefined || begun === dataFolder) return [];
  // A move creates its folder.
  const missing = change.kind === 'move' ? [] : await missingFolderRefusals(deps, cluster, change);
  if (missing.length > 0 || change.allowUnsafeDisk) return missing;
  return await unsafeDiskRefusals(deps, { place: cluster.place, hostId, dataFolder });
}

/** A host that cannot be read is not refused here, because its inspection reports that. */
async function missingFolderRefusals(
  { hosts, port }: ClusterContext,
  { place }: StoredCluster,
  { hostId, dataFolder }: NewMemberChange,
): Promise<Advice[]> {
  if (dataFolder === null || !hosts.isReachable(hostId)) return [];
  const isMissing = async (asRoot: boolean) =>
    (await port.read(hasFolderScript, dataFolder, { login: { hostId, asRoot } }).catch(() => null)) === false;
  // Root may see a folder that the login cannot.
  if (!(await isMissing(false)) || (place === 'system' && !(await isMissing(true)))) return [];
  return objectionsToHost(hosts.get(hostId).name, [missingFolderFinding(dataFolder)]).refusals;
}

/** Backups are copied to other nodes, but data that was set aside is not. */
async function lastCopyRisks(deps: ClusterContext, cluster: StoredCluster, member: StoredMember): Promise<Advice[]> {
  const { name: node, hostId, isLeaving } = member;
  if (!deps.hosts.isReachable(hostId)) return [];
  const { generations } = await findOldGenerationData(deps, cluster);
  const last = generations.filter(({ hasServed, copies }) => hasServed && copies.every((copy) => copy.node === node));
  const ofBackups = `A backup of ${node} is lost if no other node can store it.`;
  return [
    ...last.map(({ generation }) => ({
      kind: 'loss' as const,
      text: `${node} has the last copy of generation ${generation}, which was set aside. Save it as a backup if you still need it.`,
      remedies: [{ kind: 'backUpFromNode' as const, cluster: cluster.name, node, generation }],
    })),
    // If a first attempt cannot copy a backup, it leaves the node's files.
    ...(isLeaving ? [{ kind: 'loss', text: ofBackups, isPossible: true } as const] : []),
  ];
}

/** The first node of a cluster that would stay down after a reboot needs consent. */
function rebootDoubts({ hosts }: ClusterContext, { members }: ClusterStatus, hostId: string): Advice[] {
  const texts = rebootObjections([{ view: hosts.view(hostId), gathered: hosts.gathered(hostId) }]);
  const isKnown = members.some(({ observation }) => observation?.service.endsAt !== undefined);
  return isKnown ? texts : texts.map((text) => ({ kind: 'consequence', text }));
}

/** Throws FailureError `notFound`. */
function memberOf({ store }: ClusterContext, cluster: StoredCluster, nodeId: string): StoredMember {
  const member = store.getMember(nodeId);
  if (member?.clusterId === cluster.clusterId) return member;
  throw new FailureError({
    kind: 'notFound',
    message: `${cluster.name} has no node ${nodeId}.`,
    nextStep: 'List its nodes again; the node may already have been removed.',
  });
}

/** The node that leaves or moves. Throws Error for a change that has none. */
export function outgoingMemberOf({ member, hosts }: MembershipChangeContext): {
  member: StoredMember;
  host: NamedHost;
} {
  if (member === null || hosts.present === null) throw new Error('the change names no node');
  return { member, host: { hostId: member.hostId, name: hosts.present } };
}

/** The request for the new node. Throws Error for a change that has none. */
export function incomingMemberOf({ change, hosts }: MembershipChangeContext): {
  change: NewMemberChange;
  host: NamedHost;
} {
  if (!('hostId' in change) || hosts.coming === null) throw new Error('the change adds no node');
  return { change, host: { hostId: change.hostId, name: hosts.coming } };
}
