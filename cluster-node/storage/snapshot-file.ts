/**
 * A snapshot on disk, the same bytes on every node, so that a half-fetched one can be completed from any peer. Integers are
 * little-endian:
 *
 *   header    "SYNODSNP", format u32, length u32 of what follows the CRC, CRC-32 u32 of both parts of the header;
 *             slot u64, cluster id and configuration, each u32 length and bytes
 *   chunks    length u32, CRC-32 u32 seeded with the chunk's index, bytes: the machine's stream in chunks of 64 KiB
 *   trailer   zero u32, CRC-32 u32 of the rest, length of the machine's stream u64, its SHA-256
 */
import { createHash, type Hash } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import {
  SNAPSHOT_FILE_FORMAT,
  SNAPSHOT_MAGIC,
  SNAPSHOT_PREAMBLE_BYTES,
} from '../shared/contract/cluster/snapshot-preamble.ts';
import { DataDamagedError, SnapshotDigestError } from './errors.ts';
import { readFully } from './files.ts';
import { readSafeInteger, writeSafeInteger } from './safe-integer.ts';

const MAGIC = Buffer.from(SNAPSHOT_MAGIC);
const PREAMBLE_BYTES = SNAPSHOT_PREAMBLE_BYTES;
const CHUNK_BYTES = 64 * 1024;
const CHUNK_HEADER_BYTES = 8;
const CHUNK_ROOM = CHUNK_HEADER_BYTES + CHUNK_BYTES;
/** Bytes per read. */
const PART_BYTES = 16 * CHUNK_ROOM;
/** Bytes per write: a write costs the same whether it is large or small. */
const BLOCK_BYTES = 16 * CHUNK_ROOM;
const TRAILER_BYTES = 48;
const MAX_HEADER_BYTES = 1024 * 1024;

export interface SnapshotHeader {
  readonly clusterId: string;
  readonly slot: Slot;
  /** The encoded configuration, as the runtime supplied it. */
  readonly configuration: Uint8Array;
}

export interface SnapshotInfo extends SnapshotHeader {
  /** Digest of the machine's stream, 64 hex digits. Nodes compare it. */
  readonly sha256: string;
  /** Length of the machine's stream. */
  readonly machineBytes: number;
  readonly fileBytes: number;
}

/** Turns a machine's stream into the bytes of a file. */
export class SnapshotEncoder {
  readonly header: SnapshotHeader;
  readonly #hash: Hash = createHash('sha256');
  readonly #block = Buffer.alloc(BLOCK_BYTES);
  /** Where the chunk that is being filled begins in the block, and how much is in it. */
  #at = 0;
  #length = 0;
  #chunks = 0;
  #machineBytes = 0;
  #fileBytes = 0;

  constructor(header: SnapshotHeader) {
    this.header = header;
  }

  start(): Buffer {
    const { clusterId, slot, configuration } = this.header;
    const name = Buffer.from(clusterId);
    const body = Buffer.alloc(16 + name.length + configuration.length);
    if (body.length > MAX_HEADER_BYTES) throw new RangeError(`a configuration of ${configuration.length} bytes`);
    writeSafeInteger(body, slot, 0);
    body.writeUInt32LE(name.length, 8);
    body.set(name, 12);
    body.writeUInt32LE(configuration.length, 12 + name.length);
    body.set(configuration, 16 + name.length);
    const preamble = Buffer.alloc(PREAMBLE_BYTES);
    preamble.set(MAGIC);
    preamble.writeUInt32LE(SNAPSHOT_FILE_FORMAT, 8);
    preamble.writeUInt32LE(body.length, 12);
    preamble.writeUInt32LE(headerCrc(preamble, body), 16);
    return this.#counted(Buffer.concat([preamble, body]));
  }

