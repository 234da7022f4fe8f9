/**
 * What the store holds of its keys: their versions, each linked to the one before it. A version is no object but a record in a
 * slab of 256 KiB, and is named by the number that says where it stands: whatever a million versions come to, the garbage collector has
 * nothing to do with them. Numbers are little-endian, a record begins at a multiple of eight.
 *
 *   bytes 0-7     revision of the transaction that made it
 *   bytes 8-15    revision that created the key's present life; 0 for a deletion
 *   bytes 16-23   changes in the key's present life; 0 for a deletion
 *   bytes 24-31   the version before this one
 *   bytes 32-39   lease
 *   bytes 40-47   lengths of key and value
 *   bytes 48-     key, then value; a deletion has neither: whoever comes to it knows the key
 */
import type { KeyValue } from '../contract/etcd/kv.ts';

/** Where a version stands. Good until `Versions.drop`, and for a reader that was there then until it is closed. */
export type VersionRef = number;
/** What stands before the first version of a key, and before the last that a compaction kept. */
export const NO_VERSION: VersionRef = 0;

const CREATE_REVISION = 8;
const VERSION = 16;
const PREVIOUS = 24;
const LEASE = 32;
const KEY_BYTES = 40;
const VALUE_BYTES = 44;
const HEAD_BYTES = 48;

const ALIGNMENT = 8;
const SLAB_BYTES = 256 * 1024;
const PLACES_PER_SLAB = SLAB_BYTES / ALIGNMENT;
/** What is larger gets a slab of its own, so that the rest of a slab is never much. */
const MAX_SHARED_BYTES = SLAB_BYTES / 8;

interface Slab {
  readonly bytes: Buffer;
  readonly numbers: DataView;
  /** Bytes of it that versions still use. */
  usedBytes: number;
}

/** A version that is to be held. */
export interface NewVersion {
  readonly revision: number;
  readonly createRevision: number;
  readonly version: number;
  readonly lease: bigint;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** A slab without versions, and the newest of the readers that may still stand in it. */
interface EmptySlab {
  readonly number: number;
  readonly reader: number;
}

const nothing = new Uint8Array(0);

export class Versions {
  /** Held now, deletions too. */
  count = 0;
  /** Total size of all slabs. */
  slabBytes = 0;
  #usedBytes = 0;
  /** Slabs by number. Numbers begin at 1 so that no version reference is 0. */
  readonly #slabs: (Slab | null)[] = [null];
  readonly #freeNumbers: number[] = [];
  /** In the order in which they became empty. */
  #emptySlabs: EmptySlab[] = [];
  /** Numbers of the open readers, ascending. */
  readonly #readers = new Set<number>();
  #lastReader = 0;
  /** The slab that is being filled, and up to where it is. */
  #filling = 0;
  #end = SLAB_BYTES;

  /** Copies the bytes. Nothing stands before it yet. */
  add({ revision, createRevision, version, lease, key, value }: NewVersion): VersionRef {
    const ref = this.#room(recordBytes(key.length, value.length));
    const { bytes, numbers } = this.#slabOf(ref);
    const at = offsetOf(ref);
    numbers.setFloat64(at, revision, true);
    numbers.setFloat64(at + CREATE_REVISION, createRevision, true);
    numbers.setFloat64(at + VERSION, version, true);
    numbers.setFloat64(at + PREVIOUS, NO_VERSION, true);
    numbers.setBigInt64(at + LEASE, lease, true);
    numbers.setUint32(at + KEY_BYTES, key.length, true);
    numbers.setUint32(at + VALUE_BYTES, value.length, true);
    bytes.set(key, at + HEAD_BYTES);
    bytes.set(value, at + HEAD_BYTES + key.length);
    return ref;
  }

  addDeletion(revision: number): VersionRef {
    return this.add({ revision, createRevision: 0, version: 0, lease: 0n, key: nothing, value: nothing });
  }

