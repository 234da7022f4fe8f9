/**
 * The cluster before and after an action: how many voters work, whether writes are possible, and who is expected to
 * lead.
 */
import type { Link } from '../../../cluster-node/contract/fault.ts';
import type { Consequence } from '../../contract/actions.ts';
import { type Impairment, impairmentsOf, unreliableLinks } from './impairments.ts';
import { CutLinks, type Outlook, outlookOf } from './links.ts';
import { isSilentPeer, type Picture, votes } from './cluster-status.ts';
import { holdingFaults } from './observed-cluster.ts';

/** The state of a cluster before or after an action. */
export interface Course {
  /** Member slots of voters that certainly run and vote. */
  readonly alive: readonly number[];
  /** Member slots of voters whose state is unknown. */
  readonly unheard: readonly number[];
  readonly cut: readonly Link[];
  /** Slow and lossy links. */
  readonly impairments: readonly Impairment[];
  /** The known leader. null: none, or unknown. */
  readonly leader: number | null;
}

/** The current state, including links that faults cut, or that were silent for longer than an election timeout. */
export function courseNow(picture: Picture): Course {
  const voting = picture.members.filter((member) => member.standing === 'voter' && member.disabledBy.length === 0);
  return {
    alive: voting.filter(votes).map((member) => member.memberSlot),
    unheard: voting.filter((member) => member.alive === null).map((member) => member.memberSlot),
    cut: [...faultLinks(picture), ...silentLinks(picture)],
    impairments: impairmentsOf(holdingFaults(picture.situation.faults)),
    leader: picture.leader?.memberSlot ?? null,
  };
}

/** Links that faults cut, except those of one fault. */
export function faultLinks(picture: Picture, exceptFaultId?: string): Link[] {
  return holdingFaults(picture.situation.faults)
    .filter((fault) => fault.faultId !== exceptFaultId)
    .flatMap((fault) => fault.links);
}

/** Links between running nodes on which no messages arrive, for any reason. */
export function silentLinks(picture: Picture): Link[] {
  const alive = new Set(picture.members.filter((one) => one.alive === true).map((one) => one.memberSlot));
  return picture.members.flatMap((member) =>
    (member.sample?.peers ?? [])
      .filter((peer) => alive.has(peer.memberSlot) && isSilentPeer(peer, picture.situation.cluster))
      .map((peer) => ({ from: peer.memberSlot, to: member.memberSlot })),
  );
}

export function outlookAt(course: Course, quorumSize: number): Outlook {
  return outlookOf({
    alive: course.alive,
    cut: new CutLinks(course.cut),
    size: quorumSize,
    leader: course.leader,
  });
}

/** Figures for a state. `writable` is null if it depends on voters whose state is unknown, or on unreliable links. */
export function quorumOutlook(course: Course, picture: Picture): Consequence['before'] {
  const size = picture.quorumSize;
  const unreliable = unreliableLinks(course.impairments, picture.situation.cluster);
  const certain = outlookAt({ ...course, cut: [...course.cut, ...unreliable] }, size);
  const atBest = outlookAt({ ...course, alive: [...course.alive, ...course.unheard] }, size);
  const working = certain.working.length;
  return {
    working,
    size,
    voters: picture.voters.length,
    tolerates: certain.candidates.length > 0 ? working - size : Math.min(-1, working - size),
    writable: certain.candidates.length > 0 ? true : atBest.candidates.length > 0 ? null : false,
  };
}
