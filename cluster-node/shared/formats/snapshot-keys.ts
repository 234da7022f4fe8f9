/**
 * Reads the keys and their present values from a snapshot file as it passes by, without building a machine. The file's
 * frame is described in storage/snapshot-file.ts, its records in snapshot-format.ts. Checksums are the caller's matter.
 */
import * as z from 'zod';
import { ByteQueue } from './byte-queue.ts';
import { SNAPSHOT_PREAMBLE_BYTES } from '../contract/cluster/snapshot-preamble.ts';
import { KEY_VALUE_RECORD_BYTES, SNAPSHOT_RECORD_HEADER_BYTES, snapshotRecordKinds } from './snapshot-format.ts';

const HEADER_LENGTH_AT = 12;
const CHUNK_HEADER_BYTES = 8;
const permissionSchema = z.object({ type: z.number(), key: z.string(), rangeEnd: z.string() });
const authSchema = z.object({
  isEnabled: z.boolean(),
  users: z.array(z.object({ name: z.string(), passwordHash: z.string().nullable(), roles: z.array(z.string()) })),
  roles: z.array(z.object({ name: z.string(), permissions: z.array(permissionSchema) })),
});
const adminSchema = z.object({ auth: authSchema });
/** Keys have one character per byte. */
export type StoredAccess = z.infer<typeof authSchema>;

export class SnapshotKeyReader {
  readonly #onPair: (key: Uint8Array, value: Uint8Array) => void;
  readonly #file = new Chunks(fileParts((bytes) => this.#machine.add(bytes)));
  readonly #machine = new Chunks(records((kind, payload) => this.#record(kind, payload)));
  /** The key whose newest version comes next. */
  #key: Uint8Array | null = null;
  readonly #admin: Buffer[] = [];
  #isWhole = false;

  /** `onPair` is called for each key that is not deleted. Its arguments are valid only during the call. */
  constructor(onPair: (key: Uint8Array, value: Uint8Array) => void) {
    this.#onPair = onPair;
  }

  /** The last record was read. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  /** Known once the snapshot is whole. */
  get access(): StoredAccess {
    if (this.#admin.length === 0) return { isEnabled: false, users: [], roles: [] };
    return adminSchema.parse(JSON.parse(Buffer.concat(this.#admin).toString())).auth;
  }

  get isAuthEnabled(): boolean {
    return this.access.isEnabled;
  }

  add(bytes: Uint8Array): void {
    // The caller may reuse its buffer.
    this.#file.add(new Uint8Array(bytes));
  }

  #record(kind: number, payload: Uint8Array): void {
    if (kind === snapshotRecordKinds.admin) this.#admin.push(Buffer.from(payload));
    if (kind === snapshotRecordKinds.pair && this.#key !== null)
      this.#onPair(this.#key, payload.subarray(KEY_VALUE_RECORD_BYTES));
    this.#key = kind === snapshotRecordKinds.key ? Uint8Array.from(payload) : null;
    this.#isWhole = kind === snapshotRecordKinds.end;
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
    const header = yield SNAPSHOT_RECORD_HEADER_BYTES;
    onRecord(header[0] ?? 0, yield u32(header, 1));
  }
}

function u32(bytes: Uint8Array, at: number): number {
  return new DataView(bytes.buffer, bytes.byteOffset).getUint32(at, true);
}

/** Cuts a stream into the chunks that a reader asks for. Bytes after the reader's end are ignored. */
class Chunks {
  readonly #reader: Reader;
  #wanted: IteratorResult<number, void>;
  readonly #queue = new ByteQueue();

  constructor(reader: Reader) {
    this.#reader = reader;
    this.#wanted = reader.next();
  }

  add(bytes: Uint8Array): void {
    if (!this.#wanted.done) this.#queue.push(bytes);
    while (!this.#wanted.done && this.#queue.length >= this.#wanted.value)
      this.#wanted = this.#reader.next(this.#queue.take(this.#wanted.value));
  }
}
