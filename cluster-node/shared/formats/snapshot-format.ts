/**
 * A machine as a stream of bytes, the same on every node at the same slot: a hash of the stream is a hash of all that the
 * nodes agree on. Records follow each other, integers little-endian (u64 up to 2^53 - 1):
 *
 *   0   kind      u8
 *   1   length    u32, of the payload
 *   5   payload
 *
 *   header     format u32, slot u64, revision u64, compactedUpTo + 1 u64, hash u32, storedBytes u64,
 *              lastDueSlot u64, bytesThen u64, bytesSince u64
 *   session    origin u16, boot u64, floor u64; by origin ascending, then as Sessions keeps them
 *   sequences  u64 each, up to 4096 of them, ascending: applied ones of the session before
 *   lease      id i64, seconds u64, the slot that renewed it last u64; in the order in which they were granted
 *   admin      from format 2 on: a chunk of the JSON text of users, roles and alarms (kv/admin/admin-change.ts)
 *   key        its bytes; keys ascend
 *   pair       revision u64, createRevision u64, version u64, lease i64, then the value; the versions of a key, newest first
 *   deletion   revision u64
 *   author     from format 3 on, after the keys: its text (contract/clients/stamp.ts); each is numbered from 0 for the next record of stamps
 *   stamps     revision u64, Unix milliseconds u64, author u16 each, up to 4096 of them; revisions ascend
 *   clock      after the stamps: the latest time that one has had, u64
 *   end        keys u64, versions u64, CRC-32 u32 of all bytes before this record
 */
import type { Ballot } from '../contract/cluster/ballot.ts';
import { BARRIER_ORIGIN, generationKeyOf } from '../contract/cluster/barrier.ts';

export const BASE_SNAPSHOT_FORMAT = 1;
/** Written only by a state machine that has executed an `admin` operation. */
export const ADMIN_SNAPSHOT_FORMAT = 2;
/** Written only by a state machine that has executed a stamped command. It need not have `admin` records. */
export const STAMPED_SNAPSHOT_FORMAT = 3;
/** Written only by a cluster that is or was a standby. It has `admin` records, and need not have stamps. */
export const STANDBY_SNAPSHOT_FORMAT = 4;
export const SNAPSHOT_RECORD_HEADER_BYTES = 5;
export const SNAPSHOT_HEADER_BYTES = 64;
export const SESSION_RECORD_BYTES = 18;
export const LEASE_RECORD_BYTES = 24;
export const KEY_VALUE_RECORD_BYTES = 32;
export const DELETION_RECORD_BYTES = 8;
export const REVISION_STAMP_BYTES = 18;
export const CLOCK_RECORD_BYTES = 8;
export const SNAPSHOT_END_RECORD_BYTES = 20;
export const MAX_STAMPS_PER_RECORD = 4096;
export const MAX_SEQUENCES_PER_RECORD = 4096;
/** Larger than the longest value that a request can carry. */
export const MAX_SNAPSHOT_RECORD_BYTES = 12 * 1024 * 1024;

export const snapshotRecordKinds = {
  header: 1,
  session: 2,
  sequences: 3,
  key: 4,
  pair: 5,
  deletion: 6,
  end: 7,
  lease: 8,
  admin: 9,
  author: 10,
  stamps: 11,
  clock: 12,
} as const;

/** The stream is cut short, damaged, or of another version of Synod. */
export class SnapshotFormatError extends Error {
  override readonly name = 'SnapshotFormatError';
}

/** The ballot of a generation's highest barrier, from the start of the stream; null if it has none. Barriers are the first sessions. */
export function barrierInSnapshot(start: Uint8Array, generationId: string): Ballot | null {
  const view = new DataView(start.buffer, start.byteOffset, start.length);
  const numberAt = (at: number) => Number(view.getBigUint64(at, true));
  for (
    let at = SNAPSHOT_RECORD_HEADER_BYTES + SNAPSHOT_HEADER_BYTES;
    at + SNAPSHOT_RECORD_HEADER_BYTES + SESSION_RECORD_BYTES <= start.length;
  ) {
    const payload = at + SNAPSHOT_RECORD_HEADER_BYTES;
    if (start[at] !== snapshotRecordKinds.session || view.getUint16(payload, true) !== BARRIER_ORIGIN) break;
    if (numberAt(payload + 2) === generationKeyOf(generationId)) return numberAt(payload + 10);
    at = payload + SESSION_RECORD_BYTES;
  }
  return null;
}
