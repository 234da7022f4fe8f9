/** Reads the buckets of a bbolt file, one page at a time. Every function throws an error that says what is damaged. */
import {
  BOLT_VERSION,
  BOLT_BUCKET_BYTES,
  hasBoltHeader,
  BOLT_ELEMENT_BYTES,
  boltMetaOffsets,
  boltMetaChecksum,
  BOLT_PAGE_HEADER_BYTES,
  boltPageOffsets,
  boltPageKinds,
} from './bolt-format.ts';

export interface ReadableFile {
  readonly bytes: number;
  readonly read: (position: number, length: number) => Buffer;
}

export interface LocatedBoltEntry {
  readonly key: Buffer;
  readonly value: Buffer;
  /** Position of the value in the file. */
  readonly valueAt: number;
}

interface Page {
  readonly bytes: Buffer;
  readonly position: number;
}

export class BoltReader {
  readonly #file: ReadableFile;
  readonly #pageBytes: number;
  readonly #buckets = new Map<string, LocatedBoltEntry>();

  constructor(file: ReadableFile) {
    this.#file = file;
    this.#pageBytes = this.#read(0, boltMetaOffsets.end).readUInt32LE(boltMetaOffsets.pageBytes);
    const [meta] = [0, this.#pageBytes]
      .map((position) => this.#read(position, boltMetaOffsets.end))
      .filter(isSoundMeta)
      .toSorted((a, b) => u64(b, boltMetaOffsets.transaction) - u64(a, boltMetaOffsets.transaction));
    if (meta === undefined) throw new Error('both meta pages are damaged, or of an unknown version of bbolt');
    for (const entry of this.#walk(this.#page(u64(meta, boltMetaOffsets.root))))
      this.#buckets.set(entry.key.toString(), entry);
  }

  has(bucket: string): boolean {
    return this.#buckets.has(bucket);
  }

  /** Entries come in ascending order of keys. A missing bucket has no entries. */
  entries(bucket: string): Iterable<LocatedBoltEntry> {
    const found = this.#buckets.get(bucket);
    if (found === undefined) return [];
    const root = u64(found.value, 0);
    if (root !== 0) return this.#walk(this.#page(root));
    return this.#walk({ bytes: found.value.subarray(BOLT_BUCKET_BYTES), position: found.valueAt + BOLT_BUCKET_BYTES });
  }

  /** Searches the whole bucket, so it is for small buckets. */
  get(bucket: string, key: string): Buffer | null {
    for (const entry of this.entries(bucket)) if (entry.key.toString() === key) return entry.value;
    return null;
  }

  *#walk(page: Page, seen = new Set<number>()): Generator<LocatedBoltEntry, void, void> {
    const { bytes, position } = page;
    const kind = bytes.readUInt16LE(boltPageOffsets.kind);
    if (seen.has(position) || (kind !== boltPageKinds.leaf && kind !== boltPageKinds.branch)) throw damaged(position);
    seen.add(position);
    const end = BOLT_PAGE_HEADER_BYTES + bytes.readUInt16LE(boltPageOffsets.count) * BOLT_ELEMENT_BYTES;
    if (end > bytes.length) throw damaged(position);
    for (let at = BOLT_PAGE_HEADER_BYTES; at < end; at += BOLT_ELEMENT_BYTES) {
      if (kind === boltPageKinds.leaf) yield entryAt(page, at);
      else yield* this.#walk(this.#page(u64(bytes, at + 8)), seen);
    }
  }

  #page(id: number): Page {
    const position = id * this.#pageBytes;
    const first = this.#read(position, this.#pageBytes);
    if (u64(first, 0) !== id) throw damaged(position);
    const overflow = first.readUInt32LE(boltPageOffsets.overflow);
    return { position, bytes: overflow === 0 ? first : this.#read(position, (1 + overflow) * this.#pageBytes) };
  }

  #read(position: number, length: number): Buffer {
    if (position + length > this.#file.bytes)
      throw new Error(`the page at byte ${position} extends past the end of the file`);
    return this.#file.read(position, length);
  }
}

function entryAt({ bytes, position }: Page, at: number): LocatedBoltEntry {
  const keyAt = at + bytes.readUInt32LE(at + 4);
  const valueAt = keyAt + bytes.readUInt32LE(at + 8);
  const end = valueAt + bytes.readUInt32LE(at + 12);
  if (end > bytes.length) throw damaged(position);
  return { key: bytes.subarray(keyAt, valueAt), value: bytes.subarray(valueAt, end), valueAt: position + valueAt };
}

function isSoundMeta(page: Buffer): boolean {
  const isKnown = hasBoltHeader(page) && page.readUInt32LE(boltMetaOffsets.version) === BOLT_VERSION;
  return isKnown && page.readBigUInt64LE(boltMetaOffsets.checksum) === boltMetaChecksum(page);
}

function u64(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at));
}

function damaged(position: number): Error {
  return new Error(`the page at byte ${position} is damaged`);
}