  /** The version is needed no more, and `ref` is no name any longer. */
  drop(ref: VersionRef): void {
    const slab = this.#slabOf(ref);
    const bytes = recordBytes(this.keyBytes(ref), this.valueBytes(ref));
    slab.usedBytes -= bytes;
    this.#usedBytes -= bytes;
    this.count -= 1;
    if (slab.usedBytes === 0 && numberOf(ref) !== this.#filling) this.#leave(numberOf(ref));
  }

  get unusedBytes(): number {
    return this.slabBytes - this.#usedBytes;
  }

  /** More than half of what the slabs take is unused: moving the scattered versions gives memory back. */
  get isScattered(): boolean {
    return this.slabBytes > 2 * this.#usedBytes + 2 * SLAB_BYTES;
  }

  /** From now on what is dropped can still be read, until `closeReader` is given the same number. */
  openReader(): number {
    this.#lastReader += 1;
    this.#readers.add(this.#lastReader);
    return this.#lastReader;
  }

  closeReader(reader: number): void {
    this.#readers.delete(reader);
    this.#freeSlabs();
  }

  /** Most of its slab is unused: where it is moved, the slab can go. */
  shouldMove(ref: VersionRef): boolean {
    const slab = this.#slabOf(ref);
    return numberOf(ref) !== this.#filling && slab.usedBytes * 2 < slab.bytes.length;
  }

  /** The same version once more, somewhere else. */
  copy(ref: VersionRef): VersionRef {
    const length = recordBytes(this.keyBytes(ref), this.valueBytes(ref));
    const copy = this.#room(length);
    const at = offsetOf(ref);
    this.#slabOf(ref).bytes.copy(this.#slabOf(copy).bytes, offsetOf(copy), at, at + length);
    return copy;
  }

  revision(ref: VersionRef): number {
    return this.#slabOf(ref).numbers.getFloat64(offsetOf(ref), true);
  }

  createRevision(ref: VersionRef): number {
    return this.#slabOf(ref).numbers.getFloat64(offsetOf(ref) + CREATE_REVISION, true);
  }

  /** Changes in the key's present life, this one too; 0 for a deletion. */
  version(ref: VersionRef): number {
    return this.#slabOf(ref).numbers.getFloat64(offsetOf(ref) + VERSION, true);
  }

  isDeletion(ref: VersionRef): boolean {
    return this.version(ref) === 0;
  }

  lease(ref: VersionRef): bigint {
    return this.#slabOf(ref).numbers.getBigInt64(offsetOf(ref) + LEASE, true);
  }

  hasLease(ref: VersionRef): boolean {
    const { numbers } = this.#slabOf(ref);
    const at = offsetOf(ref) + LEASE;
    return numbers.getUint32(at, true) !== 0 || numbers.getUint32(at + 4, true) !== 0;
  }

  keyBytes(ref: VersionRef): number {
    return this.#slabOf(ref).numbers.getUint32(offsetOf(ref) + KEY_BYTES, true);
  }

  valueBytes(ref: VersionRef): number {
    return this.#slabOf(ref).numbers.getUint32(offsetOf(ref) + VALUE_BYTES, true);
  }

  previous(ref: VersionRef): VersionRef {
    return this.#slabOf(ref).numbers.getFloat64(offsetOf(ref) + PREVIOUS, true);
  }

  setPrevious(ref: VersionRef, previous: VersionRef): void {
    this.#slabOf(ref).numbers.setFloat64(offsetOf(ref) + PREVIOUS, previous, true);
  }

  /** Makes a pair one more change in the life that `previous`, a pair too, belongs to. */
  continueLife(ref: VersionRef, previous: VersionRef): void {
    const { numbers } = this.#slabOf(ref);
    const at = offsetOf(ref);
    numbers.setFloat64(at + CREATE_REVISION, this.createRevision(previous), true);
    numbers.setFloat64(at + VERSION, this.version(previous) + 1, true);
  }

  /** Not of a deletion. The bytes are the store's own: do not change them. Likewise the next three. */
  pair(ref: VersionRef): KeyValue {
    return {
      key: this.key(ref),
      createRevision: BigInt(this.createRevision(ref)),
      modRevision: BigInt(this.revision(ref)),
      version: BigInt(this.version(ref)),
      value: this.value(ref),
      lease: this.lease(ref),
    };
  }

  key(ref: VersionRef): Uint8Array {
    return this.#part(ref, 0, this.keyBytes(ref));
  }

  value(ref: VersionRef): Uint8Array {
    return this.#part(ref, this.keyBytes(ref), this.valueBytes(ref));
  }

  /** The key, and behind it the value. */
  keyAndValue(ref: VersionRef): Uint8Array {
    return this.#part(ref, 0, this.keyBytes(ref) + this.valueBytes(ref));
  }

  /** The newest version that is not after `revision`. */
  at(newest: VersionRef, revision: number): VersionRef {
    let ref = newest;
    while (ref !== NO_VERSION && this.revision(ref) > revision) ref = this.previous(ref);
    return ref;
  }

  /**
   * Whether a compaction at `compactedUpTo` keeps a version, given that it keeps all newer ones; and whether it is the last that
   * it keeps. A deletion at the compacted revision itself stays: a watch may still start there.
   */
  isKept(ref: VersionRef, compactedUpTo: number): boolean {
    return this.revision(ref) >= compactedUpTo || !this.isDeletion(ref);
  }
  isLastKept(ref: VersionRef, compactedUpTo: number): boolean {
    return this.revision(ref) <= compactedUpTo;
  }

  #slabOf(ref: VersionRef): Slab {
    return this.#slabs[numberOf(ref)] as Slab;
  }

