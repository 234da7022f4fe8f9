/**
 * A bbolt file, in which etcd keeps its data: named buckets, each a B+ tree of pages. Integers are little-endian.
 *
 *   page     id u64, kind u16, elements u16, number of further pages that it covers u32; then one of:
 *   meta     magic u32, version u32, page size u32, flags u32, the root bucket, page of the free list u64,
 *            pages in use u64, transaction u64, FNV-1a u64 of these fields. Pages 0 and 1; the later transaction counts
 *   branch   elements: offset u32 from the element to its key, key length u32, child page u64; then the keys
 *   leaf     elements: flags u32, offset u32, key length u32, value length u32; then keys and values
 *
 *   bucket   root page u64, sequence u64. With root page 0, its only leaf follows. The root bucket's values are the other buckets
 */
export const BOLT_MAGIC = 0xed0cdaed;
export const BOLT_VERSION = 2;
export const BOLT_PAGE_HEADER_BYTES = 16;
export const BOLT_ELEMENT_BYTES = 16;
export const BOLT_BUCKET_BYTES = 16;
/** Flag of a leaf element whose value is a bucket. */
export const BOLT_BUCKET_FLAG = 1;

export const boltPageKinds = { branch: 1, leaf: 2, meta: 4, freeList: 16 } as const;
/** Offsets in any page. */
export const boltPageOffsets = { kind: 8, count: 10, overflow: 12 } as const;
/** Offsets in a meta page. */
export const boltMetaOffsets = {
  magic: 16,
  version: 20,
  pageBytes: 24,
  root: 32,
  freeList: 48,
  pages: 56,
  transaction: 64,
  checksum: 72,
  end: 80,
} as const;

export interface BoltEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export function boltMetaChecksum(page: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of page.subarray(boltMetaOffsets.magic, boltMetaOffsets.checksum))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}

export function hasBoltHeader(bytes: Buffer): boolean {
  return bytes.length >= boltMetaOffsets.end && bytes.readUInt32LE(boltMetaOffsets.magic) === BOLT_MAGIC;
}
