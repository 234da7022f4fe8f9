/** What the console knows of one member now. */
import type { NodeSample, ServiceState } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { peerSilenceLimitMs } from '../../../../cluster-node/shared/judgement/detectors/links.ts';
import { nodeStrainOf } from '../../../../cluster-node/shared/judgement/evidence.ts';
import type { FaultView, NodeView } from '../../../contract/model/model.ts';
import {
  MAX_OBSERVATION_AGE_MS,
  possiblyActiveFaults,
  type DesiredMember,
  type NodeObservation,
  type ObservedCluster,
} from './observed-cluster.ts';

export type MemberStanding = NodeView['standing'];

export interface MemberStatus extends DesiredMember {
  readonly standing: MemberStanding;
  /** The last observation, even if it is old. */
  readonly observation: NodeObservation | null;
  /** Observed within `MAX_OBSERVATION_AGE_MS`. */
  readonly fresh: boolean;
  /** Service state and sample. null: too old. */
  readonly service: ServiceState | null;
  readonly sample: NodeSample | null;
  /** true: the process answers. false: it does not. null: unknown, because there is no recent sample from its host. */
  readonly alive: boolean | null;
  /** The fault that pauses the node. null: no such fault is known. */
  readonly pausedBy: FaultView | null;
  /** Faults that end its process or keep it from writing its log. */
  readonly disabledBy: readonly FaultView[];
  /** The node does not vote because a disk write hangs. `votes` is then false in `sample`. */
  readonly isDiskHanging: boolean;
}

export function memberStatus(member: DesiredMember, observed: ObservedCluster, standing: MemberStanding): MemberStatus {
  const observation = observed.observations.get(member.nodeId) ?? null;
  const fresh = observation !== null && observed.nowUnixMs - observation.observedAtUnixMs <= MAX_OBSERVATION_AGE_MS;
  const service = fresh ? observation.service : null;
  const heard = fresh ? observation.sample : null;
  const faults = faultsHeldBy(member.nodeId, observed);
  const disabledBy = faults.filter(({ disables }) => disables !== undefined);
  const pause = faults.find(({ pausesNodes }) => pausesNodes) ?? null;
  // Trust a pause that the host has confirmed, because the last sample may predate it. A later sample ends the fault in the
  // ledger.
  const isConfirmed = pause?.nodes.some(({ nodeId, state }) => nodeId === member.nodeId && state === 'active');
  const pausedBy = heard === null || isConfirmed ? pause : null;
  const said = pausedBy === null ? heard : null;
  const isDiskHanging = said !== null && nodeStrainOf(said, said.votes).isDiskHanging;
  const sample = isDiskHanging ? { ...said, votes: false } : said;
  return {
    ...member,
    standing,
    observation,
    fresh,
    service,
    sample,
    alive: fresh ? sample !== null : null,
    pausedBy,
    disabledBy,
    isDiskHanging,
  };
}

function faultsHeldBy(nodeId: string, { faults }: ObservedCluster): FaultView[] {
  return possiblyActiveFaults(faults).filter(({ nodes }) =>
    nodes.some((node) => node.nodeId === nodeId && ['active', 'unknown'].includes(node.state)),
  );
}

/** True if no messages arrive from this peer, for any reason. */
export function isSilentPeer(
  { heardMsAgo }: NodeSample['peers'][number],
  { electionTimeoutMs }: Pick<ObservedCluster['cluster'], 'electionTimeoutMs'>,
): boolean {
  return heardMsAgo === null || heardMsAgo > peerSilenceLimitMs(electionTimeoutMs);
}

/** True if the node answers and votes. */
export function isVotingMember({ sample, disabledBy }: MemberStatus): boolean {
  if (disabledBy.some(({ disables }) => disables === 'votes')) return false;
  return sample?.votes ?? false;
}

/** True if the process is running and has answered before, but no longer does. It may be frozen or overloaded. */
export function isSilentMember({ service, sample, observation, pausedBy }: MemberStatus): boolean {
  return (
    pausedBy === null && service?.state === 'running' && sample === null && observation?.answeredPid === service.pid
  );
}
