/** What the plan of a change of members is made from. */

import type { MembershipChange } from '../../../contract/changes/members.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { blockingChangeAdvice } from '../../monitoring/status/unfinished.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { Advice } from '../../state/failures/pure/advice.ts';
import type { StoredCluster, StoredMember } from '../../state/store/records.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { rebootWarnings } from '../install/plan/lifetime-fitness.ts';
import { staleClusterRecordAdvice } from '../sharing/record/shared-record.ts';
import { catchRefusal } from '../runner/admission.ts';
import { oldConsoleRefusals } from '../runner/downgrade.ts';
import { awaitHostReports, hasReportsSince } from '../runner/follow.ts';
import { membershipConsequencesOf, type MembershipChangeContext } from './consequences.ts';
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
  const situation: MembershipChangeContext = {
    change,
    status: { ...status, ...order.assumed },
    isOneOfSeveral: order.assumed !== undefined,
    member,
    begun: coming && otherMemberOnHost(store, coming),
    hosts: { coming: coming && hosts.get(coming.hostId).name, present: member && hosts.get(member.hostId).name },
    comingLabels: coming ? hosts.get(coming.hostId).labels : undefined,
    unfit,
    doubts:
      coming && cluster.place === 'home'
        ? rebootWarnings([{ view: hosts.view(coming.hostId), gathered: hosts.gathered(coming.hostId) }])
        : [],
  };
  const isRefused = membershipConsequencesOf(situation).refusals.length > 0 || blockingChangeAdvice(status) !== null;
  return {
    ...situation,
    cluster,
    missingKey,
    behind: isRefused ? await staleClusterRecordAdvice(deps, cluster) : null,
  };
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
