/**
 * The cluster before and after an action: how many voters work, whether writes are possible, and who is expected to
 * lead.
 */
import type { Link } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { ActionConsequence } from '../../../contract/changes/actions.ts';
import type { ClusterStatus } from './cluster-status.ts';
import { type LinkImpairment, impairmentsOf, unreliableLinks } from './impairments.ts';
import { type Availability, availabilityOf, CutLinks } from './links.ts';
import { isSilentPeer, isVotingMember } from './member-status.ts';
import { possiblyActiveFaults } from './observed-cluster.ts';

/** The state of a cluster before or after an action. */
export interface Connectivity {
  /** Member slots of voters that certainly run and vote. */
  readonly alive: readonly number[];
  /** Member slots of voters whose state is unknown. */
  readonly unheard: readonly number[];
  readonly cut: readonly Link[];
  /** Slow and lossy links. */
  readonly impairments: readonly LinkImpairment[];
  /** The known leader. null: none, or unknown. */
  readonly leader: number | null;
}

/** The current state, including links that faults cut, or that were silent for longer than an election timeout. */
export function connectivityNow(status: ClusterStatus): Connectivity {
  const voting = status.members.filter((member) => member.standing === 'voter' && member.disabledBy.length === 0);
  return {
    alive: voting.filter(isVotingMember).map((member) => member.memberSlot),
    unheard: voting.filter((member) => member.alive === null).map((member) => member.memberSlot),
    cut: [...linksCutByFaults(status), ...silentLinks(status)],
    impairments: impairmentsOf(possiblyActiveFaults(status.faults)),
    leader: status.leader?.memberSlot ?? null,
  };
}

/** Links that faults cut, except those of one fault. */
export function linksCutByFaults(status: ClusterStatus, exceptFaultId?: string): Link[] {
  return possiblyActiveFaults(status.faults)
    .filter((fault) => fault.faultId !== exceptFaultId)
    .flatMap((fault) => fault.links);
}

/** Links between running nodes on which no messages arrive, for any reason. */
export function silentLinks(status: ClusterStatus): Link[] {
  const alive = new Set(status.members.filter((one) => one.alive === true).map((one) => one.memberSlot));
  return status.members.flatMap((member) =>
    (member.sample?.peers ?? [])
      .filter((peer) => alive.has(peer.memberSlot) && isSilentPeer(peer, status.cluster))
      .map((peer) => ({ from: peer.memberSlot, to: member.memberSlot })),
  );
}

export function availabilityAt(connectivity: Connectivity, quorumSize: number): Availability {
  return availabilityOf({
    alive: connectivity.alive,
    cut: new CutLinks(connectivity.cut),
    size: quorumSize,
    leader: connectivity.leader,
  });
}

/** Figures for a state. `writable` is null if it depends on voters whose state is unknown, or on unreliable links. */
export function quorumSummary(connectivity: Connectivity, status: ClusterStatus): ActionConsequence['before'] {
  const size = status.quorumSize;
  const unreliable = unreliableLinks(connectivity.impairments, status.cluster);
  const certain = availabilityAt({ ...connectivity, cut: [...connectivity.cut, ...unreliable] }, size);
  const atBest = availabilityAt({ ...connectivity, alive: [...connectivity.alive, ...connectivity.unheard] }, size);
  const working = certain.working.length;
  return {
    working,
    size,
    voters: status.voters.length,
    tolerates: certain.candidates.length > 0 ? working - size : Math.min(-1, working - size),
    writable: certain.candidates.length > 0 ? true : atBest.candidates.length > 0 ? null : false,
  };
}
