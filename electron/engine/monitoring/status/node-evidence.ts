/** Makes the judge's evidence of a node from the console's observation of it. */
import type { NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { asSentence } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type AbsenceReason,
  type NodeEvidence,
  type NodeHealthReport,
  nodeStrainOf,
} from '../../../../cluster-node/shared/judgement/evidence.ts';
import { isSilentMember, isSilentPeer, type MemberStatus, isVotingMember } from './member-status.ts';
import { isBlockingFailure, type ObservedCluster } from './observed-cluster.ts';

/** After this many restarts, a restarting node counts as exited instead of starting. */
const LOOP_RESTARTS = 3;

export function nodeEvidenceOf(member: MemberStatus, observed: ObservedCluster): NodeEvidence {
  const { memberSlot, nodeId, name, hostId, sample, isDiskHanging } = member;
  const absence = sample ? null : absenceOf(member, observed);
  const strain = sample && nodeStrainOf({ ...sample, isHostBusy: sample.host.isBusy }, sample.votes);
  const failure = member.fresh ? null : observed.hosts.get(hostId)?.failure;
  return {
    memberSlot,
    nodeId,
    name,
    hostId,
    hostName: observed.hosts.get(hostId)?.name,
    clientPort: member.clientPort,
    report: sample && reportOf(sample, member, observed),
    absence,
    absenceText: failure ? asSentence(failure.message) : undefined,
    exit: member.service ? { ...member.service, isRestarting: member.service.state === 'restarting' } : undefined,
    ...strain,
    isDiskHanging,
    isHostBusy: member.fresh ? member.observation?.isHostBusy : undefined,
    // The kernel's figures stand in only for a node that gives no verdict.
    shortage: strain ? strain.shortage : member.service?.shortage,
    pauseMs: strain?.pauseMs ?? sample?.eventLoopLagMs ?? undefined,
    isUnsupervised: member.service?.isUnsupervised,
    isDisabled: member.pausedBy !== null || member.disabledBy.length > 0,
  };
}

function reportOf(sample: NodeSample, member: MemberStatus, { cluster }: ObservedCluster): NodeHealthReport {
  const slotsOf = (peers: NodeSample['peers']) => peers.map(({ memberSlot }) => memberSlot);
  return {
    ...sample,
    reachesQuorum: sample.quorumConnected,
    hears: slotsOf(sample.peers.filter((peer) => !isSilentPeer(peer, cluster))),
    doubts: slotsOf(sample.peers.filter(({ connected, isDiskFull }) => !connected || isDiskFull)),
    votes: isVotingMember(member),
    alarms: sample.activeAlarms,
    host: sample.host.findings,
  };
}

function absenceOf(member: MemberStatus, observed: ObservedCluster): AbsenceReason {
  const { service } = member;
  if (service === null) return whyUnobserved(member, observed);
  if (service.state === 'running') {
    if (member.pausedBy !== null) return 'frozen';
    return !isSilentMember(member) ? 'starting' : observed.isConsoleSlow ? 'awaited' : 'frozen';
  }
  if (service.state === 'unknown') return 'unreported';
  if (service.state === 'restarting' && member.disabledBy.length > 0) return 'stopped';
  if (service.state === 'restarting')
    return service.exitReason === undefined && service.restarts < LOOP_RESTARTS ? 'starting' : 'exited';
  return service.state === 'stopped' ? 'stopped' : 'exited';
}

function whyUnobserved(
  { hostId, nodeId, observation, standing }: MemberStatus,
  observed: ObservedCluster,
): AbsenceReason {
  const { failure = null, foundNodeIds } = observed.hosts.get(hostId) ?? {};
  const isInstalled = standing === 'voter' && observed.cluster.lifecycle !== 'provisioning';
  if (foundNodeIds?.includes(nodeId) === false) return isInstalled ? 'missing' : 'starting';
  if (failure !== null && isBlockingFailure(failure)) return 'unreported';
  const mayBeLate = failure === null || failure.kind === 'silent' || failure.kind === 'timeout';
  return (observed.isConsoleSlow && mayBeLate) || (observation === null && failure === null)
    ? 'awaited'
    : 'unreachable';
}
