/**
 * Decides at which slots all nodes take a snapshot, and at which they compare their states. Both follow from the log
 * alone, so that nobody needs to agree on it.
 *
 * A snapshot is due when the log has grown enough. That count of bytes is part of the snapshot, which nodes
 * compare, so it must never change. Further snapshots fall in between, whenever executing the slots since the
 * last one would cost more than loading the machine: small entries take long to execute for their size, and very large
 * ones fill the disk before the next agreed slot.
 */
import type { Slot } from '../shared/contract/cluster/ballot.ts';

/** Most snapshots, whose digests the nodes compare, fall on multiples of this many slots. */
export const HASH_CHECK_SLOT_INTERVAL = 1024;

/** Executing one slot takes at least as long as loading this many bytes of a snapshot. */
const SLOT_COST_BYTES = 512;
/** Minimum slots between intermediate snapshots. Values of 256 bytes or more reach the byte threshold first. */
const MIN_SLOTS_BETWEEN = 128 * HASH_CHECK_SLOT_INTERVAL;
/** Minimum log bytes between intermediate snapshots. Only entries above 256 KiB reach this before the next scheduled snapshot. */
const MIN_BYTES_BETWEEN = 256 * 1024 * 1024;

/** Extra snapshots: the minimum and maximum interval in slots, and the bytes that they may write per slot. */
const EXTRA = { minSlots: 16 * HASH_CHECK_SLOT_INTERVAL, maxSlots: 64 * HASH_CHECK_SLOT_INTERVAL, bytesPerSlot: 256 };

/** The same on all nodes of a cluster. */
export interface SnapshotRule {
  /** A multiple of HASH_CHECK_SLOT_INTERVAL; snapshots fall on its multiples. */
  readonly slotInterval: number;
  /**
   * Minimum bytes applied since the last snapshot. At least half of the machine's size at that snapshot is required
   * too.
   */
  readonly minBytes: number;
  /** After this many slots a snapshot is due, whatever their size. */
  readonly maxSlots: number;
}

export const defaultSnapshotRule: SnapshotRule = {
  slotInterval: HASH_CHECK_SLOT_INTERVAL,
  minBytes: 32 * 1024 * 1024,
  maxSlots: 1_048_576,
};

export interface SnapshotScheduleState {
  readonly lastDueSlot: Slot;
  /** Estimate of what the machine held at `lastDueSlot`. */
  readonly bytesThen: number;
  /** Total size of the values applied since `lastDueSlot`. */
  readonly bytesSince: number;
}

export class SnapshotSchedule {
  readonly #rule: SnapshotRule;
  #lastDueSlot: Slot = 0;
  #bytesThen = 0;
  #bytesSince = 0;
  /** Length of the last slot's value. */
  #lastBytes = 0;

  constructor(rule: SnapshotRule) {
    this.#rule = rule;
  }

  /** Call this after `applied`, with the same slot and size. */
  isDue(slot: Slot, storedBytes: number): boolean {
    const slotsSince = slot - this.#lastDueSlot;
    if (
      this.#bytesSince >= MIN_BYTES_BETWEEN &&
      this.#bytesSince % distance(MIN_BYTES_BETWEEN, storedBytes) < this.#lastBytes
    )
      return true;
    if (slot === 0 || slotsSince % MIN_SLOTS_BETWEEN !== 0) return false;
    return slotsSince % distance(MIN_SLOTS_BETWEEN, storedBytes / SLOT_COST_BYTES) === 0;
  }

  /** A small machine is cheap to write, so it gets extra snapshots that keep the replay short. These do not trim the log. */
  isExtraDue(slot: Slot, storedBytes: number): boolean {
    const slotsSince = slot - this.#lastDueSlot;
    if (slotsSince === 0 || slotsSince % EXTRA.minSlots !== 0) return false;
    const between = distance(EXTRA.minSlots, storedBytes / EXTRA.bytesPerSlot);
    return between <= EXTRA.maxSlots && slotsSince % between === 0;
  }

  get state(): SnapshotScheduleState {
    return { lastDueSlot: this.#lastDueSlot, bytesThen: this.#bytesThen, bytesSince: this.#bytesSince };
  }

  restore({ lastDueSlot, bytesThen, bytesSince }: SnapshotScheduleState): void {
    this.#lastDueSlot = lastDueSlot;
    this.#bytesThen = bytesThen;
    this.#bytesSince = bytesSince;
  }

  /** Call this after each slot, with the store's `storedBytes`. */
  applied(slot: Slot, valueBytes: number, storedBytes: number): void {
    this.#bytesSince += valueBytes;
    this.#lastBytes = valueBytes;
    if (slot % this.#rule.slotInterval !== 0) return;
    const { minBytes, maxSlots } = this.#rule;
    const isEnough = this.#bytesSince >= Math.max(minBytes, this.#bytesThen / 2);
    if (!isEnough && slot - this.#lastDueSlot < maxSlots) return;
    this.#lastDueSlot = slot;
    this.#bytesThen = storedBytes;
    this.#bytesSince = 0;
  }
}

/**
 * Rounds the snapshot interval up to `shortest` times a power of two. This keeps it regular as the machine's size
 * changes, without extra state.
 */
function distance(shortest: number, wanted: number): number {
  let between = shortest;
  while (between < wanted) between *= 2;
  return between;
}
