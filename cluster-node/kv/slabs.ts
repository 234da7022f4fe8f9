/**
 * Memory for the records of versions.ts. Records are appended to slabs, and a slab is freed with its last record. A
 * reference is a number that encodes the slab and the offset in it.
 *
 * A small store has small slabs. A larger one has large slabs, because the C library returns only large blocks to the
 * system. Only the filled part of a large slab takes memory, and only that is counted.
 */
import { MMAP_THRESHOLD_BYTES } from '../storage/sizes.ts';

const ALIGNMENT = 8;
const SLAB_BYTES = 256 * 1024;
const PLACES_PER_SLAB = MMAP_THRESHOLD_BYTES / ALIGNMENT;
/** New slabs are small until the store reaches these limits. Having few slabs keeps references small integers. */
const SMALL_STORE = { slabs: 64, bytes: 16 * 1024 * 1024 };
/** In a small store, larger records get a slab of their own, so that little of a slab is wasted. */
const MAX_SHARED_BYTES = SLAB_BYTES / 8;
/**
 * Slabs are defragmented when their gaps exceed this share of all slab bytes. One pass copies at most this share, or
 * one slab.
 */
const GAP_RATIO = 1 / 8;

/** While a state is being built, the runtime offers large slabs whose memory pages are already resident. */
export const preallocatedSlabs: { take: (() => Buffer | undefined) | null } = { take: null };

interface Slab {
  /** The buffer behind `bytes` and `numbers`, cached because reading their `buffer` is a slow runtime call. */
  readonly memory: ArrayBufferLike;
  readonly bytes: Buffer;
  readonly numbers: DataView;
  readonly isLarge: boolean;
  /** This slab's share of `slabBytes`. */
  countedBytes: number;
  /** The bytes of this slab that versions still use. */
  usedBytes: number;
  /** This slab's versions are being moved to other slabs. */
  isLeaving: boolean;
}

/** A slab without versions, and the newest reader that may still use it. */
interface EmptySlab {
  readonly number: number;
  readonly reader: number;
}

export class SlabAllocator {
  /** Number of records. */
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
  /** The slab that is being filled, how far it is filled, and its size. */
  #filling = 0;
  #end = 0;
  #room = 0;

  of(ref: number): Slab {
    return this.#slabs[numberOf(ref)] as Slab;
  }

  /** `bytes` must be `slabAlignedSize`. */
  allocate(bytes: number): number {
    this.count += 1;
    this.#usedBytes += bytes;
    const ref = this.#place(bytes);
    const slab = this.of(ref);
    slab.usedBytes += bytes;
    if (slab.isLarge) this.#count(slab, bytes);
    return ref;
  }

