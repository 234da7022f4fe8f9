/**
 * Reads records from the log's segments at the positions in the index. One read also buffers the neighboring records.
 */
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import { readFully } from './files.ts';
import { logSegmentPath } from './log/commands.ts';
import type { LogEntryLocation } from './log/entry-index.ts';
import {
  type ByteView,
  byteViewOf,
  readLogRecordHeader,
  LOG_RECORD_HEADER_BYTES,
  type LogRecordHeader,
} from './log/record.ts';

/** The bytes of the last read, from offset `start` in the segment. */
export interface SegmentReadWindow {
  readonly segment: number;
  readonly start: number;
  readonly frame: ByteView;
}

export class LogSegmentReader {
  readonly #dataDir: string;
  readonly #salt: number;
  readonly #windowBytes: number;
  #open: { readonly segment: number; readonly handle: FileHandle } | null = null;
  #window: SegmentReadWindow | null = null;

  /** Each read fetches `windowBytes`, or the requested length if that is more. */
  constructor(options: { readonly dataDir: string; readonly salt: number; readonly windowBytes: number }) {
    this.#dataDir = options.dataDir;
    this.#salt = options.salt;
    this.#windowBytes = options.windowBytes;
  }

  get window(): SegmentReadWindow | null {
    return this.#window;
  }

  /**
   * null past the end of the file. The bytes may come from an earlier read, and so miss anything written since the last
   * `forget`. A read fills `memory` if that is large enough, and else a new buffer.
   */
  async bytes({ segment, offset }: LogEntryLocation, length: number, memory?: Buffer): Promise<Uint8Array | null> {
    const known = this.#window;
    if (
      known?.segment === segment &&
      offset >= known.start &&
      offset + length <= known.start + known.frame.bytes.length
    )
      return known.frame.bytes.subarray(offset - known.start, offset - known.start + length);
    const bytes = memory && memory.length >= length ? memory : Buffer.allocUnsafe(Math.max(this.#windowBytes, length));
    const read = await readFully(await this.#handle(segment), bytes, offset);
    this.#window = { segment, start: offset, frame: byteViewOf(new Uint8Array(bytes.buffer, bytes.byteOffset, read)) };
    return read < length ? null : bytes.subarray(0, length);
  }

  /** Header of the accepted record of this slot; null when it is missing or damaged. */
  async header(slot: Slot, place: LogEntryLocation): Promise<LogRecordHeader | null> {
    const bytes = await this.bytes(place, LOG_RECORD_HEADER_BYTES);
    return bytes && acceptedRecordHeaderAt(byteViewOf(bytes), 0, { slot, place, salt: this.#salt });
  }

  /**
   * Drops the buffered bytes. The log keeps growing, so call this before reading records that may be newer than the
   * last read.
   */
  forget(): void {
    this.#window = null;
  }

  async close(): Promise<void> {
    await this.#open?.handle.close();
    this.#open = null;
    this.#window = null;
  }

  async #handle(segment: number): Promise<FileHandle> {
    if (this.#open?.segment === segment) return this.#open.handle;
    await this.#open?.handle.close();
    this.#open = null;
    const handle = await open(join(this.#dataDir, logSegmentPath(segment)), 'r');
    this.#open = { segment, handle };
    return handle;
  }
}

/** The header at `at`, if it belongs to the accepted record that the index refers to. */
export function acceptedRecordHeaderAt(
  frame: ByteView,
  at: number,
  { slot, place, salt }: { readonly slot: Slot; readonly place: LogEntryLocation; readonly salt: number },
): LogRecordHeader | null {
  const header = readLogRecordHeader(frame, at, salt);
  if (header?.kind !== 'accepted' || header.slot !== slot) return null;
  return header.segment === place.segment && header.offset === place.offset ? header : null;
}
