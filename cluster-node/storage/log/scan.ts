/**
 * Recovers a log's state at startup, without doing any I/O itself: `recoverLog` is given the segments one by one.
 *
 * The one thing that may be dropped is a torn tail: records after the last one that was ever synced. Later records and
 * the mark show which one that was. Other damage destroys a record but not the knowledge of it, because the next head
 * repeats the headers. A slot whose accepted value is lost is *faulty*, never empty. Only where a vote itself may be
 * forgotten is the log *amnesiac*: the node must not vote from it again (Alagappan et al., Protocol-Aware Recovery,
 * FAST'18).
 *
 * The limit: in the last write, a torn record cannot be distinguished from bit rot. If the disk damages just the last
 * write before a crash, before a head or the mark has followed it (200 ms), it is taken for a torn tail. A crash alone
 * does not do that; a crash and a lying disk within that interval can.
 */
import type { Ballot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { PaxosEntry, FaultySlot } from '../../shared/contract/cluster/peer.ts';
import { FIRST_LOG_RECORD_OFFSET } from './batch.ts';
import { logSegmentPath } from './commands.ts';
import type { LogDamage } from './damage.ts';
import type { LogEntryIndex } from './entry-index.ts';
import { LogRecoveryLedger } from './ledger.ts';
import type { SyncMark } from './mark.ts';
import type { LogPosition, LogSegment } from './position.ts';
import { byteViewOf, readLogRecordHeader, isLogPayloadIntact, LOG_RECORD_HEADER_BYTES } from './record.ts';
import { type SegmentScanItem, type SegmentGap, lastBatchHeadRecord, scanSegmentInSteps } from './segment-scan.ts';

export interface LogFiles {
  /** Segments whose file is there, in any order. */
  readonly segments: readonly number[];
  /** The file's bytes, valid only until the next `read`. A segment may be read twice. */
  read(segment: number): Uint8Array;
}

export interface LogRecoveryOptions {
  readonly salt: number;
  readonly mark: SyncMark;
  readonly segmentBytes: number;
  /** Entries up to this slot may be in segments that are not read (sealed.ts). */
  readonly sealedUpTo?: Slot;
}

export interface RecoveredLog {
  readonly promised: Ballot;
  readonly decidedUpTo: Slot;
  /** Like `decidedUpTo`, but not lowered by faulty slots. All values in `index` up to this slot are chosen. */
  readonly knownDecidedUpTo: Slot;
  /** The highest accepted entry of every slot above `decidedUpTo` that is on disk, ascending. */
  readonly accepted: readonly PaxosEntry[];
  readonly faulty: readonly FaultySlot[];
  /** Everything up to this slot is in a snapshot. */
  readonly baseSlot: Slot;
  readonly damages: readonly LogDamage[];
  /** Why this node must not vote from this log; null if it may. If it is set, the other fields may lack votes. */
  readonly amnesia: string | null;
  /** Size of the torn tail that was dropped. */
  readonly droppedBytes: number;
  readonly index: LogEntryIndex;
  readonly position: LogPosition;
  readonly settle: LogRepair;
}

/** What must be durable before the log is used: zeros over a torn tail, and the records before it. */
export interface LogRepair {
  readonly file: string;
  readonly offset: number;
  readonly zeroBytes: number;
  /** The file must have this size. */
  readonly sizeBytes: number;
  /** Files to remove: segments that trimming left behind, or that hold nothing but a torn tail. */
  readonly remove: readonly string[];
}

export function recoverLog(files: LogFiles, options: LogRecoveryOptions): RecoveredLog {
  const segments = withoutStrays([...files.segments].sort((left, right) => left - right));
  return recoverLogFromSegment(firstSegmentOf(segments, files, options.salt), { ...files, segments }, options);
}

/** Reads the segments in the given order. None from `firstSegment` on may be missing. */
export function recoverLogFromSegment(
  firstSegment: number,
  files: LogFiles,
  options: LogRecoveryOptions,
): RecoveredLog {
  const scan = new LogScan(options, firstSegment);
  for (const segment of files.segments) Array.from(scan.add(segment, files.read(segment)));
  return scan.finish((segment) => files.read(segment));
}

/**
 * A segment that follows more than this many missing segments is treated as a stray file, to avoid reporting each
 * missing segment. If it did belong to the log, the sync mark shows that the log has lost its end.
 */
const MAX_MISSING_SEGMENTS = 4096;

function withoutStrays(segments: readonly number[]): readonly number[] {
  const stray = segments.findIndex(
    (segment, at) => at > 0 && segment - (segments[at - 1] as number) > MAX_MISSING_SEGMENTS,
  );
  return stray === -1 ? segments : segments.slice(0, stray);
}

/** The first segment that was not removed on purpose, according to the newest head that can be found. */
function firstSegmentOf(segments: readonly number[], files: LogFiles, salt: number): number {
  // Nothing can have been removed while the first segment is there.
  if (segments[0] === 1) return 1;
  for (const segment of segments.toReversed()) {
    const first = lastBatchHeadRecord(files.read(segment), { segment, salt })?.firstSegment ?? 1;
    if (first > 1) return first;
  }
  return 1;
}

export class LogScan {
  readonly #options: LogRecoveryOptions;
  readonly #ledger: LogRecoveryLedger;
  /** The items found so far, starting at the first item that is not yet known to have been synced. */
  #pending: { readonly found: SegmentScanItem; readonly number: number }[] = [];
  #nextNumber = 1;
  #life = 1;
  #syncedUpTo: number;
  /** The position after the last record that counts. */
  #end = { segment: 0, offset: FIRST_LOG_RECORD_OFFSET };
  /** The position after the last record found. */
  #tail = { segment: 0, offset: FIRST_LOG_RECORD_OFFSET };
  #isAfterGap = false;
  readonly #firstSegment: number;
  readonly #present = new Map<number, { readonly usedEnd: number; readonly sizeBytes: number }>();
  #lastScanned: number;

  constructor(options: LogRecoveryOptions, firstSegment: number) {
    this.#options = options;
    this.#ledger = new LogRecoveryLedger();
    this.#syncedUpTo = options.mark.upTo;
    this.#firstSegment = firstSegment;
    this.#lastScanned = firstSegment - 1;
  }

  /** The index and the damage of the segments scanned so far. */
  get found(): Pick<RecoveredLog, 'index' | 'damages'> {
    return this.#ledger;
  }

  /** Takes the next segment, in short steps. */
  *add(segment: number, bytes: Uint8Array): Generator<void, void, void> {
    const { segmentBytes, salt } = this.#options;
    for (let missing = this.#lastScanned + 1; missing < segment; missing++) {
      const place = { segment: missing, offset: FIRST_LOG_RECORD_OFFSET, endOffset: segmentBytes };
      this.#take({ kind: 'gap', ...place, damage: 'missingSegment', syncedUpTo: 0 });
    }
    this.#lastScanned = segment;
    let isFirst = true;
    const usedEnd = yield* scanSegmentInSteps(bytes.subarray(0, segmentBytes), {
      segment,
      salt,
      minNumber: this.#nextNumber,
      minLife: this.#life,
      onFound: (found) => {
        if (isFirst && found.kind === 'record') this.#enter(segment, found.header.number);
        isFirst = false;
        this.#take(found);
      },
    });
    this.#present.set(segment, { usedEnd, sizeBytes: bytes.length });
  }

  finish(read: (segment: number) => Uint8Array): RecoveredLog {
    const torn = this.#pending;
    const ledger = this.#ledger;
    const { firstSegment } = ledger;
    const dropped = this.#droppedBytes();
    if (torn.length > 0) ledger.note(this.#damageOf(torn[0] as { found: SegmentScanItem; number: number }, true));
    for (const [segment, { sizeBytes, usedEnd }] of this.#present)
      if (sizeBytes < this.#options.segmentBytes && usedEnd > FIRST_LOG_RECORD_OFFSET && segment <= this.#end.segment)
        ledger.note({
          kind: 'shortSegment',
          file: logSegmentPath(segment),
          offset: sizeBytes,
          endOffset: this.#options.segmentBytes,
          recordNumber: null,
          text: `the file has ${sizeBytes} of its ${this.#options.segmentBytes} bytes`,
        });
    const amnesia = this.#amnesia();
    const outcome = ledger.finish(this.#options.sealedUpTo ?? 0);
    const { knownDecidedUpTo } = ledger;
    const accepted = amnesia === null ? readEntries(outcome.wanted, read, this.#options.salt) : [];
    ledger.index.reopen(
      outcome.decidedUpTo,
      accepted.map(({ slot, ballot }) => [slot, ballot] as const),
    );
    return {
      promised: ledger.promised,
      decidedUpTo: outcome.decidedUpTo,
      knownDecidedUpTo,
      accepted,
      faulty: outcome.faulty,
      baseSlot: ledger.baseSlot,
      damages: ledger.damages,
      amnesia,
      droppedBytes: dropped,
      index: ledger.index,
      position: this.#position(firstSegment),
      settle: this.#settle(firstSegment),
    };
  }

  /** A segment begins with this record. */
  #enter(segment: number, number: number): void {
    const isOldest = this.#present.size === 0 && segment <= this.#firstSegment;
    if (isOldest) {
      this.#nextNumber = this.#ledger.expected = number;
    } else if (number > this.#nextNumber && !this.#isAfterGap) {
      // Records are missing although no gap was found: the previous segment ends in zeros, as if they were never written.
      const endOffset = this.#options.segmentBytes;
      this.#take({ kind: 'gap', ...this.#tail, endOffset, damage: 'lostWrite', syncedUpTo: 0 });
    }
  }

  #take(found: SegmentScanItem): void {
    const pending = this.#pending;
    const number = this.#nextNumber;
    this.#isAfterGap = found.kind === 'gap';
    if (found.kind === 'record') {
      // A gap that is followed by the very next record number lost no record.
      const last = pending.at(-1);
      if (last?.found.kind === 'gap' && found.header.number === last.number) {
        pending.pop();
        this.#ledger.note({ ...this.#damageOf(last, false), recordNumber: null });
        this.#release();
      }
      this.#nextNumber = found.header.number + 1;
      this.#life = found.header.life;
      this.#tail = { segment: found.header.segment, offset: found.endOffset };
      this.#syncedUpTo = Math.max(this.#syncedUpTo, found.header.syncedUpTo);
      const item = { found, number: found.header.number };
      if (found.isWhole && pending.length === 0) return this.#apply(item);
      pending.push(item);
    } else {
      this.#syncedUpTo = Math.max(this.#syncedUpTo, found.syncedUpTo);
      pending.push({ found, number });
    }
    this.#release();
  }

  /** Applies the items known to have been synced, and intact records with nothing missing before them. */
  #release(): void {
    let count = 0;
    for (const item of this.#pending) {
      const isCertain = item.found.kind === 'record' && item.found.isWhole;
      if (!isCertain && item.number > this.#syncedUpTo) break;
      this.#apply(item);
      count += 1;
    }
    if (count > 0) this.#pending.splice(0, count);
  }

  #apply(item: { readonly found: SegmentScanItem; readonly number: number }): void {
    const { found } = item;
    if (found.kind === 'gap' || !found.isWhole) this.#ledger.note(this.#damageOf(item, false));
    if (found.kind === 'gap') return;
    this.#ledger.record(found);
    this.#end = { segment: found.header.segment, offset: found.endOffset };
  }

  #damageOf(
    { found, number }: { readonly found: SegmentScanItem; readonly number: number },
    isTorn: boolean,
  ): LogDamage {
    if (found.kind === 'record') {
      const { segment, offset, kind, slot } = found.header;
      const what = kind === 'accepted' ? `the value of slot ${slot} is damaged` : `a ${kind} record is damaged`;
      const text = isTorn ? 'partially written before a crash, and dropped' : what;
      const { endOffset } = found;
      const damage = isTorn ? 'tornTail' : 'bitRot';
      return { kind: damage, file: logSegmentPath(segment), offset, endOffset, recordNumber: number, text };
    }
    const file = logSegmentPath(found.segment);
    const kind = isTorn ? 'tornTail' : found.damage;
    return {
      kind,
      file,
      offset: found.offset,
      endOffset: found.endOffset,
      recordNumber: number,
      text: gapText(found, isTorn),
    };
  }

  #amnesia(): string | null {
    if (this.#present.size === 0) return 'the log is gone';
    const { expected, unresolvedFrom } = this.#ledger;
    if (expected <= this.#syncedUpTo)
      return `record ${this.#syncedUpTo} was on disk once, but the log ends before record ${expected}`;
    if (unresolvedFrom !== null)
      return `record ${unresolvedFrom} is lost and no later record says what it was: it may have been a promise`;
    return null;
  }

  #droppedBytes(): number {
    let bytes = 0;
    for (const [segment, { usedEnd }] of this.#present) {
      if (segment < this.#end.segment) continue;
      bytes += Math.max(0, usedEnd - (segment === this.#end.segment ? this.#end.offset : FIRST_LOG_RECORD_OFFSET));
    }
    return bytes;
  }

  #position(firstSegment: number): LogPosition {
    const ledger = this.#ledger;
    const present = [...this.#present.keys()].sort((left, right) => left - right);
    const segment = this.#end.segment || (present[0] ?? 1);
    const segments: LogSegment[] = [];
    for (let number = firstSegment; number <= segment; number++)
      segments.push({ segment: number, acceptedUpTo: ledger.acceptedIn(number) });
    return {
      salt: this.#options.salt,
      life: this.#life + 1,
      mark: this.#options.mark,
      segment,
      offset: this.#end.offset,
      nextNumber: ledger.expected,
      readySegment: segment + (this.#isPrepared(segment + 1) ? 1 : 0),
      segments,
      promised: ledger.promised,
      decidedUpTo: ledger.index.decidedUpTo,
      acceptedUpTo: ledger.acceptedUpTo,
      baseSlot: ledger.baseSlot,
      keptFrom: ledger.keptFrom,
      firstSegment,
      votes: ledger.uncovered,
      headNumber: ledger.headNumber,
    };
  }

  #settle(firstSegment: number): LogRepair {
    const segment = this.#end.segment || Math.min(...this.#present.keys());
    const { usedEnd } = this.#present.get(segment) ?? { usedEnd: FIRST_LOG_RECORD_OFFSET };
    const remove: string[] = [];
    for (const number of this.#present.keys()) {
      const isUnused = number > segment + 1 || (number === segment + 1 && !this.#isPrepared(number));
      if (number < firstSegment || isUnused) remove.push(logSegmentPath(number));
    }
    const { offset } = this.#end;
    const zeroBytes = Math.max(0, usedEnd - offset);
    return { file: logSegmentPath(segment), offset, zeroBytes, sizeBytes: this.#options.segmentBytes, remove };
  }

  /** Whether the segment has its full size and is empty. */
  #isPrepared(segment: number): boolean {
    const found = this.#present.get(segment);
    return (
      found !== undefined && found.sizeBytes === this.#options.segmentBytes && found.usedEnd === FIRST_LOG_RECORD_OFFSET
    );
  }
}

function gapText(gap: SegmentGap, isTorn: boolean): string {
  const bytes = gap.endOffset - gap.offset;
  if (isTorn) return `${bytes} bytes partially written before a crash, and dropped`;
  if (gap.damage === 'missingSegment') return 'the file is missing';
  if (gap.damage === 'lostWrite') return `${bytes} bytes are zero: a write never reached the disk`;
  if (gap.damage === 'misdirectedWrite') return `${bytes} bytes hold a record that belongs elsewhere`;
  return `${bytes} bytes changed`;
}

/** The entry whose record is at `offset`; null if it fails its check. The value is a copy. */
export function readLogEntry(bytes: Uint8Array, offset: number, salt: number): PaxosEntry | null {
  const frame = byteViewOf(bytes);
  const header = readLogRecordHeader(frame, offset, salt);
  if (header?.kind !== 'accepted' || !isLogPayloadIntact(frame, offset, header)) return null;
  const start = offset + LOG_RECORD_HEADER_BYTES;
  const { slot, ballot, digest, payloadBytes } = header;
  return { slot, ballot, digest, value: new Uint8Array(bytes.subarray(start, start + payloadBytes)) };
}

function readEntries(
  wanted: readonly { readonly slot: Slot; readonly segment: number; readonly offset: number }[],
  read: (segment: number) => Uint8Array,
  salt: number,
): PaxosEntry[] {
  const entries: PaxosEntry[] = [];
  const bySegment = Map.groupBy(wanted, ({ segment }) => segment);
  for (const [segment, places] of bySegment) {
    const bytes = read(segment);
    for (const { slot, offset } of places) {
      const entry = readLogEntry(bytes, offset, salt);
      if (entry?.slot !== slot) throw new Error(`slot ${slot} changed on disk while the log was being read`);
      entries.push(entry);
    }
  }
  return entries.sort((left, right) => left.slot - right.slot);
}
