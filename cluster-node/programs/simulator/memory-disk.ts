/**
 * One node's disk as a list of records of which a prefix is synced. A crash keeps that prefix and, by chance, some of
 * what followed, since a record may reach the platter before the sync completes.
 */
import type { Random } from '../../shared/basics/random.ts';
import type { Ballot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { PaxosEntry } from '../../shared/contract/cluster/peer.ts';
import type { DurablePaxosRecord, RecoveredPaxosState } from '../../paxos/interface.ts';

export interface MemoryDiskRecord {
  readonly sequence: number;
  /** null: the runtime did not write it. */
  readonly record: DurablePaxosRecord | null;
}

export class MemoryDisk {
  #promised: Ballot = 0;
  protected decidedUpTo: Slot = 0;
  protected readonly entries: (PaxosEntry | undefined)[] = [];
  protected unsynced: MemoryDiskRecord[] = [];

  get unsyncedCount(): number {
    return this.unsynced.length;
  }

  write(sequence: number, record: DurablePaxosRecord | null): void {
    this.unsynced.push({ sequence, record });
  }

  /** Makes the first `count` unsynced records durable, and returns them. */
  sync(count: number): readonly MemoryDiskRecord[] {
    const synced = this.unsynced.splice(0, count);
    for (const { record } of synced) if (record !== null) this.keep(record);
    return synced;
  }

  /** Returns the records that survived by luck. */
  crash(random: Random): readonly MemoryDiskRecord[] {
    const lucky = random.chance(0.5) ? this.sync(random.integer(0, this.unsynced.length)) : [];
    this.unsynced = [];
    return lucky;
  }

  recover(decidedUpTo = this.decidedUpTo): RecoveredPaxosState {
    const accepted = this.entries.slice(decidedUpTo + 1).filter((entry) => entry !== undefined);
    return { promised: this.#promised, decidedUpTo, accepted, faulty: [] };
  }

  entry(slot: Slot): PaxosEntry | undefined {
    return this.entries[slot];
  }

  /** Consecutive decided entries from `fromSlot`. */
  read(fromSlot: Slot, maxBytes: number): PaxosEntry[] {
    return readMemoryDiskEntries(this, { fromSlot, upTo: this.decidedUpTo, maxBytes });
  }

  protected keep(record: DurablePaxosRecord): void {
    if (record.kind === 'promised') this.#promised = Math.max(this.#promised, record.ballot);
    else if (record.kind === 'decided') this.decidedUpTo = Math.max(this.decidedUpTo, record.upTo);
    else if ((this.entry(record.entry.slot)?.ballot ?? 0) <= record.entry.ballot)
      this.entries[record.entry.slot] = record.entry;
  }
}

/** Ends before the first entry that is missing or does not fit; one entry always fits. */
export function readMemoryDiskEntries(
  disk: Pick<MemoryDisk, 'entry'>,
  range: { readonly fromSlot: Slot; readonly upTo: Slot; readonly maxBytes: number },
): PaxosEntry[] {
  const entries: PaxosEntry[] = [];
  let bytes = 0;
  for (let slot = range.fromSlot; slot <= range.upTo; slot++) {
    const entry = disk.entry(slot);
    bytes += entry?.value.length ?? 0;
    if (entry === undefined || (entries.length > 0 && bytes > range.maxBytes)) break;
    entries.push(entry);
  }
  return entries;
}
