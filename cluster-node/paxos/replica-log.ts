/**
 * What this node has in memory of the replicated log: the highest accepted entry of each slot from `startSlot` on, and how
 * far it is decided and applied. Everything undecided stays; decided and applied entries stay while they fit a window,
 * because peers that are a little behind ask for them; older ones are read from disk by the runtime.
 */

import { reportInvariantViolation } from '../shared/basics/invariant.ts';
import { NumberMap } from '../shared/basics/number-map.ts';
import type { Ballot, Slot } from '../shared/contract/cluster/ballot.ts';
import { type Barrier, decodeBarrier } from '../shared/contract/cluster/barrier.ts';
import type { PaxosEntry, FaultySlot } from '../shared/contract/cluster/peer.ts';
import type { PaxosCoreOptions, RecoveredPaxosState } from './interface.ts';

const DEFAULT_WINDOW_SLOTS = 4096;
const WINDOW_BYTES = 16 * 1024 * 1024;
/** The bytes counted for each entry besides its value, so that a page of no-ops is limited too. */
export const LOG_ENTRY_OVERHEAD_BYTES = 32;
const NOTHING: RecoveredPaxosState = { promised: 0, decidedUpTo: 0, accepted: [], faulty: [] };

type LogOptions = Pick<PaxosCoreOptions, 'memorySlots' | 'generationKey' | 'barrier'>;

export class ReplicaLog {
  /** Everything up to and including this slot is known to be chosen, with its value. */
  decidedUpTo: Slot;
  /** The last slot that the runtime has executed; applied ≤ decided. */
  appliedUpTo: Slot;
  /** The highest slot with an accepted value; at least `decidedUpTo`. */
  acceptedUpTo: Slot;
  /** The highest slot in which an earlier process had accepted a value, even if the disk has lost it. */
  readonly acceptedAtStart: Slot;
  /** Decided entries below this slot have left memory. */
  startSlot: Slot;
  /** The highest ballot of this generation's decided barriers; 0: there is none. */
  barrier: Ballot = 0;
  readonly #generationKey: number;
  #entries = new NumberMap<PaxosEntry>();
  /** Maps each undecided slot whose accepted entry the disk lost to an upper bound on the ballot of the lost entry. */
  #lost = new Map<Slot, Ballot>();
  /** Total size of the values in undecided slots. */
  undecidedBytes = 0;
  #bytes = 0;
  #windowSlots: number;

  constructor(recovered: RecoveredPaxosState | null, options: LogOptions = {}) {
    const { promised, decidedUpTo, accepted, faulty } = recovered ?? NOTHING;
    this.#windowSlots = options.memorySlots ?? DEFAULT_WINDOW_SLOTS;
    this.#generationKey = options.generationKey ?? 0;
    this.#noteBarrier(options.barrier ?? null);
    this.decidedUpTo = decidedUpTo;
    this.appliedUpTo = decidedUpTo;
    this.acceptedUpTo = decidedUpTo;
    this.startSlot = decidedUpTo + 1;
    for (const entry of accepted) if (entry.slot > decidedUpTo) this.put(entry);
    for (const { slot, ballot } of faulty) {
      // Anything accepted before the restart has a ballot no higher than the one promised then.
      const bound = ballot ?? promised;
      if (slot > decidedUpTo && (this.get(slot)?.ballot ?? 0) < bound) this.#lost.set(slot, bound);
    }
    this.acceptedAtStart = faulty.reduce((highest, { slot }) => Math.max(highest, slot), this.acceptedUpTo);
  }

  get lostSlots(): number {
    return this.#lost.size;
  }

  isLost(slot: Slot): boolean {
    return this.#lost.has(slot);
  }

