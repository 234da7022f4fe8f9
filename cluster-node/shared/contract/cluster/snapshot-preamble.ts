/**
 * The first bytes of a node's snapshot, for code that passes one on without reading it; the whole format is in
 * storage/snapshot-file.ts. Integers are little-endian: "SYNODSNP", format u32, length u32, CRC-32 u32, slot u64.
 */
import type { Slot } from './ballot.ts';

/** Methods of the client API. The first sends etcd's database, the second Synod's snapshot. */
export const ETCD_SNAPSHOT_METHOD = '/etcdserverpb.Maintenance/Snapshot';
export const SYNOD_SNAPSHOT_METHOD = '/synod.Maintenance/Snapshot';
/** Sends Synod's snapshot of what the node knows without asking a majority. */
export const LOCAL_SNAPSHOT_METHOD = '/synod.Maintenance/KnownSnapshot';

export const SNAPSHOT_MAGIC = 'SYNODSNP';
export const SNAPSHOT_FILE_FORMAT = 1;
/** The length of the fields before the slot. */
export const SNAPSHOT_PREAMBLE_BYTES = 20;
const SLOT_BYTES = 8;

/** The slot of a snapshot, from its first bytes; null if they are too few or not a snapshot's. */
export function snapshotSlotIn(bytes: Uint8Array): Slot | null {
  if (bytes.length < SNAPSHOT_PREAMBLE_BYTES + SLOT_BYTES) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const magic = String.fromCharCode(...bytes.subarray(0, SNAPSHOT_MAGIC.length));
  const slot = Number(view.getBigUint64(SNAPSHOT_PREAMBLE_BYTES, true));
  const isOne = magic === SNAPSHOT_MAGIC && view.getUint32(8, true) === SNAPSHOT_FILE_FORMAT;
  return isOne && Number.isSafeInteger(slot) ? slot : null;
}

/** The sizes of a chunk header in the state machine's stream, of a record header, and of the file's trailer. */
const CHUNK_HEADER_BYTES = 8;
const RECORD_HEADER_BYTES = 5;
const TRAILER_BYTES = 48;
/** Offsets in the first record. */
const REVISION_AT = 12;
const STORED_BYTES_AT = 32;

/** The approximate length of a snapshot, from its first bytes; null if they do not say. */
export function snapshotSizeIn(bytes: Uint8Array): number | null {
  return headerNumberIn(bytes, STORED_BYTES_AT);
}

/** The revision of a snapshot, from its first bytes; null if they do not say. */
export function snapshotRevisionIn(bytes: Uint8Array): number | null {
  return headerNumberIn(bytes, REVISION_AT);
}

/** The exact length of a snapshot that other bytes follow. Throws RangeError if it is cut off. */
export function snapshotLength(read: (position: number, length: number) => Uint8Array): number {
  const u32 = (position: number) => new DataView(Uint8Array.from(read(position, 4)).buffer).getUint32(0, true);
  let at = SNAPSHOT_PREAMBLE_BYTES + u32(12);
  for (let length = u32(at); length > 0; length = u32(at)) at += CHUNK_HEADER_BYTES + length;
  return at + TRAILER_BYTES;
}

function headerNumberIn(bytes: Uint8Array, offset: number): number | null {
  if (snapshotSlotIn(bytes) === null) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const machineAt = SNAPSHOT_PREAMBLE_BYTES + view.getUint32(12, true) + CHUNK_HEADER_BYTES;
  const at = machineAt + RECORD_HEADER_BYTES + offset;
  return at + 8 > bytes.length ? null : Number(view.getBigUint64(at, true));
}
