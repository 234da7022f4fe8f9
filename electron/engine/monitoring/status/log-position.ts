/** Where a node stands in the log, and whom it hears. Hosts are sampled at different moments, so their raw slots cannot be compared. */
import type { NodeView } from '../../../contract/model.ts';
import { type ClusterStatus, headOf, writesPerSecondOf } from './cluster-status.ts';
import type { MemberStatus } from './member-status.ts';

/** A node is in sync if it lacks only the slots that were written within this time. */
const ON_THE_WAY_SECONDS = 0.5;
/** A connection can stay open while all messages are dropped, so the time of the last message decides. */
const HEARD_WITHIN_MS = 500;

/** Member slots, by its last sample. */
export function heardBy({ observation }: MemberStatus, { cluster }: ClusterStatus): number[] {
  const limitMs = Math.max(HEARD_WITHIN_MS, cluster.electionTimeoutMs);
  const peers = observation?.sample?.peers ?? [];
  return peers.flatMap(({ memberSlot, heardMsAgo }) =>
    heardMsAgo !== null && heardMsAgo <= limitMs ? memberSlot : [],
  );
}

/** At the moment of the leader's sample. Only a new leader that still catches up is behind a follower. */
export function positionOf({ sample, memberSlot }: MemberStatus, status: ClusterStatus): NodeView['position'] {
  if (sample === null) return undefined;
  const leader = status.members.find((one) => one.memberSlot === status.leader?.memberSlot);
  const heard = leader ? heardBy(leader, status) : [];
  const atOnce = leader?.sample
    ? [leader.sample, ...leader.sample.peers.filter((peer) => heard.includes(peer.memberSlot))]
    : [];
  const head =
    atOnce.length > 0 ? Math.max(...atOnce.map(({ decidedUpTo }) => decidedUpTo)) : (headOf(status.members) ?? 0);
  const told = atOnce.find((one) => one.memberSlot === memberSlot)?.decidedUpTo ?? 0;
  const slot = Math.min(head, Math.max(sample.decidedUpTo, told));
  const onTheWay = Math.ceil((writesPerSecondOf(status) ?? 0) * ON_THE_WAY_SECONDS);
  return { slot, lagSlots: head - slot > onTheWay ? head - slot : 0 };
}
