/**
 * Reads the keys and their present values from a snapshot file as it passes by, without building a machine. The file's
 * frame is described in storage/snapshot-file.ts, its records in snapshot-format.ts. Checksums are the caller's matter.
 */
import * as z from 'zod';
import { SNAPSHOT_PREAMBLE_BYTES } from '../contract/cluster/snapshot-preamble.ts';
import { PAIR_BYTES, RECORD_HEADER_BYTES, recordKind } from './snapshot-format.ts';

const HEADER_LENGTH_AT = 12;
const CHUNK_HEADER_BYTES = 8;
const adminSchema = z.object({ auth: z.object({ isEnabled: z.boolean() }) });

export class SnapshotKeys {
  readonly #onPair: (key: Uint8Array, value: Uint8Array) => void;
  readonly #file = new Pieces(fileParts((bytes) => this.#machine.add(bytes)));
  readonly #machine = new Pieces(records((kind, payload) => this.#record(kind, payload)));
  /** The key whose newest version comes next. */
  #key: Uint8Array | null = null;
  readonly #admin: Buffer[] = [];
  #isWhole = false;
  /** Known once the snapshot is whole. Read-only outside this class. */
  hasStamps = false;

  /** `onPair` is called for each key that is not deleted. Its arguments are valid only during the call. */
  constructor(onPair: (key: Uint8Array, value: Uint8Array) => void) {
    this.#onPair = onPair;
  }

  /** The last record was read. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  /** Known once the snapshot is whole. */
  get isAuthEnabled(): boolean {
    if (this.#admin.length === 0) return false;
    return adminSchema.parse(JSON.parse(Buffer.concat(this.#admin).toString())).auth.isEnabled;
  }

  add(bytes: Uint8Array): void {
    this.#file.add(bytes);
  }

  #record(kind: number, payload: Uint8Array): void {
    if (kind === recordKind.clock) this.hasStamps = true;
    if (kind === recordKind.admin) this.#admin.push(Buffer.from(payload));
    if (kind === recordKind.pair && this.#key !== null) this.#onPair(this.#key, payload.subarray(PAIR_BYTES));
    this.#key = kind === recordKind.key ? Uint8Array.from(payload) : null;
    this.#isWhole = kind === recordKind.end;
  }
}

/** Yields how many bytes it needs next, and is resumed with them. */
type Reader = Generator<number, void, Uint8Array>;

function* fileParts(onChunk: (bytes: Uint8Array) => void): Reader {
  yield u32(yield SNAPSHOT_PREAMBLE_BYTES, HEADER_LENGTH_AT);
  for (let length = u32(yield CHUNK_HEADER_BYTES, 0); length > 0; length = u32(yield CHUNK_HEADER_BYTES, 0))
    onChunk(yield length);
}

function* records(onRecord: (kind: number, payload: Uint8Array) => void): Reader {
  for (;;) {
    const header = yield RECORD_HEADER_BYTES;
    onRecord(header[0] ?? 0, yield u32(header, 1));
  }
}

function u32(bytes: Uint8Array, at: number): number {
  return new DataView(bytes.buffer, bytes.byteOffset).getUint32(at, true);
}

/** Cuts a stream into the pieces that a reader asks for. Bytes after the reader's end are ignored. */
class Pieces {
  readonly #reader: Reader;
  #wanted: IteratorResult<number, void>;
  #begun: { readonly bytes: Uint8Array; filled: number } | null = null;

  constructor(reader: Reader) {
    this.#reader = reader;
    this.#wanted = reader.next();
  }

  add(bytes: Uint8Array): void {
    for (let at = 0; !this.#wanted.done; ) {
      const length = this.#wanted.value;
      const part = bytes.subarray(at, at + length - (this.#begun?.filled ?? 0));
      at += part.length;
      let piece = part;
      if (part.length < length) {
        this.#begun ??= { bytes: new Uint8Array(length), filled: 0 };
        this.#begun.bytes.set(part, this.#begun.filled);
        this.#begun.filled += part.length;
        if (this.#begun.filled < length) return;
        piece = this.#begun.bytes;
      }
      this.#begun = null;
      this.#wanted = this.#reader.next(piece);
    }
  }
}
