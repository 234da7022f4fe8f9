/** How much of the log is kept below a snapshot, so that a peer slightly behind need not fetch it. */
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import type { SnapshotRule } from '../../kv/snapshot-schedule.ts';
import type { NodeStorage } from '../../storage/storage.ts';

const RETAINED = { slots: 8192, bytes: 128 * 1024 * 1024 };

/** The number of slots to keep. It never exceeds the snapshot rule's maximum between two snapshots. */
export function logSlotsToRetain(
  log: Pick<NodeStorage, 'firstSlot' | 'bytesBetween'>,
  snapshotSlot: Slot,
  rule?: SnapshotRule | null,
): number {
  let slots = Math.min(RETAINED.slots, rule?.maxSlots ?? RETAINED.slots, snapshotSlot + 1 - log.firstSlot);
  while (slots > 1 && log.bytesBetween(snapshotSlot + 1 - slots, snapshotSlot) > RETAINED.bytes) slots >>= 1;
  return Math.max(0, slots);
}
