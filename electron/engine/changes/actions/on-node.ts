/** Shared by the actions on one node: finds the node, checks that its host answers, and predicts the effect of its loss. */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ActionConsequence } from '../../../contract/changes/actions.ts';
import type { NodeView } from '../../../contract/model/model.ts';
import { type ClusterStatus, hostNameOf, memberById, nodeConditionOf } from '../../monitoring/status/cluster-status.ts';
import { availabilityAt, type Connectivity, connectivityNow } from '../../monitoring/status/connectivity.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { closedRoleOf } from '../../monitoring/status/pair-status.ts';
import { type Advice, failureAsAdvice, joinAdvice } from '../../state/failures/pure/advice.ts';
import type { ConsequenceDraft } from './draft.ts';

/** Time until a restarted node answers: its runtime starts, and it reads its log. */
const RESTART_MS = 1500;

/** Builds the draft for a node of the cluster. Refuses if there is no such node. */
export function draftNodeConsequence(
  status: ClusterStatus,
  nodeId: string,
  draft: (member: MemberStatus) => ConsequenceDraft,
): ConsequenceDraft {
  const member = memberById(status, nodeId);
  return member ? draft(member) : refusedConsequence(status, noSuchNodeMessage(status, nodeId));
}

export function noSuchNodeMessage(status: ClusterStatus, nodeId: string): string {
  return `There is no node ${nodeId} in ${status.cluster.name}.`;
}

export function refusedConsequence(status: ClusterStatus, reason: string): ConsequenceDraft {
  return { refusals: [reason], warnings: [], runs: [], after: connectivityNow(status) };
}

export function memberNameOf(status: ClusterStatus, nodeId: string): string {
  return memberById(status, nodeId)?.name ?? nodeId;
}

/** Nodes that were last observed in one of these conditions. */
export function nodesInCondition(
  { members, leader }: ClusterStatus,
  ...conditions: NodeView['condition'][]
): MemberStatus[] {
  return members.filter((member) => conditions.includes(nodeConditionOf(member, leader)));
}

/** Nodes that run, or of which nothing is known. */
export function nodesNotDown(status: ClusterStatus): MemberStatus[] {
  const down = nodesInCondition(status, 'stopped', 'failed');
  return status.members.filter((member) => !down.includes(member));
}

/** Time until a restarted node has caught up. */
export function estimatedRestartMs(status: ClusterStatus): number {
  return RESTART_MS + status.cluster.electionTimeoutMs;
}

export function estimatedRestartSeconds(status: ClusterStatus): number {
  return Math.ceil(estimatedRestartMs(status) / 1000);
}

/** How long writes stop if this node stops: not at all for a follower, one election for the leader. */
export function estimatedWriteDowntimeMs(status: ClusterStatus, member: MemberStatus): number {
  return status.leader?.memberSlot === member.memberSlot ? estimatedElectionMs(status) : 0;
}

export function estimatedElectionMs(status: ClusterStatus): number {
  const { electionTimeoutMs, heartbeatMs } = status.cluster;
  return electionTimeoutMs + heartbeatMs;
}

export function leaderStopWarnings(status: ClusterStatus, member: MemberStatus, after: Connectivity): string[] {
  if (status.leader?.memberSlot !== member.memberSlot || closedRoleOf(status)) return [];
  const candidates = availabilityAt(after, status.quorumSize).candidates;
  const names = status.members.filter((one) => candidates.includes(one.memberSlot)).map((one) => one.name);
  if (names.length === 0) return [];
  return [
    `${member.name} is the leader. Writes stop for about ${estimatedElectionMs(status)} ms, until ${formatList(names, 'or')} becomes the leader.`,
  ];
}

export function connectivityWithout(connectivity: Connectivity, memberSlot: number): Connectivity {
  return {
    ...connectivity,
    alive: without(connectivity.alive, memberSlot),
    unheard: without(connectivity.unheard, memberSlot),
    leader: connectivity.leader === memberSlot ? null : connectivity.leader,
  };
}

function without(memberSlots: readonly number[], gone: number): number[] {
  return memberSlots.filter((one) => one !== gone);
}

export function unreachableRefusals(status: ClusterStatus, member: MemberStatus): Advice[] {
  const host = status.hosts.get(member.hostId);
  if (host?.agentConnected) return [];
  const refusal = `${host?.name ?? member.hostId} cannot be reached now, so ${member.name} cannot be controlled.`;
  if (!host?.failure) return [refusal];
  // Adds the cluster to the remedies, because a host's connection does not know its clusters.
  const remedies = host.failure.remedies?.map((remedy) => ({ cluster: status.cluster.name, ...remedy }));
  return [joinAdvice([refusal, failureAsAdvice({ ...host.failure, remedies })])];
}

/** The line that says what is run on a member's host. */
export function hostCommandPreview(
  status: ClusterStatus,
  member: MemberStatus,
  what: string,
): ActionConsequence['runsOnHosts'][number] {
  return { host: hostNameOf(status, member), what };
}
