/** Reads decided entries back from the log, for peers that fell far behind and for the replay at start. */
import { join } from 'node:path';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import type { PaxosEntry } from '../shared/contract/cluster/peer.ts';
import { EntryDamagedError, LogTrimmedError } from './errors.ts';
import { logSegmentPath } from './log/commands.ts';
import type { LogEntryIndex } from './log/entry-index.ts';
import { isLogPayloadIntact, LOG_RECORD_HEADER_BYTES, logRecordBytes } from './log/record.ts';
import { acceptedRecordHeaderAt, LogSegmentReader } from './segment-reader.ts';

/** Consecutive entries are usually adjacent on disk, so one read serves many. */
const WINDOW_BYTES = 256 * 1024;

export class LogReader {
  readonly #dataDir: string;
  readonly #index: LogEntryIndex;
  readonly #salt: number;
  readonly #segments: LogSegmentReader;
  /** Reads share one window, so they run one after another. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(options: { readonly dataDir: string; readonly index: LogEntryIndex; readonly salt: number }) {
    this.#dataDir = options.dataDir;
    this.#index = options.index;
    this.#salt = options.salt;
    this.#segments = new LogSegmentReader({ ...options, windowBytes: WINDOW_BYTES });
  }

  /**
   * Returns consecutive decided entries from `fromSlot`, up to `maxBytes` of values; at least one if there is any. Only
   * entries that a record on disk marks as decided are returned. The result ends before a damaged record; if the first
   * one is damaged, this throws EntryDamagedError. Throws LogTrimmedError for a slot below the log's first. Values
   * share the buffer of one read, so copy those that you keep. With `memory`, the result is what one read into it holds.
   */
  readEntries(fromSlot: Slot, maxBytes: number, memory?: Buffer): Promise<PaxosEntry[]> {
    const result = this.#last.then(() => this.#readEntries(fromSlot, maxBytes, memory));
    this.#last = result.catch(() => undefined);
    return result;
  }

  async close(): Promise<void> {
    await this.#last;
    await this.#segments.close();
  }

  async #readEntries(fromSlot: Slot, maxBytes: number, memory?: Buffer): Promise<PaxosEntry[]> {
    const { firstSlot } = this.#index;
    this.#segments.forget();
    if (fromSlot < firstSlot) throw new LogTrimmedError(fromSlot, firstSlot);
    const entries: PaxosEntry[] = [];
    let bytes = 0;
    for (let slot = fromSlot; slot <= this.#index.decidedUpTo; slot++) {
      const known = this.#known(slot);
      if (known === null && memory !== undefined && entries.length > 0) break;
      const entry = known ?? (await this.#readUnlessTrimmed(slot, memory));
      if (entry === null) {
        if (entries.length > 0) break;
        if (slot < this.#index.firstSlot) throw new LogTrimmedError(slot, this.#index.firstSlot);
        throw new EntryDamagedError(slot, this.#where(slot));
      }
      bytes += entry.value.length;
      if (entries.length > 0 && bytes > maxBytes) break;
      entries.push(entry);
    }
    return entries;
  }

  #where(slot: Slot): string {
    const place = this.#index.find(slot);
    return place === null
      ? this.#dataDir
      : `${join(this.#dataDir, logSegmentPath(place.segment))}, offset ${place.offset}`;
  }

  /** The slot's segment may be removed during the read; the error is then meaningless. */
  async #readUnlessTrimmed(slot: Slot, memory?: Buffer): Promise<PaxosEntry | null> {
    try {
      return await this.#read(slot, memory);
    } catch (error) {
      if (slot < this.#index.firstSlot) return null;
      throw error;
    }
  }

  /** The entry from the last read's buffer, which saves an `await` per entry; null if it is not there intact. */
  #known(slot: Slot): PaxosEntry | null {
    const place = this.#index.find(slot);
    const { window } = this.#segments;
    if (place === null || window === null || window.segment !== place.segment || window.start > place.offset)
      return null;
    const at = place.offset - window.start;
    const header = acceptedRecordHeaderAt(window.frame, at, { slot, place, salt: this.#salt });
    if (header === null || !isLogPayloadIntact(window.frame, at, header)) return null;
    const start = at + LOG_RECORD_HEADER_BYTES;
    const value = window.frame.bytes.subarray(start, start + header.payloadBytes);
    return { slot, ballot: header.ballot, digest: header.digest, value };
  }

  /** null if the entry is missing or fails its check. */
  async #read(slot: Slot, memory?: Buffer): Promise<PaxosEntry | null> {
    const place = this.#index.find(slot);
    if (place === null) return null;
    if (memory !== undefined) await this.#segments.bytes(place, LOG_RECORD_HEADER_BYTES, memory);
    const header = await this.#segments.header(slot, place);
    if (header === null) return null;
    await this.#segments.bytes(place, logRecordBytes(header.payloadBytes));
    return this.#known(slot);
  }
}