  /** The lost slots as promises report them, ascending. */
  faulty(fromSlot: Slot = 0, upToSlot: Slot = Number.POSITIVE_INFINITY): FaultySlot[] {
    const found: FaultySlot[] = [];
    for (const [slot, ballot] of this.#lost) if (slot >= fromSlot && slot <= upToSlot) found.push({ slot, ballot });
    return found.sort((left, right) => left.slot - right.slot);
  }

  get(slot: Slot): PaxosEntry | undefined {
    return this.#entries.get(slot);
  }

  put(entry: PaxosEntry): void {
    const { slot, ballot } = entry;
    const { decidedUpTo } = this;
    if (slot <= decidedUpTo) reportInvariantViolation('a chosen value never changes', { slot, ballot, decidedUpTo });
    const replaced = this.#entries.get(slot);
    if (replaced !== undefined && ballot < replaced.ballot)
      reportInvariantViolation('the accepted ballot of a slot never decreases', {
        slot,
        ballot,
        accepted: replaced.ballot,
      });
    const growth = entry.value.length - (replaced?.value.length ?? 0);
    this.#entries.set(slot, entry);
    this.#bytes += growth;
    this.undecidedBytes += growth;
    // The slot is repaired: the new entry is chosen, or its ballot is at least as high as every earlier promise.
    this.#lost.delete(slot);
    if (slot > this.acceptedUpTo) this.acceptedUpTo = slot;
  }

  /** The next slot is decided, and its value is here. */
  decide(slot: Slot): void {
    const { decidedUpTo } = this;
    if (slot !== decidedUpTo + 1) reportInvariantViolation('slots are decided in order', { slot, decidedUpTo });
    const entry = this.#entries.get(slot);
    if (entry === undefined) reportInvariantViolation('a decided value is in the log', { slot });
    this.decidedUpTo = slot;
    this.undecidedBytes -= entry?.value.length ?? 0;
    if (entry !== undefined) this.#noteBarrier(decodeBarrier(entry.value));
    this.#lost.delete(slot);
    if (slot > this.acceptedUpTo) this.acceptedUpTo = slot;
  }

  /** Skips to a snapshot: marks all slots up to `slot` as decided and applied, and drops their entries. Later entries stay. */
  skipTo(slot: Slot, barrier: Barrier | null): void {
    const { decidedUpTo } = this;
    if (slot < decidedUpTo) reportInvariantViolation('the decided slot never decreases', { slot, decidedUpTo });
    for (const entry of this.#entries.values()) {
      if (entry.slot > slot) break;
      this.#bytes -= entry.value.length;
      if (entry.slot > this.decidedUpTo) this.undecidedBytes -= entry.value.length;
      this.#entries.delete(entry.slot);
    }
    for (const lost of this.#lost.keys()) if (lost <= slot) this.#lost.delete(lost);
    this.decidedUpTo = slot;
    this.appliedUpTo = slot;
    this.acceptedUpTo = Math.max(this.acceptedUpTo, slot);
    this.startSlot = slot + 1;
    this.#noteBarrier(barrier);
  }

  /** Entries of [fromSlot, upToSlot] that exist, ascending, up to `maxBytes`; at least one if any. */
  page(range: { fromSlot: Slot; upToSlot: Slot; maxBytes: number }): PaxosEntry[] {
    const entries: PaxosEntry[] = [];
    let bytes = 0;
    for (let slot = range.fromSlot; slot <= range.upToSlot; slot++) {
      const entry = this.#entries.get(slot);
      if (entry === undefined) continue;
      bytes += entry.value.length + LOG_ENTRY_OVERHEAD_BYTES;
      if (entries.length > 0 && bytes > range.maxBytes) break;
      entries.push(entry);
    }
    return entries;
  }

  /** Records the applied slot and evicts old entries beyond the window. */
  applied(upTo: Slot): void {
    const { decidedUpTo } = this;
    if (upTo > decidedUpTo) reportInvariantViolation('only decided slots are applied', { upTo, decidedUpTo });
    if (upTo > this.appliedUpTo) this.appliedUpTo = upTo;
    while (this.startSlot <= this.appliedUpTo && this.#isOverWindow()) {
      const oldest = this.#entries.get(this.startSlot);
      if (oldest !== undefined) this.#bytes -= oldest.value.length;
      this.#entries.delete(this.startSlot);
      this.startSlot += 1;
    }
  }

  #noteBarrier(barrier: Barrier | null): void {
    if (barrier?.generationKey === this.#generationKey) this.barrier = Math.max(this.barrier, barrier.ballot);
  }

  #isOverWindow(): boolean {
    return this.decidedUpTo - this.startSlot >= this.#windowSlots || this.#bytes > WINDOW_BYTES;
  }
}
