/**
 * Where the accepted value of each slot is on disk: eight bytes a slot, in chunks that are freed when their slots are
 * trimmed, so that millions of slots cost megabytes. The ballots that decide which record counts are kept only for
 * slots that are not decided yet.
 */

import { NumberMap } from '../../shared/basics/number-map.ts';
import type { Ballot, Slot } from '../../shared/contract/cluster/ballot.ts';

const CHUNK_SLOTS = 4096;

export interface LogEntryLocation {
  /** Segments are numbered from 1. */
  readonly segment: number;
  /** Byte offset of the record in the segment; never 0, which is the segment's header. */
  readonly offset: number;
}

export class LogEntryIndex {
  /** Per chunk: segment and offset of each slot, interleaved. */
  readonly #chunks = new Map<number, Uint32Array>();
  readonly #undecidedBallots = new NumberMap<Ballot>();
  #decidedUpTo: Slot = 0;
  #firstSlot: Slot = 1;

  /** A record on disk says that every slot up to this one is decided. */
  get decidedUpTo(): Slot {
    return this.#decidedUpTo;
  }

  /** Entries of lower slots are gone. */
  get firstSlot(): Slot {
    return this.#firstSlot;
  }

  /**
   * Indexes an accepted record. Of two records for one slot the higher ballot wins, or the later one if the ballots are
   * equal.
   */
  accepted(slot: Slot, ballot: Ballot, { segment, offset }: LogEntryLocation): void {
    if (slot <= this.#decidedUpTo) {
      if (this.find(slot) !== null) return;
    } else {
      if ((this.#undecidedBallots.get(slot) ?? 0) > ballot) return;
      this.#undecidedBallots.set(slot, ballot);
    }
    const number = Math.floor(slot / CHUNK_SLOTS);
    let chunk = this.#chunks.get(number);
    if (chunk === undefined) this.#chunks.set(number, (chunk = new Uint32Array(CHUNK_SLOTS * 2)));
    const at = (slot % CHUNK_SLOTS) * 2;
    chunk[at] = segment;
    chunk[at + 1] = offset;
  }

  /** The ballot of the entry that counts for an undecided slot; 0 when there is none or it is decided. */
  undecidedBallot(slot: Slot): Ballot {
    return this.#undecidedBallots.get(slot) ?? 0;
  }

  decided(upTo: Slot): void {
    const undecided = this.#undecidedBallots;
    // Iterate over the map if it is smaller than the range, because a snapshot may skip millions of slots.
    if (upTo - this.#decidedUpTo > undecided.size) {
      for (const slot of undecided.keys()) if (slot <= upTo) undecided.delete(slot);
    } else for (let slot = this.#decidedUpTo + 1; slot <= upTo; slot++) undecided.delete(slot);
    this.#decidedUpTo = Math.max(this.#decidedUpTo, upTo);
  }

  /** Drops the entry of this slot, which cannot be trusted. */
  forget(slot: Slot): void {
    this.#undecidedBallots.delete(slot);
    const chunk = this.#chunks.get(Math.floor(slot / CHUNK_SLOTS));
    if (chunk !== undefined) chunk[(slot % CHUNK_SLOTS) * 2 + 1] = 0;
  }

  /** Marks the slots above `upTo` as undecided again; `ballots` are those of their current entries. */
  reopen(upTo: Slot, ballots: Iterable<readonly [Slot, Ballot]>): void {
    this.#decidedUpTo = Math.min(this.#decidedUpTo, upTo);
    for (const [slot, ballot] of ballots) this.#undecidedBallots.set(slot, ballot);
  }

  /** Entries of slots below `slot` are gone. */
  trimBelow(slot: Slot): void {
    if (slot <= this.#firstSlot) return;
    this.#firstSlot = slot;
    const firstChunk = Math.floor(slot / CHUNK_SLOTS);
    for (const number of this.#chunks.keys()) if (number < firstChunk) this.#chunks.delete(number);
  }

  find(slot: Slot): LogEntryLocation | null {
    if (slot < this.#firstSlot) return null;
    const chunk = this.#chunks.get(Math.floor(slot / CHUNK_SLOTS));
    const at = (slot % CHUNK_SLOTS) * 2;
    const offset = chunk?.[at + 1] ?? 0;
    return chunk === undefined || offset === 0 ? null : { segment: chunk[at] as number, offset };
  }
}