  #part(ref: VersionRef, from: number, length: number): Uint8Array {
    const { bytes } = this.#slabOf(ref);
    return new Uint8Array(bytes.buffer, bytes.byteOffset + offsetOf(ref) + HEAD_BYTES + from, length);
  }

  #room(bytes: number): VersionRef {
    this.count += 1;
    this.#usedBytes += bytes;
    if (bytes > MAX_SHARED_BYTES) return this.#newSlab(bytes, bytes) * PLACES_PER_SLAB;
    if (this.#end + bytes > SLAB_BYTES) {
      const full = this.#filling;
      this.#filling = this.#newSlab(SLAB_BYTES, 0);
      this.#end = 0;
      if (this.#slabs[full]?.usedBytes === 0) this.#leave(full);
    }
    const ref = this.#filling * PLACES_PER_SLAB + this.#end / ALIGNMENT;
    this.#end += bytes;
    this.#slabOf(ref).usedBytes += bytes;
    return ref;
  }

  #newSlab(length: number, usedBytes: number): number {
    const bytes = Buffer.allocUnsafeSlow(length);
    this.slabBytes += length;
    const number = this.#freeNumbers.pop() ?? this.#slabs.length;
    this.#slabs[number] = { bytes, numbers: new DataView(bytes.buffer, bytes.byteOffset, length), usedBytes };
    return number;
  }

  /** No version stands in the slab, and none will. */
  #leave(number: number): void {
    this.#emptySlabs.push({ number, reader: this.#lastReader });
    this.#freeSlabs();
  }

  /** Whoever answers with bytes of a slab still has them. */
  #freeSlabs(): void {
    const [oldestReader = Number.POSITIVE_INFINITY] = this.#readers;
    const kept = this.#emptySlabs.findIndex(({ reader }) => reader >= oldestReader);
    for (const { number } of this.#emptySlabs.splice(0, kept === -1 ? this.#emptySlabs.length : kept)) {
      this.slabBytes -= this.#slabs[number]?.bytes.length ?? 0;
      this.#slabs[number] = null;
      this.#freeNumbers.push(number);
    }
  }
}

function recordBytes(keyBytes: number, valueBytes: number): number {
  return Math.ceil((HEAD_BYTES + keyBytes + valueBytes) / ALIGNMENT) * ALIGNMENT;
}

function numberOf(ref: VersionRef): number {
  return Math.floor(ref / PLACES_PER_SLAB);
}

function offsetOf(ref: VersionRef): number {
  return (ref - numberOf(ref) * PLACES_PER_SLAB) * ALIGNMENT;
}
