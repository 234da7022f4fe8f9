/**
 * The disk interface of a simulated node: either the product's log over bytes (log-disk.ts), or a cheap list of records
 * (disk.ts).
 */
import type { Random } from '../../cluster-node/shared/basics/random.ts';
import type { Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import type { PaxosEntry } from '../../cluster-node/shared/contract/cluster/peer.ts';
import type { DurablePaxosRecord, RecoveredPaxosState } from '../../cluster-node/paxos/interface.ts';
import { readMemoryDiskEntries, type MemoryDiskRecord } from '../../cluster-node/programs/simulator/memory-disk.ts';

export type Damage = 'bitRot' | 'lostWrite' | 'misdirectedWrite';

export interface SimulatedDisk {
  readonly unsyncedCount: number;
  /** Slots whose accepted value was damaged and not written again since. */
  readonly damagedSlots: ReadonlySet<Slot>;
  write(sequence: number, record: DurablePaxosRecord | null): void;
  /** The first `count` records that are not durable yet become so; returns them. */
  sync(count: number): readonly MemoryDiskRecord[];
  /** Loses what was not synced, except for some of it; returns the records that survived by luck. */
  crash(random: Random): readonly MemoryDiskRecord[];
  /** The state that a restart recovers. */
  recover(): RecoveredPaxosState;
  /** A lower bound on the decided slot that a restart would find; changes nothing. */
  recoverableUpTo(): Slot;
  /** Entries of lower slots were trimmed. */
  readonly firstSlot: Slot;
  entry(slot: Slot): PaxosEntry | undefined;
  /** The decided slot on disk, whatever is damaged below it. */
  readonly writtenDecidedUpTo: Slot;
  /** A snapshot of everything up to this slot is durable, so the log may forget that. */
  trim(snapshotSlot: Slot): void;
  /** The same for a snapshot that came from a peer: whatever the log lacks below it is decided. */
  installSnapshot(slot: Slot): void;
  damage(slot: Slot, how: Damage, random: Random): void;
}

/** Consecutive decided entries from `fromSlot`, as the runtime reads them; null when the first is damaged. */
export function readLog(disk: SimulatedDisk, fromSlot: Slot, maxBytes: number): PaxosEntry[] | null {
  const upTo = disk.writtenDecidedUpTo;
  const damaged = disk.damagedSlots;
  if (fromSlot <= upTo && damaged.has(fromSlot)) return null;
  const entry = (slot: Slot) => (damaged.has(slot) ? undefined : disk.entry(slot));
  return readMemoryDiskEntries({ entry }, { fromSlot, upTo, maxBytes });
}
