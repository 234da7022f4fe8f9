/** How much memory a store takes. */
import type { LeaseTable } from './leases.ts';
import type { OrderedMap } from './ordered-map.ts';
import type { RevisionIndex } from './revision-index.ts';
import type { RevisionStamps } from './stamps.ts';
import type { VersionStore } from './versions.ts';

/** Memory usage, in bytes and counts. */
export interface StoreMemoryUsage {
  /** Includes deleted keys until their last version is swept away. */
  readonly keys: number;
  readonly versions: number;
  /** Total size of the slabs that hold the versions. */
  readonly versionBytes: number;
  /** The part of the slabs that holds no version. */
  readonly unusedBytes: number;
  /** Approximate size of the index of keys and of the leases, which are in the JavaScript heap. */
  readonly heapBytes: number;
  readonly leases: number;
  /** The leases' part of `heapBytes`. */
  readonly leaseBytes: number;
  /** Slabs, heap, the index by revision and the stamps together: what the quota counts. */
  readonly totalBytes: number;
}

/** Heap that a key needs besides its own bytes (measured). */
const KEY_OVERHEAD_BYTES = 45;

interface StoreDeps {
  readonly versions: VersionStore;
  readonly leases: LeaseTable;
  readonly byRevision: RevisionIndex;
  readonly stamps: RevisionStamps;
}

export function memoryUsageOf({ size: keys, keyBytes }: OrderedMap<number>, store: StoreDeps): StoreMemoryUsage {
  const { count: versions, slabBytes: versionBytes, unusedBytes } = store.versions.slabs;
  const heapBytes = keys * KEY_OVERHEAD_BYTES + keyBytes + store.leases.heldBytes;
  const indexBytes = store.byRevision.size * Float64Array.BYTES_PER_ELEMENT;
  const totalBytes = versionBytes + heapBytes + indexBytes + store.stamps.bytes;
  const { size: leases, heldBytes: leaseBytes } = store.leases;
  return { keys, versions, leases, leaseBytes, versionBytes, unusedBytes, heapBytes, totalBytes };
}
