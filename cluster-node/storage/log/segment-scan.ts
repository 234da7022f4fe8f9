/**
 * Finds the records of one segment and the gaps between them. After damage it resumes at the next intact record that is
 * in its proper place. It draws no conclusions, because those depend on later segments (scan.ts).
 */
import type { LogDamageKind } from './damage.ts';
import { type BatchHeadRecord, readBatchHeadRecord } from './head.ts';
import {
  type ByteView,
  byteViewOf,
  readLogRecordHeader,
  isLogPayloadIntact,
  LOG_RECORD_HEADER_BYTES,
  LOG_RECORD_MAGIC,
  type LogRecordHeader,
  logRecordBytes,
} from './record.ts';
import { FIRST_LOG_RECORD_OFFSET } from './batch.ts';

const ZEROS = Buffer.alloc(64 * 1024);
/** About a millisecond of small records. */
const STEP_BYTES = 128 * 1024;

export interface ScannedLogRecord {
  readonly kind: 'record';
  readonly header: LogRecordHeader;
  /** False if the header is intact but the payload fails its check. */
  readonly isWhole: boolean;
  /** The decoded head, if this record is an intact head. */
  readonly head: BatchHeadRecord | null;
  readonly endOffset: number;
}

export interface SegmentGap {
  readonly kind: 'gap';
  readonly segment: number;
  readonly offset: number;
  readonly endOffset: number;
  readonly damage: LogDamageKind;
  /** The highest `syncedUpTo` of any intact but misplaced record in the gap; 0 if there is none. */
  readonly syncedUpTo: number;
}

export type SegmentScanItem = ScannedLogRecord | SegmentGap;

export interface SegmentScanOptions {
  readonly segment: number;
  readonly salt: number;
  /** Lowest record number and `life` that are valid here. Records below them are leftovers. */
  readonly minNumber: number;
  readonly minLife: number;
  readonly onFound: (found: SegmentScanItem) => void;
}

/** Reports everything found, in file order. Returns the offset after the last non-zero byte. */
export function scanSegment(bytes: Uint8Array, options: SegmentScanOptions): number {
  const steps = scanSegmentInSteps(bytes, options);
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
  }
}

/** Like `scanSegment`, for a caller that has other work between the steps. */
export function* scanSegmentInSteps(bytes: Uint8Array, options: SegmentScanOptions): Generator<void, number, void> {
  const { segment, salt, onFound } = options;
  const frame = byteViewOf(bytes);
  let { minNumber, minLife } = options;
  let usedEnd = FIRST_LOG_RECORD_OFFSET;
  const recordAt = (at: number): ScannedLogRecord | null => {
    const header = readLogRecordHeader(frame, at, salt);
    if (header === null || header.segment !== segment || header.offset !== at) return null;
    if (!(header.number >= minNumber) || header.life < minLife) return null;
    const endOffset = at + logRecordBytes(header.payloadBytes);
    if (endOffset > bytes.length) return null;
    const isWhole = isLogPayloadIntact(frame, at, header);
    const head = isWhole && header.kind === 'head' ? readBatchHeadRecord(frame, at + LOG_RECORD_HEADER_BYTES) : null;
    return { kind: 'record', header, isWhole, head, endOffset };
  };
  for (let at = FIRST_LOG_RECORD_OFFSET, stepEnd = STEP_BYTES; ;) {
    if (at >= stepEnd) {
      stepEnd = at + STEP_BYTES;
      yield;
    }
    const found = recordAt(at);
    if (found !== null) {
      onFound(found);
      at = usedEnd = found.endOffset;
      minNumber = found.header.number + 1;
      minLife = found.header.life;
      continue;
    }
    const next = nextRecord(bytes, at + 8, recordAt);
    const gapEnd = next ?? endOfUsedBytes(bytes, at);
    if (gapEnd > at) onFound(gapBetween(frame, { segment, offset: at, endOffset: gapEnd, salt }));
    usedEnd = Math.max(usedEnd, gapEnd);
    if (next === null) return usedEnd;
    at = next;
  }
}

/** The last intact head that is in its place, searched from the end; null if there is none. */
export function lastBatchHeadRecord(
  bytes: Uint8Array,
  { segment, salt }: { segment: number; salt: number },
): BatchHeadRecord | null {
  const frame = byteViewOf(bytes);
  for (let at = Math.floor(endOfUsedBytes(bytes, 0) / 8) * 8; at >= FIRST_LOG_RECORD_OFFSET; at -= 8) {
    const header = readLogRecordHeader(frame, at, salt);
    if (header?.kind !== 'head' || header.segment !== segment || header.offset !== at) continue;
    if (isLogPayloadIntact(frame, at, header)) return readBatchHeadRecord(frame, at + LOG_RECORD_HEADER_BYTES);
  }
  return null;
}

function nextRecord(bytes: Uint8Array, from: number, recordAt: (at: number) => ScannedLogRecord | null): number | null {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let at = buffer.indexOf(LOG_RECORD_MAGIC, from); at >= 0; at = buffer.indexOf(LOG_RECORD_MAGIC, at + 1))
    if (at % 8 === 0 && recordAt(at) !== null) return at;
  return null;
}

function gapBetween(
  frame: ByteView,
  { segment, offset, endOffset, salt }: { segment: number; offset: number; endOffset: number; salt: number },
): SegmentGap {
  let damage: LogDamageKind =
    endOfUsedBytes(frame.bytes.subarray(0, endOffset), offset) === offset ? 'lostWrite' : 'bitRot';
  let syncedUpTo = 0;
  for (let at = offset; at + LOG_RECORD_HEADER_BYTES <= endOffset; at += 8) {
    const header = readLogRecordHeader(frame, at, salt);
    if (header === null) continue;
    if (header.segment !== segment || header.offset !== at) damage = 'misdirectedWrite';
    syncedUpTo = Math.max(syncedUpTo, header.syncedUpTo);
  }
  return { kind: 'gap', segment, offset, endOffset, damage, syncedUpTo };
}

/** The offset after the last byte that is not zero; `from` when there is none after it. */
export function endOfUsedBytes(bytes: Uint8Array, from: number): number {
  let end = bytes.length;
  while (end - ZEROS.length >= from && ZEROS.equals(bytes.subarray(end - ZEROS.length, end))) end -= ZEROS.length;
  while (end > from && bytes[end - 1] === 0) end -= 1;
  return end;
}
