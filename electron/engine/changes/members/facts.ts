/** What the plan of a change of members is made from. */

import type { MembersChange } from '../../../contract/members.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { orderInTheWay } from '../../monitoring/status/unfinished.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { Advice } from '../../state/failures/pure/advice.ts';
import type { StoredCluster, StoredMember } from '../../state/store/records.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { rebootWarnings } from '../install/plan/lifetime-fitness.ts';
import { whyBehind } from '../record/shared-record.ts';
import { refusalBy } from '../runner/admission.ts';
import { refusalsForAge } from '../runner/downgrade.ts';
import { awaitReports, isHeardSince } from '../runner/follow.ts';
import { consequencesOf, type Situation } from './consequences.ts';
import { type Coming, carriedBeside, unfitFor, withKeptDisk } from './newcomer.ts';
import type { NamedHost } from './work.ts';

export type AssumedQuorum = Pick<ClusterStatus, 'voters' | 'working'>;

/** `assumed`: only for a preview. The quorum that earlier changes will leave. */
export type MembersOrder = MembersChange & { readonly assumed?: AssumedQuorum };

export interface MembersFacts extends Situation {
  readonly cluster: StoredCluster;
  /** What another console has changed meanwhile. The hosts are only asked if the change is refused. */
  readonly behind: Advice | null;
  /** null: this console can issue certificates. */
  readonly missingKey: FailureError | null;
}

/** Throws FailureError `notFound`. */
export async function observeMembers(parts: ClusterContext, order: MembersOrder): Promise<MembersFacts> {
  const { hosts, nodes, store } = parts;
  const change = withKeptDisk(store, order);
  const { clusterId } = change;
  const cluster = store.cluster(clusterId);
  const member = 'nodeId' in change ? memberOf(parts, cluster, change.nodeId) : null;
  const coming = 'hostId' in change ? change : null;
  const tooOld = change.kind === 'remove' ? [] : refusalsForAge(cluster, parts.resources.nodeBundleVersion);
  const unfit = coming && tooOld.length === 0 ? await unfitFor(parts, cluster, coming) : tooOld;
  const missingKey = await refusalBy(parts.keysOf(clusterId).refuseWithoutKey(cluster.name));
  const { nowUnixMs } = nodes.status(clusterId);
  const status = await awaitReports(nodes, cluster, (now) => isHeardSince(now, nowUnixMs));
  const situation: Situation = {
    change,
    status: { ...status, ...order.assumed },
    isOneOfSeveral: order.assumed !== undefined,
    member,
    begun: coming && carriedBeside(store, coming),
    hosts: { coming: coming && hosts.get(coming.hostId).name, present: member && hosts.get(member.hostId).name },
    comingLabels: coming ? hosts.get(coming.hostId).labels : undefined,
    unfit,
    doubts:
      coming && cluster.place === 'home'
        ? rebootWarnings([{ view: hosts.view(coming.hostId), gathered: hosts.gathered(coming.hostId) }])
        : [],
  };
  const isRefused = consequencesOf(situation).refusals.length > 0 || orderInTheWay(status) !== null;
  return { ...situation, cluster, missingKey, behind: isRefused ? await whyBehind(parts, cluster) : null };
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
export function presentIn({ member, hosts }: Situation): { member: StoredMember; host: NamedHost } {
  if (member === null || hosts.present === null) throw new Error('the change names no node');
  return { member, host: { hostId: member.hostId, name: hosts.present } };
}

/** The order for the new node. Throws Error for a change that has none. */
export function comingIn({ change, hosts }: Situation): { change: Coming; host: NamedHost } {
  if (!('hostId' in change) || hosts.coming === null) throw new Error('the change adds no node');
  return { change, host: { hostId: change.hostId, name: hosts.coming } };
}
