/**
 * The versions of the store's keys, each linked to the one before it. A version is not an object but a record in a slab
 * (slabs.ts), identified by a number that encodes its position, so the garbage collector never visits versions. Numbers
 * are little-endian, and a record begins at a multiple of eight.
 *
 * A record is a head, the key, and the value. A deletion has no value, and 0 as its create revision and version. The
 * short head serves versions without a lease whose numbers fit into it.
 *
 *                                                 bytes of the short head    of the long head
 *   the version before this one                   0-7                        0-7
 *   length of the key                             8-9                        8-11, with the bit LONG
 *   length of the value                           10-11                      12-15
 *   revision of the transaction that made it      12-15                      24-31
 *   revision that last created the key            16-19                      32-39
 *   changes since the key was created             20-23                      40-47
 *   lease                                                                    16-23
 */
import type { KeyValue } from '../shared/contract/etcd/kv.ts';
import type { KeyText } from './ordered-map.ts';
import { slabAlignedSize, slabOffsetOf, SlabAllocator } from './slabs.ts';

/**
 * A version's position. Valid until `VersionStore.drop` or, for a reader that was open then, until that reader is closed.
 */
export type VersionRef = number;
/** The predecessor of a key's first version, and of the oldest one that a compaction kept. */
export const NO_VERSION: VersionRef = 0;

/**
 * For a reference that was read from memory as a float. V8 would keep it on the heap, and recompile every function that
 * receives it with floating-point arithmetic.
 */
export function asVersionRef(stored: number): VersionRef {
  return stored < 2 ** 31 ? stored | 0 : stored;
}

const PREVIOUS = 0;
const KEY_BYTES = 8;
const SHORT_VALUE_BYTES = 10;
const LONG_VALUE_BYTES = 12;
const LEASE = 16;
/** Offsets of the three counters in the short head. In the long head the offsets are doubled. */
const REVISION = 12;
const CREATE_REVISION = 16;
const VERSION = 20;
const SHORT_HEAD_BYTES = 24;
const LONG_HEAD_BYTES = 48;
/** The highest bit of bytes 8-11. Lengths in a short head are too small to set it. */
const LONG = 2 ** 31;
const MAX_SHORT_LENGTH = 2 ** 15 - 1;
/** The other two counters are never above the revision. */
const MAX_SHORT_REVISION = 2 ** 32 - 1;

/** A version to be stored. */
export interface NewKeyVersion {
  readonly revision: number;
  readonly createRevision: number;
  readonly version: number;
  readonly lease: bigint;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** A version's head, and the position of its key, which the value follows. */
export interface KeyVersionHeader extends Omit<NewKeyVersion, 'key' | 'value'> {
  readonly memory: ArrayBufferLike;
  readonly keyOffset: number;
  readonly keyBytes: number;
  readonly valueBytes: number;
}

const nothing = new Uint8Array(0);

export class VersionStore {
  readonly slabs = new SlabAllocator();

  /** Copies the bytes. The new version has no predecessor yet. */
  add({ revision, createRevision, version, lease, key, value }: NewKeyVersion): VersionRef {
    const length = key.length + value.length;
    const isShort = lease === 0n && revision <= MAX_SHORT_REVISION && length <= MAX_SHORT_LENGTH;
    const headBytes = isShort ? SHORT_HEAD_BYTES : LONG_HEAD_BYTES;
    const ref = this.slabs.allocate(slabAlignedSize(headBytes + length));
    const { bytes, numbers } = this.slabs.of(ref);
    const at = slabOffsetOf(ref);
    numbers.setFloat64(at + PREVIOUS, NO_VERSION, true);
    if (isShort) {
      numbers.setUint16(at + KEY_BYTES, key.length, true);
      numbers.setUint16(at + SHORT_VALUE_BYTES, value.length, true);
      numbers.setUint32(at + REVISION, revision, true);
      numbers.setUint32(at + CREATE_REVISION, createRevision, true);
      numbers.setUint32(at + VERSION, version, true);
    } else {
      numbers.setUint32(at + KEY_BYTES, LONG + key.length, true);
      numbers.setUint32(at + LONG_VALUE_BYTES, value.length, true);
      numbers.setBigInt64(at + LEASE, lease, true);
      numbers.setFloat64(at + 2 * REVISION, revision, true);
      numbers.setFloat64(at + 2 * CREATE_REVISION, createRevision, true);
      numbers.setFloat64(at + 2 * VERSION, version, true);
    }
    bytes.set(key, at + headBytes);
    bytes.set(value, at + headBytes + key.length);
    return ref;
  }

