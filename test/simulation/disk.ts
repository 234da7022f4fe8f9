/**
 * A disk in memory that can be trimmed and damaged. A synced record may rot: its content is lost, and only the slot of
 * an acceptance, and perhaps its ballot, can still be identified.
 */
import type { Random } from '../../cluster-node/shared/basics/random.ts';
import type { Ballot, Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import type { FaultySlot } from '../../cluster-node/shared/contract/cluster/peer.ts';
import type { DurablePaxosRecord, RecoveredPaxosState } from '../../cluster-node/paxos/interface.ts';
import { MemoryDisk, type MemoryDiskRecord } from '../../cluster-node/programs/simulator/memory-disk.ts';
import type { Control } from './controls.ts';
import type { Damage, SimulatedDisk } from './simulated-disk.ts';

const NONE: ReadonlySet<Slot> = new Set();

export class Disk extends MemoryDisk implements SimulatedDisk {
  #rotten = new Map<Slot, Ballot | null>();
  readonly #control: Control;
  #baseSlot: Slot = 0;

  constructor(control: Control) {
    super();
    this.#control = control;
  }

  get writtenDecidedUpTo(): Slot {
    return this.decidedUpTo;
  }

  get firstSlot(): Slot {
    return this.#baseSlot + 1;
  }

  get damagedSlots(): ReadonlySet<Slot> {
    return this.#rotten.size === 0 ? NONE : new Set(this.#rotten.keys());
  }

  override crash(random: Random): readonly MemoryDiskRecord[] {
    const unsynced = [...this.unsynced];
    const lucky = super.crash(random);
    const torn = unsynced[lucky.length]?.record;
    if (this.#control.takesTornRecord && torn?.kind === 'accepted') {
      const { entry } = torn;
      this.keep({ kind: 'accepted', entry: { ...entry, value: entry.value.subarray(0, entry.value.length >> 1) } });
    }
    return lucky;
  }

  /** After bit rot its ballot can still be identified. */
  damage(slot: Slot, how: Damage): void {
    const entry = this.entries[slot];
    if (entry === undefined) return;
    const other = this.entries[slot - 1];
    if (this.#control.takesMisdirected && how === 'misdirectedWrite' && other !== undefined) {
      this.entries[slot] = { ...other, slot };
      return;
    }
    this.#rotten.set(slot, how === 'bitRot' ? entry.ballot : null);
    this.entries[slot] = undefined;
  }

  trim(snapshotSlot: Slot): void {
    for (let slot = this.firstSlot; slot <= snapshotSlot; slot++) this.entries[slot] = undefined;
    for (const slot of this.#rotten.keys()) if (slot <= snapshotSlot) this.#rotten.delete(slot);
    this.#baseSlot = Math.max(this.#baseSlot, snapshotSlot);
  }

  installSnapshot(slot: Slot): void {
    this.trim(slot);
    this.decidedUpTo = Math.max(this.decidedUpTo, slot);
  }

  override recover(): RecoveredPaxosState {
    // A snapshot may have reached the disk before the entries that it covers.
    for (let slot = this.firstSlot; slot <= this.decidedUpTo; slot++)
      if (this.entries[slot] === undefined && !this.#rotten.has(slot)) this.#rotten.set(slot, null);
    const faulty: FaultySlot[] = [...this.#rotten].map(([slot, ballot]) => ({ slot, ballot }));
    return { ...super.recover(this.recoverableUpTo()), faulty: faulty.sort((a, b) => a.slot - b.slot) };
  }

  recoverableUpTo(): Slot {
    return Math.min(Math.max(this.decidedUpTo, this.#baseSlot), Math.min(...this.#rotten.keys()) - 1);
  }

  protected override keep(record: DurablePaxosRecord): void {
    if (record.kind === 'accepted' && record.entry.slot <= this.#baseSlot) return;
    super.keep(record);
    if (record.kind === 'accepted' && this.entry(record.entry.slot) === record.entry)
      this.#rotten.delete(record.entry.slot);
  }
}
