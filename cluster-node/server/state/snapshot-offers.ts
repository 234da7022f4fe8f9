/**
 * Decides whether a member that asks for old entries is directed to fetch the snapshot instead, although the log still
 * has them. The member may be unable to fetch it, for example for lack of space. So if it asks again it gets the log,
 * and no further offer until it has passed that snapshot.
 */
import type { MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';

/** What a fetch costs besides the snapshot's own bytes: a connection, several syncs, and a second machine in memory. */
const SNAPSHOT_FETCH_OVERHEAD_BYTES = 8 * 1024 * 1024;
/**
 * What learning from the log costs, in bytes of a snapshot. An entry passes the core, is checked five times, and is
 * synced to a segment that was first filled with zeros.
 */
export function logCatchUpCostBytes(slots: number, logBytes: number): number {
  return 1024 * slots + 2 * logBytes;
}

export interface SnapshotOfferInput {
  readonly to: MemberSlot;
  /** The first slot that the member lacks. */
  readonly fromSlot: Slot;
  readonly snapshot: { readonly slot: Slot; readonly fileBytes: number };
  /** The size of the log from `fromSlot` to the snapshot's slot. */
  readonly logBytes: number;
}

export class SnapshotOfferPolicy {
  /** For each member, the slot of the last snapshot that it was offered. */
  readonly #offered = new Map<MemberSlot, Slot>();

  /** Returning true records the offer. */
  offers({ to, fromSlot, snapshot, logBytes }: SnapshotOfferInput): boolean {
    const slots = snapshot.slot + 1 - fromSlot;
    const isQuicker =
      slots > 0 && snapshot.fileBytes + SNAPSHOT_FETCH_OVERHEAD_BYTES < logCatchUpCostBytes(slots, logBytes);
    if (!isQuicker || fromSlot <= (this.#offered.get(to) ?? 0)) return false;
    this.#offered.set(to, snapshot.slot);
    return true;
  }
}
