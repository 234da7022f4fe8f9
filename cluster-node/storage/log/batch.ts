/** The records of one write: a head, then votes, then at most one decided record. Encoded as they come, into its own memory. */
import type { Ballot, Slot } from '../../shared/contract/cluster/ballot.ts';
import { logCrc32 } from './checksum.ts';
import type { LogEntryLocation } from './entry-index.ts';
import { type BatchHeadRecord, batchHeadRecordBytes, writeBatchHeadRecord, type LogVote } from './head.ts';
import {
  type ByteView,
  byteViewOf,
  writeLogRecordHeader,
  LOG_RECORD_HEADER_BYTES,
  type LogRecordKind,
  logRecordBytes,
} from './record.ts';

/** Every segment begins with these bytes; they identify the file type, but nothing depends on them. */
export const LOG_SEGMENT_MAGIC = Buffer.from('SYNODLG2');
export const FIRST_LOG_RECORD_OFFSET = LOG_SEGMENT_MAGIC.length;
const DECIDED_BYTES = LOG_RECORD_HEADER_BYTES;

export type LocatedLogVote = LogVote & LogEntryLocation;

interface BatchStart {
  readonly memory: Uint8Array;
  readonly segment: number;
  /** The offset of the batch's first record. */
  readonly offset: number;
  readonly firstNumber: number;
  readonly life: number;
  readonly salt: number;
}

export class WriteBatch {
  readonly frame: ByteView;
  readonly segment: number;
  readonly firstNumber: number;
  readonly votes: LocatedLogVote[] = [];
  /** The value of this batch's decided record; 0 if it has none. */
  decidedUpTo: Slot = 0;
  /** Sequence number of the last record in the batch, whatever its encoding; 0 when there is none. */
  lastSequence = 0;
  recordCount = 0;
  /** The trimming state recorded in the batch's head. */
  baseSlot: Slot = 0;
  firstSegment = 0;
  readonly #start: BatchStart;
  /** Offset in the segment of the buffer's first byte. */
  readonly #origin: number;
  #length: number;
  #nextNumber: number;

  constructor(start: BatchStart) {
    this.frame = byteViewOf(start.memory);
    this.segment = start.segment;
    this.firstNumber = this.#nextNumber = start.firstNumber;
    this.#start = start;
    const isFirst = start.offset === FIRST_LOG_RECORD_OFFSET;
    this.#origin = isFirst ? 0 : start.offset;
    this.#length = isFirst ? FIRST_LOG_RECORD_OFFSET : 0;
    if (isFirst) start.memory.set(LOG_SEGMENT_MAGIC);
  }

  get bytes(): Uint8Array {
    return this.frame.bytes.subarray(0, this.#length);
  }

  get byteLength(): number {
    return this.#length;
  }

  get origin(): number {
    return this.#origin;
  }

  /** Where the next batch begins, if it is in this segment. */
  get endOffset(): number {
    return this.#origin + this.#length;
  }

  /** Valid after `close`. */
  get nextNumber(): number {
    return this.#nextNumber;
  }

  /** Whether a record of `size` bytes and a decided record still have room in the memory and in the segment. */
  fits(size: number, segmentBytes: number): boolean {
    const end = this.#length + size + DECIDED_BYTES;
    return end <= this.frame.bytes.length && this.#origin + end <= segmentBytes;
  }

  /** Where the payload of the next record goes in `frame`. */
  get payloadAt(): number {
    return this.#length + LOG_RECORD_HEADER_BYTES;
  }

  addHead(head: BatchHeadRecord, decidedUpTo: Slot, promised: Ballot): void {
    const start = this.payloadAt;
    const payloadBytes = batchHeadRecordBytes(head.votes.length);
    writeBatchHeadRecord(this.frame, start, head);
    const digest = logCrc32(this.frame.bytes, { start, end: start + payloadBytes, seed: 0 });
    this.add('head', { slot: decidedUpTo, ballot: promised, payloadBytes, digest });
    this.baseSlot = head.baseSlot;
    this.firstSegment = head.firstSegment;
  }

  /** Completes a record whose payload is already at `payloadAt`. */
  add(
    kind: LogRecordKind,
    fields: { readonly slot: number; readonly ballot: number; readonly payloadBytes: number; readonly digest: number },
  ): void {
    const { firstNumber, life, salt, segment } = this.#start;
    const { slot, ballot, digest, payloadBytes } = fields;
    const at = this.#length;
    const end = at + logRecordBytes(payloadBytes);
    for (let zero = at + LOG_RECORD_HEADER_BYTES + payloadBytes; zero < end; zero++) this.frame.bytes[zero] = 0;
    const number = this.#nextNumber;
    const offset = this.#origin + at;
    const syncedUpTo = firstNumber - 1;
    const header = { kind, payloadBytes, number, syncedUpTo, segment, offset, slot, ballot, digest, life };
    writeLogRecordHeader(this.frame, at, { header, salt });
    if (kind === 'accepted' || kind === 'promised') this.votes.push({ number, slot, ballot, digest, segment, offset });
    this.#nextNumber += 1;
    this.#length = end;
  }

  /** Ends the batch: no record may be added afterwards. */
  close(): void {
    if (this.decidedUpTo > 0) this.add('decided', { slot: this.decidedUpTo, ballot: 0, payloadBytes: 0, digest: 0 });
  }
}
