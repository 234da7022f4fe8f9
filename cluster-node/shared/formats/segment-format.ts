/**
 * The bytes of an archived segment (contract/services/segments.ts), before encryption. Integers are little-endian.
 *
 *   "SYNODLP1"
 *   the head, as a record: JSON in UTF-8
 *   one record for each slot from the first to the last: its chosen value
 *
 * A record is its length u32, its check u32, and its bytes. The head's check is its CRC-32. An entry's is the CRC-32 that
 * its proposer computed, mixed with its slot and the head's. So each entry proves by itself that it is in its place.
 */
import * as z from 'zod';
import { crc32Of } from '../basics/digest.ts';
import { parseGenerationId } from '../contract/cluster/generation.ts';
import type { PaxosEntry } from '../contract/cluster/peer.ts';
import { type ArchivedSegment, archivedSegmentSchema } from '../contract/services/segments.ts';
import { ByteQueue } from './byte-queue.ts';

const MAGIC = new TextEncoder().encode('SYNODLP1');
const RECORD_HEADER_BYTES = 8;
const MAX_HEAD_BYTES = 4096;
/** An entry fits into a segment of the log. */
const MAX_ENTRY_BYTES = 16 * 2 ** 20;

/** `checksum`: the machine's running checksum after `lastSlot`. */
export const archivedSegmentHeaderSchema = archivedSegmentSchema.extend({ checksum: z.number() });
export type ArchivedSegmentHeader = z.infer<typeof archivedSegmentHeaderSchema>;

const flaws = {
  cut: 'it is truncated',
  damaged: 'it is damaged',
  notASegment: 'it is not an archived segment that this release can read',
  otherCluster: 'it belongs to another cluster',
  otherGeneration: 'it belongs to another generation of the cluster',
  renamed: 'it contains a different part of the log than its name indicates',
} as const;
export type SegmentDefect = keyof typeof flaws;

export class SegmentFormatError extends Error {
  override readonly name = 'SegmentFormatError';
  readonly flaw: SegmentDefect;

  constructor(flaw: SegmentDefect) {
    super(flaws[flaw]);
    this.flaw = flaw;
  }
}

/** The size of this segment if all its entries were empty. */
export function minSegmentBytes({ generationId, firstSlot, lastSlot, revision, untilUnixMs }: ArchivedSegment): number {
  const head = JSON.stringify({ generationId, firstSlot, lastSlot, revision, untilUnixMs, checksum: 0 });
  return MAGIC.length + head.length + RECORD_HEADER_BYTES * (lastSlot - firstSlot + 2);
}

const checkOf = (digest: number, slot: number, headDigest: number) =>
  (digest ^ Math.imul(slot, 0x9e3779b1) ^ headDigest) >>> 0;

/** A segment is `start`, followed by the result of `add` for all its entries in order. */
export class ArchivedSegmentWriter {
  readonly start: Uint8Array;
  readonly #headDigest: number;
  #memory = new Uint8Array(0);

