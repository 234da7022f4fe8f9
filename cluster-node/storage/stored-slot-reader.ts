/**
 * Reads the contents of a range of slots, decided or not, from this node's disk for display. It reads headers, and
 * values only when they are small, so a window always costs a bounded number of small reads. It is separate from the
 * reader that serves peers.
 */
import type { Ballot, Slot } from '../shared/contract/cluster/ballot.ts';
import { type StoredSlot, slotValueKindOf } from '../shared/contract/cluster/stored-slots.ts';
import type { PaxosEntry, FaultySlot } from '../shared/contract/cluster/peer.ts';
import type { LogEntryIndex, LogEntryLocation } from './log/entry-index.ts';
import { byteViewOf, isLogPayloadIntact, LOG_RECORD_HEADER_BYTES, logRecordBytes } from './log/record.ts';
import { readLogEntry } from './log/scan.ts';
import { LogSegmentReader } from './segment-reader.ts';

/** With MAX_WINDOW_SLOTS it bounds what one window reads. */
const READ_BYTES = 16 * 1024;
/** Longer values are checked only when their slot is asked for by itself. */
const CHECKED_BYTES = 4 * 1024;

type Faulty = Extract<StoredSlot, { state: 'faulty' }>;

export class StoredSlotReader {
  readonly #index: LogEntryIndex;
  readonly #salt: number;
  readonly #segments: LogSegmentReader;
  /** Slots that were lost at startup. Used only for slots that have no newer record. */
  readonly #lost: ReadonlyMap<Slot, Ballot | null>;
  readonly #reach: (slot: Slot) => Promise<void>;
  /** Reads share one window, so they run one after another. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(options: {
    readonly dataDir: string;
    readonly index: LogEntryIndex;
    readonly salt: number;
    readonly faulty: readonly FaultySlot[];
    /** Resolves when the index has all entries from this slot on. */
    readonly reach: (slot: Slot) => Promise<void>;
  }) {
    this.#reach = options.reach;
    this.#index = options.index;
    this.#salt = options.salt;
    this.#segments = new LogSegmentReader({ ...options, windowBytes: READ_BYTES });
    this.#lost = new Map(options.faulty.map(({ slot, ballot }) => [slot, ballot]));
  }

  /** Both bounds are inclusive. The result is ascending and omits empty and trimmed slots. */
  window({ fromSlot, upToSlot }: { readonly fromSlot: Slot; readonly upToSlot: Slot }): Promise<StoredSlot[]> {
    return this.#serially(async () => {
      await this.#reach(fromSlot);
      // Locate all entries before reading, so that an entry written meanwhile is not looked up in stale buffered bytes.
      const found = [];
      for (let slot = Math.max(fromSlot, this.#index.firstSlot); slot <= upToSlot; slot++)
        found.push({ slot, place: this.#index.find(slot) });
      const held: StoredSlot[] = [];
      for (const { slot, place } of found) {
        const what = place === null ? this.#lostIn(slot) : await this.#poll(slot, place);
        if (what !== null) held.push(what);
      }
      return held;
    });
  }

  /** The whole entry, verified; null if the slot is empty or trimmed. */
  entry(slot: Slot): Promise<PaxosEntry | Faulty | null> {
    return this.#serially(async () => {
      await this.#reach(slot);
      const place = this.#index.find(slot);
      if (place === null) return slot < this.#index.firstSlot ? null : this.#lostIn(slot);
      return this.#unlessTrimmed(slot, async () => {
        const header = await this.#segments.header(slot, place);
        const record = header && (await this.#segments.bytes(place, logRecordBytes(header.payloadBytes)));
        return (record && readLogEntry(record, 0, this.#salt)) ?? faulty(slot, header?.ballot ?? null);
      });
    });
  }

  /**
   * The lowest empty slot that is followed by an entry at or below `upTo`; null if there is none. Decided slots have no
   * holes.
   */
  firstHole(upTo: Slot): Slot | null {
    const index = this.#index;
    let hole: Slot | null = null;
    for (let slot = Math.max(index.decidedUpTo + 1, index.firstSlot); slot <= upTo; slot++)
      if (index.find(slot) === null) hole ??= slot;
      else if (hole !== null) return hole;
    return null;
  }

  async close(): Promise<void> {
    await this.#last;
  }

  #serially<T>(read: () => Promise<T>): Promise<T> {
    // An open file would hold the space of a segment that is removed meanwhile, and the next request may be hours away.
    const result = this.#last.then(read).finally(() => this.#segments.close());
    this.#last = result.catch(() => undefined);
    return result;
  }

  #poll(slot: Slot, place: LogEntryLocation): Promise<StoredSlot | null> {
    return this.#unlessTrimmed(slot, async () => {
      const header = await this.#segments.header(slot, place);
      if (header === null) return faulty(slot, null);
      const { ballot, digest, payloadBytes } = header;
      const isChecked = payloadBytes <= CHECKED_BYTES;
      const record = await this.#segments.bytes(place, LOG_RECORD_HEADER_BYTES + (isChecked ? payloadBytes : 1));
      if (record === null || (isChecked && !isLogPayloadIntact(byteViewOf(record), 0, header)))
        return faulty(slot, ballot);
      const kind = slotValueKindOf(record.subarray(LOG_RECORD_HEADER_BYTES));
      return { slot, state: 'value', ballot, digest, kind, valueBytes: payloadBytes };
    });
  }

  /** The slot's segment may be removed during the read; the result or error is then meaningless. */
  async #unlessTrimmed<T>(slot: Slot, read: () => Promise<T>): Promise<T | null> {
    try {
      const held = await read();
      return slot < this.#index.firstSlot ? null : held;
    } catch (error) {
      if (slot < this.#index.firstSlot) return null;
      throw error;
    }
  }

  #lostIn(slot: Slot): Faulty | null {
    const ballot = this.#lost.get(slot);
    return ballot === undefined ? null : faulty(slot, ballot);
  }
}

function faulty(slot: Slot, ballot: Ballot | null): Faulty {
  return { slot, state: 'faulty', ballot };
}