  release(ref: number, bytes: number): void {
    const slab = this.of(ref);
    slab.usedBytes -= bytes;
    this.#usedBytes -= bytes;
    this.count -= 1;
    // A moved record is already counted in its new slab. Counting it twice could push a store with few slabs above its
    // quota.
    if (slab.isLarge && slab.isLeaving) this.#count(slab, -bytes);
    if (slab.usedBytes > 0) return;
    if (numberOf(ref) !== this.#filling) this.#retireSlab(numberOf(ref));
    else if (slab.isLarge) this.#fill(0);
  }

  get unusedBytes(): number {
    return this.slabBytes - this.#usedBytes;
  }

  /** Whether empty slabs are waiting for a reader to close. */
  get isHeldBack(): boolean {
    return this.#emptySlabs.length > 0;
  }

  /**
   * Marks the emptiest slabs for `shouldMove`; false if the gaps are too small to be worth it. A slab is freed only
   * when it is empty, so moving all versions at once would need extra memory just when memory is scarce.
   */
  chooseSlabsToEmpty(): boolean {
    const filling = this.#slabs[this.#filling];
    const sparse = this.#slabs
      .filter((slab) => slab !== null)
      .filter((slab) => (slab !== filling || slab.isLarge) && slab.usedBytes > 0)
      .filter((slab) => slab.countedBytes - slab.usedBytes > Math.max(MAX_SHARED_BYTES, slab.countedBytes * GAP_RATIO))
      .sort((left, right) => left.usedBytes / left.countedBytes - right.usedBytes / right.countedBytes);
    const gapBytes = sparse.reduce((sum, slab) => sum + slab.countedBytes - slab.usedBytes, 0);
    if (gapBytes <= this.slabBytes * GAP_RATIO) return false;
    let allowedBytes = Math.max(this.slabBytes * GAP_RATIO, SLAB_BYTES, sparse[0]?.usedBytes ?? 0);
    for (const slab of sparse) {
      allowedBytes -= slab.usedBytes;
      slab.isLeaving = allowedBytes >= 0;
    }
    if (filling?.isLeaving) this.#fill(0);
    return true;
  }

  /** Keeps versions that are dropped from now on readable, until `closeReader` is called with the returned number. */
  openReader(): number {
    this.#lastReader += 1;
    this.#readers.add(this.#lastReader);
    return this.#lastReader;
  }

  closeReader(reader: number): void {
    this.#readers.delete(reader);
    this.#freeSlabs();
  }

  shouldMove(ref: number): boolean {
    return this.of(ref).isLeaving;
  }

  #place(bytes: number): number {
    if (bytes > MAX_SHARED_BYTES && this.#room < MMAP_THRESHOLD_BYTES && this.#isSmall)
      return this.#newSlab(bytes) * PLACES_PER_SLAB;
    if (this.#end + bytes > this.#room) {
      const isSmall = this.#isSmall && bytes <= MAX_SHARED_BYTES;
      this.#fill(this.#newSlab(isSmall ? SLAB_BYTES : Math.max(MMAP_THRESHOLD_BYTES, bytes)));
    }
    this.#end += bytes;
    return this.#filling * PLACES_PER_SLAB + (this.#end - bytes) / ALIGNMENT;
  }

  get #isSmall(): boolean {
    return this.slabBytes < SMALL_STORE.bytes && this.#slabs.length - this.#freeNumbers.length <= SMALL_STORE.slabs;
  }

  /** Directs further records to this slab; 0: to a new slab. */
  #fill(number: number): void {
    const full = this.#filling;
    this.#filling = number;
    this.#end = 0;
    this.#room = this.#slabs[number]?.bytes.length ?? 0;
    if (this.#slabs[full]?.usedBytes === 0) this.#retireSlab(full);
  }

  #newSlab(length: number): number {
    const isLarge = length === MMAP_THRESHOLD_BYTES;
    const bytes = (isLarge ? preallocatedSlabs.take?.() : undefined) ?? Buffer.allocUnsafeSlow(length);
    const numbers = new DataView(bytes.buffer, bytes.byteOffset, length);
    const slab = { memory: bytes.buffer, bytes, numbers, isLarge, countedBytes: 0, usedBytes: 0, isLeaving: false };
    if (!isLarge) this.#count(slab, length);
    const number = this.#freeNumbers.pop() ?? this.#slabs.length;
    this.#slabs[number] = slab;
    return number;
  }

  #count(slab: Slab, bytes: number): void {
    slab.countedBytes += bytes;
    this.slabBytes += bytes;
  }

  /** Call this when the slab holds no version and never will again. */
  #retireSlab(number: number): void {
    this.#emptySlabs.push({ number, reader: this.#lastReader });
    this.#freeSlabs();
  }

  /** Freeing is safe: if a response still refers to a slab's bytes, the garbage collector keeps them alive. */
  #freeSlabs(): void {
    const [oldestReader = Number.POSITIVE_INFINITY] = this.#readers;
    const kept = this.#emptySlabs.findIndex(({ reader }) => reader >= oldestReader);
    for (const { number } of this.#emptySlabs.splice(0, kept === -1 ? this.#emptySlabs.length : kept)) {
      this.slabBytes -= this.#slabs[number]?.countedBytes ?? 0;
      this.#slabs[number] = null;
      this.#freeNumbers.push(number);
    }
  }
}

export function slabAlignedSize(bytes: number): number {
  return Math.ceil(bytes / ALIGNMENT) * ALIGNMENT;
}

function numberOf(ref: number): number {
  return Math.floor(ref / PLACES_PER_SLAB);
}

export function slabOffsetOf(ref: number): number {
  return (ref - numberOf(ref) * PLACES_PER_SLAB) * ALIGNMENT;
}