  /** Yields the blocks that are full. Each is valid until the next is requested. The caller must iterate to the end. */
  *add(bytes: Uint8Array): Generator<Buffer, void, void> {
    this.#hash.update(bytes);
    this.#machineBytes += bytes.length;
    for (let done = 0; done < bytes.length;) {
      const part = bytes.subarray(done, done + CHUNK_BYTES - this.#length);
      this.#block.set(part, this.#at + CHUNK_HEADER_BYTES + this.#length);
      this.#length += part.length;
      done += part.length;
      if (this.#length === CHUNK_BYTES) this.#endChunk();
      if (this.#at === BLOCK_BYTES) yield this.#takeBlock();
    }
  }

  finish(): { readonly bytes: Buffer; readonly info: SnapshotInfo } {
    if (this.#length > 0) this.#endChunk();
    const sha256 = this.#hash.digest();
    const trailer = Buffer.alloc(TRAILER_BYTES);
    writeSafeInteger(trailer, this.#machineBytes, 8);
    trailer.set(sha256, 16);
    trailer.writeUInt32LE(crc32(trailer.subarray(8)), 4);
    const bytes = Buffer.concat([this.#takeBlock(), this.#counted(trailer)]);
    const info = {
      ...this.header,
      sha256: sha256.toString('hex'),
      machineBytes: this.#machineBytes,
      fileBytes: this.#fileBytes,
    };
    return { bytes, info };
  }

  #endChunk(): void {
    const start = this.#at;
    this.#at += CHUNK_HEADER_BYTES + this.#length;
    const crc = crc32(this.#block.subarray(start + CHUNK_HEADER_BYTES, this.#at), this.#chunks++);
    this.#block.writeUInt32LE(this.#length, start);
    this.#block.writeUInt32LE(crc, start + 4);
    this.#length = 0;
  }

  #takeBlock(): Buffer {
    const block = this.#block.subarray(0, this.#at);
    this.#at = 0;
    return this.#counted(block);
  }

  #counted(bytes: Buffer): Buffer {
    this.#fileBytes += bytes.length;
    return bytes;
  }
}

export interface SnapshotReadOptions {
  /** A chunk is valid only until the next is requested. */
  readonly reusesMemory?: boolean;
  /** Skips checking the content, because the reader checks the CRC that ends the machine's stream. */
  readonly skipsContent?: boolean;
  /** For a file that still grows: resolves when it has this many bytes, or will get no more. */
  readonly arrived?: (bytes: number) => Promise<void>;
}

/**
 * Yields the machine's stream and returns the file's description. Throws DataDamagedError at the first failed check.
 * The data is not verified until the end is reached.
 */
export async function* readSnapshotFile(
  path: string,
  options: SnapshotReadOptions = {},
): AsyncGenerator<Uint8Array, SnapshotInfo, void> {
  await options.arrived?.(PREAMBLE_BYTES + MAX_HEADER_BYTES);
  const handle = await open(path, 'r');
  try {
    const { header, bytes: headerBytes } = await readHeader(handle, path);
    const hash = options.skipsContent ? null : createHash('sha256');
    const ahead = new ReadAhead(handle, headerBytes, options);
    let offset = headerBytes;
    let machineBytes = 0;
    for (let index = 0; ; index++) {
      const present = await ahead.at(offset);
      if (present.length < CHUNK_HEADER_BYTES) throw damaged(path, `it ends at byte ${offset + present.length}`);
      const length = present.readUInt32LE(0);
      if (length === 0) {
        checkTrailer(path, present, { machineBytes, sha256: hash?.digest() });
        const sha256 = present.toString('hex', 16, TRAILER_BYTES);
        return { ...header, sha256, machineBytes, fileBytes: offset + TRAILER_BYTES };
      }
      const chunk = present.subarray(CHUNK_HEADER_BYTES, CHUNK_HEADER_BYTES + length);
      const isChanged = !options.skipsContent && crc32(chunk, index) !== present.readUInt32LE(4);
      if (length > CHUNK_BYTES || chunk.length < length || isChanged)
        throw damaged(path, `chunk ${index} at byte ${offset} is damaged`);
      hash?.update(chunk);
      machineBytes += length;
      offset += CHUNK_HEADER_BYTES + length;
      yield chunk;
    }
  } finally {
    await handle.close();
  }
}

/** Reads the file in large blocks, and prefetches the next block while the current block is processed. */
class ReadAhead {
  readonly #handle: FileHandle;
  readonly #options: SnapshotReadOptions;
  #chunk: { start: number; bytes: Buffer; isLast: boolean } = { start: 0, bytes: Buffer.alloc(0), isLast: false };
  #next: { readonly start: number; readonly bytes: Promise<Buffer> };

  constructor(handle: FileHandle, start: number, options: SnapshotReadOptions) {
    this.#options = options;
    this.#handle = handle;
    this.#next = this.#read(start);
  }

  /** Enough bytes for one chunk, from `offset` on; fewer only at the end of the file. */
  async at(offset: number): Promise<Buffer> {
    const { start, bytes, isLast } = this.#chunk;
    if (offset + CHUNK_ROOM > start + bytes.length && !isLast) {
      // After a partly filled chunk, chunk boundaries no longer match those of the prefetched blocks.
      if (this.#next.start !== offset) this.#next = this.#read(offset);
      const fresh = await this.#next.bytes;
      this.#chunk = { start: offset, bytes: fresh, isLast: fresh.length < PART_BYTES };
      const spare = this.#options.reusesMemory && bytes.length === PART_BYTES ? bytes : undefined;
      if (!this.#chunk.isLast) this.#next = this.#read(offset + PART_BYTES, spare);
    }
    const from = offset - this.#chunk.start;
    return this.#chunk.bytes.subarray(from, from + CHUNK_ROOM);
  }

  #read(
    start: number,
    chunk: Buffer = Buffer.allocUnsafeSlow(PART_BYTES),
  ): { readonly start: number; readonly bytes: Promise<Buffer> } {
    const bytes = Promise.resolve(this.#options.arrived?.(start + PART_BYTES))
      .then(() => readFully(this.#handle, chunk, start))
      .then((length) => chunk.subarray(0, length));
    // A failure surfaces only if somebody awaits these bytes.
    bytes.catch(() => undefined);
    return { start, bytes };
  }
}

/** Reads the whole file. Throws DataDamagedError. */
export async function verifySnapshotFile(path: string): Promise<SnapshotInfo> {
  const stream = readSnapshotFile(path, { reusesMemory: true });
  for (;;) {
    const { done, value } = await stream.next();
    if (done) return value;
  }
}

/**
 * Builds a value from a machine's stream, and copies what it keeps. `whole` describes the snapshot once the stream has
 * been read to its end.
 */
export type BuildFromSnapshot<T> = (stream: AsyncIterable<Uint8Array>, whole: () => SnapshotInfo) => Promise<T>;

export interface SnapshotBuildResult<T> {
  readonly info: SnapshotInfo;
  readonly built: T;
}

/** Verifies the file and runs `build` in one pass. Throws DataDamagedError, and the system's errors. */
export async function buildFromSnapshotFile<T>(
  path: string,
  build: BuildFromSnapshot<T>,
  options: SnapshotReadOptions,
): Promise<SnapshotBuildResult<T>> {
  let found: SnapshotInfo | null = null;
  async function* read(): AsyncGenerator<Uint8Array, void, void> {
    found = yield* readSnapshotFile(path, { ...options, reusesMemory: true });
  }
  const whole = () => {
    if (found === null) throw new Error('it was not read to its end');
    return found;
  };
  try {
    const built = await build(read(), whole);
    return { info: whole(), built };
  } catch (cause) {
    if (cause instanceof DataDamagedError || (cause as NodeJS.ErrnoException).syscall !== undefined) throw cause;
    // The file is intact, but this program cannot read it. Fall back to an older snapshot or a peer's.
    throw new DataDamagedError(`${path} cannot be used: ${(cause as Error).message}`, { cause });
  }
}

function checkTrailer(path: string, bytes: Buffer, read: { machineBytes: number; sha256: Buffer | undefined }): void {
  if (bytes.length !== TRAILER_BYTES) throw damaged(path, 'it does not end where its trailer does');
  if (crc32(bytes.subarray(8)) !== bytes.readUInt32LE(4)) throw damaged(path, 'its trailer is damaged');
  if (readSafeInteger(bytes, 8) !== read.machineBytes) throw damaged(path, 'its content is not what was written');
  if (read.sha256?.equals(bytes.subarray(16)) === false)
    throw new SnapshotDigestError(`the snapshot ${path} cannot be used: its content is not what was written`);
}

async function readHeader(handle: FileHandle, path: string): Promise<{ header: SnapshotHeader; bytes: number }> {
  const preamble = Buffer.alloc(PREAMBLE_BYTES);
  await readFully(handle, preamble, 0);
  if (!preamble.subarray(0, MAGIC.length).equals(MAGIC))
    throw damaged(path, 'it does not start with a snapshot header');
  const format = preamble.readUInt32LE(8);
  const length = preamble.readUInt32LE(12);
  if (format !== SNAPSHOT_FILE_FORMAT) throw damaged(path, `it has format ${format}, not ${SNAPSHOT_FILE_FORMAT}`);
  if (length > MAX_HEADER_BYTES) throw damaged(path, 'its header is damaged');
  const body = Buffer.alloc(length);
  await readFully(handle, body, PREAMBLE_BYTES);
  if (headerCrc(preamble, body) !== preamble.readUInt32LE(16)) throw damaged(path, 'its header is damaged');
  return { header: parseHeader(path, body), bytes: PREAMBLE_BYTES + length };
}

/** Lengths are checked although the CRC matched: a peer may have sent this. */
function parseHeader(path: string, body: Buffer): SnapshotHeader {
  const slot = body.length < 16 ? Number.NaN : readSafeInteger(body, 0);
  const nameEnd = body.length < 16 ? 0 : 12 + body.readUInt32LE(8);
  if (Number.isNaN(slot) || nameEnd + 4 > body.length || nameEnd + 4 + body.readUInt32LE(nameEnd) !== body.length)
    throw damaged(path, 'its header contradicts itself');
  const configuration = new Uint8Array(body.subarray(nameEnd + 4));
  return { slot, clusterId: body.toString('utf8', 12, nameEnd), configuration };
}

function headerCrc(preamble: Buffer, body: Buffer): number {
  return crc32(body, crc32(preamble.subarray(0, PREAMBLE_BYTES - 4)));
}

function damaged(path: string, what: string): DataDamagedError {
  return new DataDamagedError(`the snapshot ${path} cannot be used: ${what}`);
}