  /** A deletion needs its key only when the pair before it is compacted: see `changedKey`. */
  addDeletion(revision: number, key: Uint8Array = nothing): VersionRef {
    return this.add({ revision, createRevision: 0, version: 0, lease: 0n, key, value: nothing });
  }

  /** Frees the version; `ref` becomes invalid. */
  drop(ref: VersionRef): void {
    this.slabs.release(ref, this.#recordBytes(ref));
  }

  /** Copies the version to a new position. */
  copy(ref: VersionRef): VersionRef {
    const length = this.#recordBytes(ref);
    const copy = this.slabs.allocate(length);
    const at = slabOffsetOf(ref);
    this.slabs.of(ref).bytes.copy(this.slabs.of(copy).bytes, slabOffsetOf(copy), at, at + length);
    return copy;
  }

  /** Finds the record once. Until V8 has optimized the caller, this is much cheaper than reading each field by itself. */
  head(ref: VersionRef): KeyVersionHeader {
    const { memory, numbers } = this.slabs.of(ref);
    const at = slabOffsetOf(ref);
    const isShort = !isLong(numbers, at);
    return {
      memory,
      keyOffset: at + (isShort ? SHORT_HEAD_BYTES : LONG_HEAD_BYTES),
      keyBytes: isShort ? numbers.getUint16(at + KEY_BYTES, true) : this.keyBytes(ref),
      valueBytes: isShort ? numbers.getUint16(at + SHORT_VALUE_BYTES, true) : this.valueBytes(ref),
      revision: isShort ? numbers.getUint32(at + REVISION, true) : this.revision(ref),
      createRevision: isShort ? numbers.getUint32(at + CREATE_REVISION, true) : this.createRevision(ref),
      version: isShort ? numbers.getUint32(at + VERSION, true) : this.version(ref),
      lease: isShort ? 0n : this.lease(ref),
    };
  }

  revision(ref: VersionRef): number {
    return this.#counter(ref, REVISION);
  }

  createRevision(ref: VersionRef): number {
    return this.#counter(ref, CREATE_REVISION);
  }

  /** The number of changes since the key was last created, including this one; 0 for a deletion. */
  version(ref: VersionRef): number {
    return this.#counter(ref, VERSION);
  }

  isDeletion(ref: VersionRef): boolean {
    return this.version(ref) === 0;
  }

  lease(ref: VersionRef): bigint {
    const { numbers } = this.slabs.of(ref);
    const at = slabOffsetOf(ref);
    return isLong(numbers, at) ? numbers.getBigInt64(at + LEASE, true) : 0n;
  }

  hasLease(ref: VersionRef): boolean {
    const { numbers } = this.slabs.of(ref);
    const at = slabOffsetOf(ref);
    return isLong(numbers, at) && (numbers.getUint32(at + LEASE) !== 0 || numbers.getUint32(at + LEASE + 4) !== 0);
  }

  keyBytes(ref: VersionRef): number {
    const { numbers } = this.slabs.of(ref);
    const at = slabOffsetOf(ref);
    return isLong(numbers, at)
      ? numbers.getUint32(at + KEY_BYTES, true) & ~LONG
      : numbers.getUint16(at + KEY_BYTES, true);
  }

  valueBytes(ref: VersionRef): number {
    const { numbers } = this.slabs.of(ref);
    const at = slabOffsetOf(ref);
    return isLong(numbers, at)
      ? numbers.getUint32(at + LONG_VALUE_BYTES, true)
      : numbers.getUint16(at + SHORT_VALUE_BYTES, true);
  }

  previous(ref: VersionRef): VersionRef {
    return asVersionRef(this.slabs.of(ref).numbers.getFloat64(slabOffsetOf(ref) + PREVIOUS, true));
  }

  setPrevious(ref: VersionRef, previous: VersionRef): void {
    this.slabs.of(ref).numbers.setFloat64(slabOffsetOf(ref) + PREVIOUS, previous, true);
  }

  /** Sets the create revision and version of `ref` as the successor of `previous`. Neither may be a deletion. */
  setAsSuccessorOf(ref: VersionRef, previous: VersionRef): void {
    this.#setCounter(ref, CREATE_REVISION, this.createRevision(previous));
    this.#setCounter(ref, VERSION, this.version(previous) + 1);
  }

  /**
   * Not valid for a deletion. The bytes belong to the store: do not change them. The same holds for the next three
   * methods.
   */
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

  keyText(ref: VersionRef): KeyText {
    const start = this.keyOffset(ref);
    return this.slabs.of(ref).bytes.toString('latin1', start, start + this.keyBytes(ref));
  }

  /** The key that the version has put or deleted. */
  changedKey(ref: VersionRef): KeyText {
    const deleted = this.isDeletion(ref) ? this.previous(ref) : NO_VERSION;
    return this.keyText(deleted === NO_VERSION ? ref : deleted);
  }

  /** Like `changedKey(ref).startsWith(prefix)`, for millions of versions: it makes no string. */
  changedKeyStartsWith(ref: VersionRef, prefix: KeyText): boolean {
    const { bytes, numbers } = this.slabs.of(ref);
    const at = slabOffsetOf(ref);
    const isShort = !isLong(numbers, at);
    const length = isShort ? numbers.getUint16(at + KEY_BYTES, true) : this.keyBytes(ref);
    // Only a deletion has no key of its own.
    if (length === 0) return this.changedKeyStartsWith(this.previous(ref), prefix);
    if (length < prefix.length) return false;
    const start = at + (isShort ? SHORT_HEAD_BYTES : LONG_HEAD_BYTES);
    for (let place = 0; place < prefix.length; place++)
      if (bytes[start + place] !== prefix.charCodeAt(place)) return false;
    return true;
  }

  value(ref: VersionRef): Uint8Array {
    return this.#part(ref, this.keyBytes(ref), this.valueBytes(ref));
  }

  /** The key followed by the value. */
  keyAndValue(ref: VersionRef): Uint8Array {
    return this.#part(ref, 0, this.keyBytes(ref) + this.valueBytes(ref));
  }

  /** Where the key begins in the version's slab. The value follows it. */
  keyOffset(ref: VersionRef): number {
    return slabOffsetOf(ref) + this.#headBytes(ref);
  }

  /** The newest version that is not after `revision`. */
  at(newest: VersionRef, revision: number): VersionRef {
    let ref = newest;
    while (ref !== NO_VERSION && this.revision(ref) > revision) ref = this.previous(ref);
    return ref;
  }

  /**
   * Whether a compaction at `compactedUpTo` keeps a version, given that it keeps all newer ones. `isLastKept` tells
   * whether it is the oldest one kept. A deletion at the compacted revision itself is kept, because a watch may still
   * start there.
   */
  isKept(ref: VersionRef, compactedUpTo: number): boolean {
    return this.revision(ref) >= compactedUpTo || !this.isDeletion(ref);
  }
  isLastKept(ref: VersionRef, compactedUpTo: number): boolean {
    return this.revision(ref) <= compactedUpTo;
  }

  #counter(ref: VersionRef, field: number): number {
    const { numbers } = this.slabs.of(ref);
    const at = slabOffsetOf(ref);
    return isLong(numbers, at) ? numbers.getFloat64(at + 2 * field, true) : numbers.getUint32(at + field, true);
  }

  #setCounter(ref: VersionRef, field: number, value: number): void {
    const { numbers } = this.slabs.of(ref);
    const at = slabOffsetOf(ref);
    if (isLong(numbers, at)) numbers.setFloat64(at + 2 * field, value, true);
    else numbers.setUint32(at + field, value, true);
  }

  #headBytes(ref: VersionRef): number {
    return isLong(this.slabs.of(ref).numbers, slabOffsetOf(ref)) ? LONG_HEAD_BYTES : SHORT_HEAD_BYTES;
  }

  #recordBytes(ref: VersionRef): number {
    return slabAlignedSize(this.#headBytes(ref) + this.keyBytes(ref) + this.valueBytes(ref));
  }

  #part(ref: VersionRef, from: number, length: number): Uint8Array {
    return new Uint8Array(this.slabs.of(ref).memory, this.keyOffset(ref) + from, length);
  }
}

function isLong(numbers: DataView, at: number): boolean {
  return numbers.getInt32(at + KEY_BYTES, true) < 0;
}
