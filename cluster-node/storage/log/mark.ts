/**
 * The mark records, in a separate file, how far the log was on disk. Without it a log that lost its end (a segment cut
 * short, zeroed or deleted) looks like one that never was longer, and the node would vote against its promises.
 *
 * Two slots are written alternately, one block each, so that a write torn by a crash leaves the previous mark.
 *
 *   0 "SYNODMRK" · 8 record number u64 · 16 CRC-32 of bytes 0..15, seeded with the log's salt, u32
 */
import { logCrc32 } from './checksum.ts';
import { byteViewOf, putSafeInteger, safeIntegerAt } from './record.ts';

export const SYNC_MARK_SLOTS = 2;
export const SYNC_MARK_SLOT_BYTES = 4096;
const MAGIC = Buffer.from('SYNODMRK');
const CRC_AT = 16;

export interface SyncMark {
  /** Every record up to this number was on disk once. */
  readonly upTo: number;
  /** The slot that holds this value; the other one is written next. */
  readonly slot: number;
}

/** The bytes of one slot. */
export function encodeSyncMark(upTo: number, salt: number): Uint8Array {
  const frame = byteViewOf(new Uint8Array(SYNC_MARK_SLOT_BYTES));
  frame.bytes.set(MAGIC);
  putSafeInteger(frame, 8, upTo);
  frame.view.setUint32(CRC_AT, logCrc32(frame.bytes, { start: 0, end: CRC_AT, seed: salt }), true);
  return frame.bytes;
}

/** The whole file; by default that of a log without records. */
export function newSyncMark(salt: number, upTo = 0): Uint8Array {
  return Buffer.concat(Array.from({ length: SYNC_MARK_SLOTS }, () => encodeSyncMark(upTo, salt)));
}

/** The value in each slot; null where it fails its check. */
export function decodeSyncMarkSlots(file: Uint8Array, salt: number): (number | null)[] {
  return Array.from({ length: SYNC_MARK_SLOTS }, (_, slot) => {
    const bytes = file.subarray(slot * SYNC_MARK_SLOT_BYTES, (slot + 1) * SYNC_MARK_SLOT_BYTES);
    if (bytes.length < CRC_AT + 4 || !MAGIC.equals(bytes.subarray(0, 8))) return null;
    const frame = byteViewOf(bytes);
    const crc = logCrc32(bytes, { start: 0, end: CRC_AT, seed: salt });
    return crc === frame.view.getUint32(CRC_AT, true) ? safeIntegerAt(frame, 8) : null;
  });
}

/** null if both slots fail their check: the log's length is then unknown. */
export function decodeSyncMark(file: Uint8Array, salt: number): SyncMark | null {
  const slots = decodeSyncMarkSlots(file, salt);
  const upTo = Math.max(...slots.map((number) => number ?? -1));
  return upTo < 0 ? null : { upTo, slot: slots.indexOf(upTo) };
}
