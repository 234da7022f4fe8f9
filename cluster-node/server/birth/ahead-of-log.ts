import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import type { RecoveredState } from '../../paxos/interface.ts';

/**
 * Whether some slots are only in the snapshot. That happens if the node crashed before its log recorded a fetched
 * snapshot, or before its own disk had synced entries that the other nodes had chosen.
 */
export function isAheadOfLog(snapshotSlot: Slot, { decidedUpTo, accepted }: RecoveredState): boolean {
  let reached = decidedUpTo;
  for (const { slot } of accepted) if (slot === reached + 1) reached = slot;
  return snapshotSlot > reached;
}
