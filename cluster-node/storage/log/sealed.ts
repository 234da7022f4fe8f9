/**
 * A start that skips the *sealed* segments: those at the log's beginning whose slots are all decided and in a snapshot.
 *
 * No vote rests on them. The head that begins the next segment has the promise, and proves that they accepted no higher
 * slot; trimming relies on the same. If anything is unusual, nothing is skipped.
 */
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import { FIRST_LOG_RECORD_OFFSET } from './batch.ts';
import type { LogEntryIndex } from './entry-index.ts';
import { readBatchHeadRecord } from './head.ts';
import { byteViewOf, readLogRecordHeader, isLogPayloadIntact, LOG_RECORD_HEADER_BYTES } from './record.ts';
import { type LogFiles, LogScan, type RecoveredLog, type LogRecoveryOptions, recoverLogFromSegment } from './scan.ts';

export interface SealedLogFiles extends LogFiles {
  /** A copy of the first bytes of a segment. */
  readStart(segment: number, bytes: number): Uint8Array;
}

/** The head that begins a segment. It describes all segments before. */
interface Seal {
  readonly segment: number;
  readonly number: number;
  readonly acceptedUpTo: Slot;
  /** The segment up to the end of this head. */
  readonly bytes: Uint8Array;
}

export interface SealedSegments {
  /** The first skipped segment. All segments from here up to the seal's segment were skipped. */
  readonly firstSegment: number;
  readonly seal: Seal;
  readonly options: LogRecoveryOptions;
}

/** Like `recoverLog`, but the index lacks the sealed entries. null: the whole log must be read. */
export function recoverUnsealedLog(
  files: SealedLogFiles,
  options: LogRecoveryOptions,
  snapshotSlot: Slot,
): { readonly log: RecoveredLog; readonly sealed: SealedSegments } | null {
  const segments = files.segments.toSorted((left, right) => left - right);
  const [firstSegment = 1] = segments;
  if (snapshotSlot === 0 || segments.some((segment, at) => segment !== firstSegment + at)) return null;
  const seals: Seal[] = [];
  for (const segment of segments.slice(1)) {
    const next = sealOf(files, segment, options.salt);
    if (next === null || next.acceptedUpTo > snapshotSlot || next.number > options.mark.upTo) break;
    seals.push(next);
  }
  const seal = seals.at(-1);
  if (seal === undefined) return null;
  const log = recoverLogFromSegment(
    seal.segment,
    { ...files, segments: segments.slice(seals.length) },
    {
      ...options,
      sealedUpTo: seal.acceptedUpTo,
    },
  );
  const isSound =
    log.amnesia === null && log.faulty.length === 0 && log.damages.every(({ kind }) => kind === 'tornTail');
  if (!isSound || log.decidedUpTo < seal.acceptedUpTo || log.position.firstSegment !== firstSegment) return null;
  const known = log.position.segments.map((one, at) => ({ ...one, acceptedUpTo: (seals[at] ?? one).acceptedUpTo }));
  return { log: { ...log, position: { ...log.position, segments: known } }, sealed: { firstSegment, seal, options } };
}

function sealOf(files: SealedLogFiles, segment: number, salt: number): Seal | null {
  const payloadAt = FIRST_LOG_RECORD_OFFSET + LOG_RECORD_HEADER_BYTES;
  const header = readLogRecordHeader(byteViewOf(files.readStart(segment, payloadAt)), FIRST_LOG_RECORD_OFFSET, salt);
  if (header?.kind !== 'head' || header.segment !== segment || header.offset !== FIRST_LOG_RECORD_OFFSET) return null;
  const frame = byteViewOf(files.readStart(segment, payloadAt + header.payloadBytes));
  if (!isLogPayloadIntact(frame, FIRST_LOG_RECORD_OFFSET, header)) return null;
  return {
    segment,
    number: header.number,
    acceptedUpTo: readBatchHeadRecord(frame, payloadAt).acceptedUpTo,
    bytes: frame.bytes,
  };
}

const SLOTS_PER_STEP = 8192;

/**
 * Checks the skipped segments in short steps, adds their intact entries to `index`, and returns the damage. When it
 * yields a segment's number, it must be given the bytes, or null if the file is gone.
 */
export function* checkSealedSegments(
  { firstSegment, seal, options }: SealedSegments,
  index: LogEntryIndex,
): Generator<number | null, RecoveredLog['damages'], Uint8Array | null> {
  const scan = new LogScan(options, firstSegment);
  for (let segment = firstSegment; segment <= seal.segment; segment++) {
    // The seal identifies the lost records before it, so that outdated values of their slots are not used.
    const bytes = segment === seal.segment ? seal.bytes : yield segment;
    if (bytes !== null) for (const _ of scan.add(segment, bytes)) yield null;
  }
  for (let slot = index.firstSlot; slot <= seal.acceptedUpTo; slot++) {
    const place = scan.found.index.find(slot);
    // The slot is decided, so the ballot does not matter, and a later record stays in force.
    if (place !== null && slot >= index.firstSlot) index.accepted(slot, 0, place);
    if (slot % SLOTS_PER_STEP === 0) yield null;
  }
  return scan.found.damages;
}