  constructor(head: ArchivedSegmentHeader) {
    const text = new TextEncoder().encode(JSON.stringify(archivedSegmentHeaderSchema.parse(head)));
    this.#headDigest = crc32Of(text);
    this.start = new Uint8Array(MAGIC.length + RECORD_HEADER_BYTES + text.length);
    const view = new DataView(this.start.buffer, MAGIC.length);
    this.start.set(MAGIC);
    view.setUint32(0, text.length, true);
    view.setUint32(4, this.#headDigest, true);
    this.start.set(text, MAGIC.length + RECORD_HEADER_BYTES);
  }

  /** The result is valid until the next call. */
  add(entries: readonly Pick<PaxosEntry, 'slot' | 'value' | 'digest'>[]): Uint8Array {
    const length = entries.reduce((sum, { value }) => sum + RECORD_HEADER_BYTES + value.length, 0);
    if (length > this.#memory.length) this.#memory = new Uint8Array(length);
    const view = new DataView(this.#memory.buffer);
    let at = 0;
    for (const { slot, value, digest } of entries) {
      view.setUint32(at, value.length, true);
      view.setUint32(at + 4, checkOf(digest, slot, this.#headDigest), true);
      this.#memory.set(value, at + RECORD_HEADER_BYTES);
      at += RECORD_HEADER_BYTES + value.length;
    }
    return this.#memory.subarray(0, length);
  }
}

/** Reads a segment from chunks of any size, and returns only verified entries. Throws if the segment is damaged. */
export class ArchivedSegmentReader {
  readonly #expected: ArchivedSegment;
  readonly #queue = new ByteQueue();
  #head: ArchivedSegmentHeader | null = null;
  #headDigest = 0;
  #nextSlot: number;

  /** `expected`: what the segment's name says. */
  constructor(expected: ArchivedSegment) {
    this.#expected = expected;
    this.#nextSlot = expected.firstSlot;
  }

  /** null: the header has not arrived yet. */
  get head(): ArchivedSegmentHeader | null {
    return this.#head;
  }

  /**
   * Returns the entries that this chunk completes. Their values may share memory with any chunk, so do not reuse a
   * chunk's memory.
   */
  add(chunk: Uint8Array): Pick<PaxosEntry, 'slot' | 'value'>[] {
    const queue = this.#queue;
    queue.push(chunk);
    if (this.#head === null && !this.#readHead()) return [];
    const entries: Pick<PaxosEntry, 'slot' | 'value'>[] = [];
    while (queue.length >= RECORD_HEADER_BYTES && this.#nextSlot <= this.#expected.lastSlot) {
      const length = queue.uint32At(0);
      if (length > MAX_ENTRY_BYTES) throw new SegmentFormatError('damaged');
      if (queue.length < RECORD_HEADER_BYTES + length) break;
      const check = queue.uint32At(4);
      queue.skip(RECORD_HEADER_BYTES);
      const [slot, value] = [this.#nextSlot++, queue.take(length)];
      if (check !== checkOf(crc32Of(value), slot, this.#headDigest)) throw new SegmentFormatError('damaged');
      entries.push({ slot, value });
    }
    if (this.#nextSlot > this.#expected.lastSlot && queue.length > 0) throw new SegmentFormatError('damaged');
    return entries;
  }

  /** Call this after the last bytes. */
  end(): ArchivedSegmentHeader {
    if (this.#head === null || this.#nextSlot <= this.#expected.lastSlot) throw new SegmentFormatError('cut');
    return this.#head;
  }

  #readHead(): boolean {
    const queue = this.#queue;
    const startBytes = MAGIC.length + RECORD_HEADER_BYTES;
    if (queue.length < startBytes) return false;
    if (queue.peek(MAGIC.length).some((byte, at) => byte !== MAGIC[at])) throw new SegmentFormatError('notASegment');
    const [length, digest] = [queue.uint32At(MAGIC.length), queue.uint32At(MAGIC.length + 4)];
    if (length > MAX_HEAD_BYTES) throw new SegmentFormatError('damaged');
    if (queue.length < startBytes + length) return false;
    queue.skip(startBytes);
    const text = queue.take(length);
    if (crc32Of(text) !== digest) throw new SegmentFormatError('damaged');
    const head = headIn(text);
    const flaw = differenceOf(head, this.#expected);
    if (flaw !== null) throw new SegmentFormatError(flaw);
    [this.#head, this.#headDigest] = [head, digest];
    return true;
  }
}

function headIn(text: Uint8Array): ArchivedSegmentHeader {
  try {
    return archivedSegmentHeaderSchema.parse(JSON.parse(new TextDecoder().decode(text)));
  } catch {
    throw new SegmentFormatError('damaged');
  }
}

function differenceOf(head: ArchivedSegment, named: ArchivedSegment): SegmentDefect | null {
  const clusterOf = ({ generationId }: ArchivedSegment) => parseGenerationId(generationId).clusterId;
  if (clusterOf(head) !== clusterOf(named)) return 'otherCluster';
  if (head.generationId !== named.generationId) return 'otherGeneration';
  return archivedSegmentSchema.keyof().options.every((field) => head[field] === named[field]) ? null : 'renamed';
}
