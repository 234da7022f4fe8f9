import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import type { RecoveredPaxosState } from '../../paxos/interface.ts';

/**
 * Whether the snapshot covers slots that the log does not record as decided. That happens if the node crashed before its
 * log recorded a fetched snapshot, or while its log was stalled. The log's entries in those slots may be proposals that
 * were never chosen, and the next record of a decided slot would mark them as decided. So the log must be reset first.
 *
 * An ordinary restart keeps the log, because the node's own snapshots wait for it (server/state/wait-for-log.ts).
 */
export function isSnapshotAheadOfLog(snapshotSlot: Slot, { decidedUpTo }: RecoveredPaxosState): boolean {
  return snapshotSlot > decidedUpTo;
}
