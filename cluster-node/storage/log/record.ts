/**
 * Records of the log on disk. Little-endian; every record starts at a multiple of eight bytes:
 *
 *   0   magic "SYNR"              u32
 *   4   payload length            u32
 *   8   record number             u64, consecutive from 1 across all segments
 *   16  synced record number      u64: this one and all before were on disk when this record was written
 *   24  segment                   u32, the place where this record belongs: a record found elsewhere was misdirected
 *   28  offset in the segment     u32
 *   32  slot                      u64: of accepted; decided and head: everything up to it is decided; promised: 0
 *   40  ballot                    u64: of promised and accepted; head: promised before this batch; decided: 0
 *   48  CRC-32 of the payload     u32; of an accepted record it is the digest fixed by the proposer
 *   52  kind                      u32: 1 promised, 2 accepted, 3 decided, 4 head
 *   56  life                      u32, counts the starts of this node: an earlier run's bytes after a torn tail are not records
 *   60  CRC-32 of bytes 0..59     u32, seeded with the log's salt, so that no client can smuggle in a record
 *   64  payload (accepted: the value; head: see head.ts), padded with zeros to a multiple of eight
 */
import { logCrc32 } from './checksum.ts';

export const LOG_RECORD_HEADER_BYTES = 64;
const CRC_AT = 60;
const MAGIC = 0x52_4e_59_53;
/** How every record begins on disk. */
export const LOG_RECORD_MAGIC = Buffer.from('SYNR');
const HALF = 0x1_0000_0000;

export const logRecordKinds = { promised: 1, accepted: 2, decided: 3, head: 4 } as const;
export type LogRecordKind = keyof typeof logRecordKinds;
const kindNames: readonly (LogRecordKind | undefined)[] = [undefined, 'promised', 'accepted', 'decided', 'head'];

export interface LogRecordHeader {
  readonly kind: LogRecordKind;
  readonly payloadBytes: number;
  readonly number: number;
  readonly syncedUpTo: number;
  readonly segment: number;
  readonly offset: number;
  readonly slot: number;
  readonly ballot: number;
  readonly digest: number;
  readonly life: number;
}

/** Bytes of memory with a view for integers. The memory may be shared with another thread. */
export interface ByteView {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

export function byteViewOf(bytes: Uint8Array): ByteView {
  return { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength) };
}

/**
 * The seed for the checksums of one node's log. `incarnation` is chosen randomly at the first start, and no client
 * knows it.
 */
export function logChecksumSaltOf(incarnation: string): number {
  const bytes = Buffer.from(incarnation);
  return logCrc32(bytes, { start: 0, end: bytes.length, seed: 0 });
}

/** Bytes on disk of a record with that payload, header and padding included. */
export function logRecordBytes(payloadBytes: number): number {
  return LOG_RECORD_HEADER_BYTES + Math.ceil(payloadBytes / 8) * 8;
}

export function putSafeInteger({ view }: ByteView, at: number, value: number): void {
  if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`${value} is not a safe unsigned integer`);
  view.setUint32(at, value >>> 0, true);
  view.setUint32(at + 4, Math.floor(value / HALF), true);
}

/** NaN for a number above 2^53 - 1. */
export function safeIntegerAt({ view }: ByteView, at: number): number {
  const high = view.getUint32(at + 4, true);
  return high >= 0x20_0000 ? Number.NaN : high * HALF + view.getUint32(at, true);
}

/** Writes a header at `at`; the padded payload must already follow it. */
export function writeLogRecordHeader(
  frame: ByteView,
  at: number,
  { header, salt }: { header: LogRecordHeader; salt: number },
): void {
  const { view } = frame;
  view.setUint32(at, MAGIC, true);
  view.setUint32(at + 4, header.payloadBytes, true);
  putSafeInteger(frame, at + 8, header.number);
  putSafeInteger(frame, at + 16, header.syncedUpTo);
  view.setUint32(at + 24, header.segment, true);
  view.setUint32(at + 28, header.offset, true);
  putSafeInteger(frame, at + 32, header.slot);
  putSafeInteger(frame, at + 40, header.ballot);
  view.setUint32(at + 48, header.digest, true);
  view.setUint32(at + 52, logRecordKinds[header.kind], true);
  view.setUint32(at + 56, header.life, true);
  view.setUint32(at + CRC_AT, logCrc32(frame.bytes, { start: at, end: at + CRC_AT, seed: salt }), true);
}

/** Reads the header at `at`, even if it belongs elsewhere; null if there is no intact header. */
export function readLogRecordHeader(frame: ByteView, at: number, salt: number): LogRecordHeader | null {
  const { bytes, view } = frame;
  if (at + LOG_RECORD_HEADER_BYTES > bytes.length || view.getUint32(at, true) !== MAGIC) return null;
  if (logCrc32(bytes, { start: at, end: at + CRC_AT, seed: salt }) !== view.getUint32(at + CRC_AT, true)) return null;
  const kind = kindNames[view.getUint32(at + 52, true)];
  if (kind === undefined) return null;
  return {
    kind,
    payloadBytes: view.getUint32(at + 4, true),
    number: safeIntegerAt(frame, at + 8),
    syncedUpTo: safeIntegerAt(frame, at + 16),
    segment: view.getUint32(at + 24, true),
    offset: view.getUint32(at + 28, true),
    slot: safeIntegerAt(frame, at + 32),
    ballot: safeIntegerAt(frame, at + 40),
    digest: view.getUint32(at + 48, true),
    life: view.getUint32(at + 56, true),
  };
}

/** Whether the payload after the header at `at` is intact. */
export function isLogPayloadIntact({ bytes }: ByteView, at: number, header: LogRecordHeader): boolean {
  const start = at + LOG_RECORD_HEADER_BYTES;
  const end = start + header.payloadBytes;
  return end <= bytes.length && logCrc32(bytes, { start, end, seed: 0 }) === header.digest;
}
