/** Whether a cluster may have lost its quorum for good, and what to do then. Pure. */

import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import { type ClusterStatus, isServing } from './cluster-status.ts';
import type { MemberStatus } from './member-status.ts';
import { isBlockedByAttempt } from './unfinished-order.ts';

/** True for a voter that was installed, but that its host no longer lists in its reports. */
export function isMissingVoter({ cluster, hosts, vouchedFor }: ClusterStatus, member: MemberStatus): boolean {
  const { fresh, standing, memberSlot, hostId, nodeId } = member;
  const { lifecycle, wasProvisioned, beginnings } = cluster;
  // An unfinished creation, restore or recovery may not have reached the host yet.
  const isInterrupted = lifecycle === 'incomplete' && (wasProvisioned || beginnings) && !isBlockedByAttempt(cluster);
  const wasInstalled = lifecycle === 'provisioned' || isInterrupted;
  if (fresh || standing !== 'voter' || !wasInstalled || vouchedFor.includes(memberSlot)) return false;
  return hosts.get(hostId)?.foundNodeIds?.includes(nodeId) === false;
}

/** True if an apply cannot start the node, because the node's data is missing and an apply does not restore it. */
export function lacksItsData(status: ClusterStatus, member: MemberStatus): boolean {
  const { moving, sample, service } = member;
  if (moving || isBlockedByAttempt(status.cluster)) return false;
  return isMissingVoter(status, member) || (sample === null && service?.exitReason === 'dataRefused');
}

/**
 * True if a host still reports, and starting nodes or healing faults cannot bring the quorum back. Only the operator
 * knows whether the other hosts will return.
 */
export function hasLostMajority(status: ClusterStatus): boolean {
  const { members, hosts, voters, quorumSize, cluster, leader } = status;
  const serving = isServing(status);
  if (serving === true || (serving === null && leader !== null)) return false;
  if (cluster.lifecycle === 'provisioning' || cluster.lifecycle === 'destroying') return false;
  // During a restore or recovery, the nodes are deliberately prevented from starting.
  const isFenced = isBlockedByAttempt(cluster);
  const alarms = members.flatMap(({ sample }) => sample?.activeAlarms ?? []);
  const isLost = ({ memberSlot, fresh, hostId, service, sample, disabledBy }: MemberStatus) => {
    if (!fresh) return Boolean(hosts.get(hostId)?.failure);
    // The node runs without its data, and its peers reject it.
    if (alarms.some((alarm) => alarm.kind === 'peerDisk' && alarm.memberSlot === memberSlot)) return true;
    const isDown = service?.state === 'failed' || (sample === null && service?.exitReason !== undefined);
    return disabledBy.length === 0 && isDown && !isFenced;
  };
  const lost = members.filter(
    (member) => member.standing === 'voter' && (isLost(member) || isMissingVoter(status, member)),
  );
  return (
    members.some((member) => member.fresh || isMissingVoter(status, member)) && voters.length - lost.length < quorumSize
  );
}

/** Advice to recover, or to save what the most advanced node knows. null: no node answers, or a quorum does. */
export function lostQuorumAdvice({ members, quorumSize, cluster: { name: cluster } }: ClusterStatus): Advice | null {
  const answering = members.filter(({ sample }) => sample !== null);
  const decided = ({ sample }: MemberStatus) => sample?.decidedUpTo ?? 0;
  const [furthest] = answering.toSorted((one, other) => decided(other) - decided(one));
  if (furthest === undefined || answering.length >= quorumSize) return null;
  return advice(
    `If the other nodes are permanently lost, recover ${cluster} from the remaining disks. You can back up the data on ${furthest.name} without a quorum.`,
    { kind: 'recoverCluster', cluster },
    { kind: 'backUpFromNode', cluster, node: furthest.name },
  );
}
