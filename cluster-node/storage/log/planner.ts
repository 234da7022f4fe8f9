/**
 * Decides what is written to the log, where, and in which order; it does no I/O itself. Records are encoded into a
 * batch as they arrive. While one batch is on its way to the disk the next one fills. At most one is in flight, and no
 * timer decides when a batch is full.
 *
 * The driver asks `next('log')` and `next('side')` for commands, one at a time in each lane, carries them out, and
 * reports each with `done`. Batches go through the log lane; work that must not delay them (the next segment, the mark,
 * removals) through the other.
 */
import type { Ballot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { DurablePaxosRecord } from '../../paxos/interface.ts';
import { WriteBatch, FIRST_LOG_RECORD_OFFSET } from './batch.ts';
import { BatchBufferPool } from './batch-memory.ts';
import { logCrc32 } from './checksum.ts';
import { type DiskCommand, type DiskCommandLane, SYNC_MARK_FILE, logSegmentPath } from './commands.ts';
import type { LogEntryIndex } from './entry-index.ts';
import { batchHeadRecordBytes, type LogVote } from './head.ts';
import { LogInvariants } from './invariants.ts';
import { encodeSyncMark, SYNC_MARK_SLOT_BYTES, SYNC_MARK_SLOTS, type SyncMark } from './mark.ts';
import type { LogWritePlannerOptions, LogSegment } from './position.ts';
import { LOG_RECORD_HEADER_BYTES, logRecordBytes } from './record.ts';

/** The next segment is prepared once this fraction of the current one is used. */
const PREPARE_AFTER = 0.25;

export interface AppendedLogRecord {
  readonly sequence: number;
  readonly record: DurablePaxosRecord;
}

export class LogWritePlanner {
  readonly #options: LogWritePlannerOptions;
  readonly #index: LogEntryIndex;
  readonly #invariants: LogInvariants;
  readonly #salt: number;
  readonly #segments: LogSegment[];
  #segment: number;
  #offset: number;
  #nextNumber: number;
  #readySegment: number;
  /** The segment of the last batch that is on disk. */
  #writtenSegment: number;
  #promised: Ballot;
  #decidedUpTo: Slot;
  #acceptedUpTo: Slot;
  #baseSlot: Slot;
  #keptFrom: Slot;
  #firstSegment: number;
  #votes: readonly LogVote[];
  #headNumber: number;
  #mark: SyncMark;
  #filling: WriteBatch | null = null;
  readonly #closed: WriteBatch[] = [];
  #inFlight: WriteBatch | null = null;
  #isFlushDue = false;
  #isHeadDue = false;
  #durableNumber: number;
  #durableUpTo = 0;
  #durableBase: Slot;
  #removedBelow: number;
  #creating = 0;
  readonly #side: DiskCommand[] = [];
  #sideInFlight: DiskCommand | null = null;
  #pendingMark: SyncMark | null = null;
  readonly #memory: BatchBufferPool;
  #unsyncedBytes = 0;
  #unsyncedRecords = 0;

  constructor(options: LogWritePlannerOptions) {
    const { position, segmentBytes, batchBytes } = options;
    if (batchBytes > segmentBytes / 4) throw new RangeError('a batch may be at most a quarter of a segment');
    this.#options = options;
    this.#index = options.index;
    this.#memory = new BatchBufferPool(batchBytes, options.allocate);
    this.#invariants = new LogInvariants(position, segmentBytes);
    this.#salt = position.salt;
    this.#segments = position.segments.map((segment) => ({ ...segment }));
    this.#segment = this.#writtenSegment = position.segment;
    this.#offset = position.offset;
    this.#nextNumber = position.nextNumber;
    this.#durableNumber = position.nextNumber - 1;
    this.#readySegment = position.readySegment;
    this.#promised = position.promised;
    this.#decidedUpTo = position.decidedUpTo;
    this.#acceptedUpTo = position.acceptedUpTo;
    this.#baseSlot = this.#durableBase = position.baseSlot;
    this.#keptFrom = position.keptFrom;
    this.#firstSegment = this.#removedBelow = position.firstSegment;
    this.#votes = position.votes;
    this.#headNumber = position.headNumber;
    this.#mark = position.mark;
  }

  /** Every appended record with sequence ≤ this one is on disk. */
  get durableUpTo(): number {
    return this.#durableUpTo;
  }

  /** Number of the last record on disk. */
  get syncedUpTo(): number {
    return this.#durableNumber;
  }

  /** According to the log on disk, a snapshot covers every slot up to this one. */
  get durableBase(): Slot {
    return this.#durableBase;
  }

  get unsyncedRecords(): number {
    return this.#unsyncedRecords;
  }

  /** Bytes in memory that wait for the disk. */
  get unsyncedBytes(): number {
    return this.#unsyncedBytes;
  }

  /** Segments that belong to the log, prepared ones not included. */
  get segments(): readonly LogSegment[] {
    return this.#segments;
  }

  get segmentBytes(): number {
    return this.#options.segmentBytes;
  }

  /** The files from `first` to `ready` must exist; those below `written` never change again. */
  get segmentFiles() {
    return { first: this.#removedBelow, written: this.#writtenSegment, ready: this.#readySegment };
  }

  /** Whether `recordSynced` has anything to do. */
  get needsSyncRecord(): boolean {
    return this.#durableNumber > this.#mark.upTo || this.#votes.length > 0;
  }

  /** A batch waits for its segment's file, which the side lane is to create. */
  get waitsForSegment(): boolean {
    const batch = this.#closed[0] ?? this.#filling;
    return this.#inFlight === null && batch !== null && batch.segment > this.#readySegment;
  }

  /**
   * Takes records in order of their sequence. They are written with the first batch that leaves after a `flush`. Throws
   * RangeError for a record that fits no segment, Error for a value that does not match its digest: memory is damaged then.
   */
  append(records: readonly AppendedLogRecord[]): void {
    for (const { sequence, record } of records) {
      this.#invariants.onAppend(sequence, record);
      if (record.kind === 'decided') {
        const batch = this.#filling ?? this.#begin(0);
        batch.decidedUpTo = Math.max(batch.decidedUpTo, record.upTo);
        this.#decidedUpTo = Math.max(this.#decidedUpTo, record.upTo);
        this.#countRecord(batch, sequence);
      } else if (record.kind === 'promised') {
        const batch = this.#batchFor(LOG_RECORD_HEADER_BYTES);
        batch.add('promised', { slot: 0, ballot: record.ballot, payloadBytes: 0, digest: 0 });
        this.#promised = Math.max(this.#promised, record.ballot);
        this.#countRecord(batch, sequence);
      } else this.#accepted(record, sequence);
    }
  }

  /** Requests that everything appended be written as soon as the disk is free. */
  flush(): void {
    if (this.#filling !== null) this.#isFlushDue = true;
  }

  /**
   * Call this 200 ms after the last batch became durable. If no batch follows the last votes, it schedules a
   * head that repeats them. It also records the log's length in the mark. No vote waits for either write.
   */
  recordSynced(): void {
    if (this.#votes.length > 0 && this.#filling === null && this.#closed.length === 0 && this.#inFlight === null)
      this.#isHeadDue = true;
    this.recordLength();
  }

  /** The part of `recordSynced` that is also needed while batches keep coming: the mark. */
  recordLength(): void {
    if (this.#pendingMark !== null || this.#durableNumber <= this.#mark.upTo) return;
    const slot = (this.#mark.slot + 1) % SYNC_MARK_SLOTS;
    this.#pendingMark = { upTo: this.#durableNumber, slot };
    this.#invariants.onMark(this.#pendingMark.upTo);
    const bytes = encodeSyncMark(this.#durableNumber, this.#salt);
    this.#side.push({ kind: 'write', lane: 'side', file: SYNC_MARK_FILE, offset: slot * SYNC_MARK_SLOT_BYTES, bytes });
  }

  /** A new sync mark file records `upTo`. Later updates may have gone to the old file, so they are written again. */
  onMarkReplaced(upTo: number): void {
    this.#invariants.onMark(upTo);
    this.#mark = { ...this.#mark, upTo };
    this.#pendingMark &&= { ...this.#pendingMark, upTo: Math.min(upTo, this.#pendingMark.upTo) };
  }

  /**
   * A snapshot of everything up to `snapshotSlot` is durable: whole segments without entries of `keepFrom` or higher
   * may be removed. They are removed once a head that says so is durable.
   */
  trim({ snapshotSlot, keepFrom }: { readonly snapshotSlot: Slot; readonly keepFrom: Slot }): void {
    this.#invariants.onHeld(snapshotSlot);
    const kept = Math.min(keepFrom, snapshotSlot + 1);
    this.#baseSlot = Math.max(this.#baseSlot, snapshotSlot);
    this.#keptFrom = Math.max(this.#keptFrom, kept);
    const current = (this.#filling ?? this.#closed.at(-1) ?? this.#inFlight)?.segment ?? this.#segment;
    let first = this.#firstSegment;
    for (const { segment, acceptedUpTo } of this.#segments) {
      if (segment >= current || acceptedUpTo >= this.#keptFrom) break;
      first = segment + 1;
    }
    this.#firstSegment = Math.max(this.#firstSegment, first);
    this.#index.trimBelow(this.#keptFrom);
    this.#isHeadDue = true;
  }

  /** A snapshot that came from a peer covers everything up to `slot`, whatever the log lacks below it. */
  installSnapshot(slot: Slot): void {
    this.#decidedUpTo = Math.max(this.#decidedUpTo, slot);
    this.#index.decided(slot);
    this.trim({ snapshotSlot: slot, keepFrom: slot + 1 });
  }

  /**
   * Moves to a segment with a newly created file, because the existing files cannot be trusted, and returns its number.
   * The caller appends the accepted entries that no snapshot will cover; heads carry the remaining state.
   */
  startNewLog(): number {
    if (this.#filling !== null) this.#close();
    this.#readySegment = Math.min(this.#readySegment, this.#segment);
    this.#nextSegment();
    return this.#segment;
  }

  /** Completes `startNewLog` by dropping the segments before `segment`. Call this once the snapshot of `slot` is durable. */
  dropBefore(segment: number, slot: Slot): void {
    this.#firstSegment = Math.max(this.#firstSegment, segment);
    this.installSnapshot(slot);
  }

  /** Whether the files before this segment are removed, and the log on disk says so. */
  hasDropped(segment: number): boolean {
    const isRemoving = [this.#sideInFlight, ...this.#side].some((command) => command?.kind === 'remove');
    return this.#removedBelow >= segment && !isRemoving;
  }

  /** The next command in this lane; null if there is none now. The previous one must have been reported with `done`. */
  next(lane: DiskCommandLane): DiskCommand | null {
    if (lane === 'side') {
      this.#prepareSegment();
      if (this.#sideInFlight !== null) return null;
      this.#sideInFlight = this.#side.shift() ?? null;
      return this.#sideInFlight;
    }
    if (this.#inFlight !== null) return null;
    if (this.#closed.length === 0) this.#closeDue();
    const batch = this.#closed[0];
    if (batch === undefined || batch.segment > this.#readySegment) return null;
    this.#invariants.onWrite(batch);
    this.#closed.shift();
    this.#inFlight = batch;
    return {
      kind: 'write',
      lane: 'log',
      file: logSegmentPath(batch.segment),
      offset: batch.origin,
      bytes: batch.bytes,
    };
  }

  /** The command has been carried out, durably. */
  done(command: DiskCommand): void {
    if (command.lane === 'log') return this.#onBatchWritten();
    this.#sideInFlight = null;
    if (command.kind === 'create') {
      this.#readySegment = this.#creating;
      this.#creating = 0;
    } else if (command.kind === 'write') {
      this.#mark = this.#pendingMark ?? this.#mark;
      this.#pendingMark = null;
    }
  }

  #accepted({ entry }: Extract<DurablePaxosRecord, { kind: 'accepted' }>, sequence: number): void {
    const { slot, ballot, value, digest } = entry;
    const payloadBytes = value.length;
    if (logCrc32(value, { start: 0, end: payloadBytes, seed: 0 }) !== digest)
      throw new Error(`the value of slot ${slot} does not match its digest when written; memory is damaged`);
    const batch = this.#batchFor(logRecordBytes(payloadBytes));
    batch.frame.bytes.set(value, batch.payloadAt);
    batch.add('accepted', { slot, ballot, payloadBytes, digest });
    this.#promised = Math.max(this.#promised, ballot);
    this.#acceptedUpTo = Math.max(this.#acceptedUpTo, slot);
    const segment = this.#segments.at(-1) as LogSegment;
    segment.acceptedUpTo = Math.max(segment.acceptedUpTo, slot);
    this.#countRecord(batch, sequence);
  }

  #countRecord(batch: WriteBatch, sequence: number): void {
    batch.lastSequence = sequence;
    batch.recordCount += 1;
    this.#unsyncedRecords += 1;
  }

  #batchFor(size: number): WriteBatch {
    const filling = this.#filling;
    if (filling?.fits(size, this.#options.segmentBytes)) return filling;
    if (filling !== null) this.#close();
    return this.#begin(size);
  }

  /**
   * Begins a batch with its head. Moves to the next segment if the head and a record of `size` bytes do not fit in this
   * one.
   */
  #begin(size: number): WriteBatch {
    const { segmentBytes, batchBytes, position } = this.#options;
    const headSize = logRecordBytes(batchHeadRecordBytes(this.#votes.length));
    const needed = headSize + size + LOG_RECORD_HEADER_BYTES;
    if (this.#offset + needed > segmentBytes) {
      if (FIRST_LOG_RECORD_OFFSET + needed > segmentBytes)
        throw new RangeError(`a record of ${size} bytes fits no segment`);
      this.#nextSegment();
    }
    const memory = this.#memory.take(Math.max(batchBytes, needed + FIRST_LOG_RECORD_OFFSET));
    const batch = new WriteBatch({
      memory,
      segment: this.#segment,
      offset: this.#offset,
      firstNumber: this.#nextNumber,
      life: position.life,
      salt: this.#salt,
    });
    this.#putHead(batch);
    this.#filling = batch;
    this.#isHeadDue = false;
    return batch;
  }

  #nextSegment(): void {
    this.#segment += 1;
    this.#offset = FIRST_LOG_RECORD_OFFSET;
    this.#segments.push({ segment: this.#segment, acceptedUpTo: 0 });
  }

  #putHead(batch: WriteBatch): void {
    const head = {
      baseSlot: this.#baseSlot,
      keptFrom: this.#keptFrom,
      acceptedUpTo: this.#acceptedUpTo,
      coversFrom: this.#headNumber,
      firstSegment: this.#firstSegment,
      votes: this.#votes,
    };
    batch.addHead(head, this.#decidedUpTo, this.#promised);
    this.#headNumber = batch.firstNumber;
  }

  #closeDue(): void {
    if (this.#filling === null && this.#isHeadDue) {
      this.#begin(0);
      this.#isFlushDue = true;
    }
    if (this.#filling !== null && (this.#isFlushDue || this.#isHeadDue)) this.#close();
  }

  #close(): void {
    const batch = this.#filling as WriteBatch;
    batch.close();
    this.#filling = null;
    this.#isFlushDue = false;
    this.#closed.push(batch);
    this.#votes = batch.votes;
    this.#offset = batch.endOffset;
    this.#nextNumber = batch.nextNumber;
    this.#unsyncedBytes += batch.byteLength;
  }

  #onBatchWritten(): void {
    this.#invariants.onWritten();
    const batch = this.#inFlight as WriteBatch;
    this.#inFlight = null;
    for (const vote of batch.votes) if (vote.slot > 0) this.#index.accepted(vote.slot, vote.ballot, vote);
    if (batch.decidedUpTo > 0) this.#index.decided(batch.decidedUpTo);
    this.#durableNumber = batch.nextNumber - 1;
    this.#writtenSegment = batch.segment;
    this.#durableUpTo = Math.max(this.#durableUpTo, batch.lastSequence);
    this.#durableBase = batch.baseSlot;
    this.#unsyncedBytes -= batch.byteLength;
    this.#unsyncedRecords -= batch.recordCount;
    this.#memory.giveBack(batch.frame.bytes);
    if (batch.firstSegment > this.#removedBelow) this.#removeBelow(batch.firstSegment);
  }

  #removeBelow(segment: number): void {
    const files: string[] = [];
    for (let old = this.#removedBelow; old < segment; old++) files.push(logSegmentPath(old));
    this.#removedBelow = segment;
    while ((this.#segments[0]?.segment ?? segment) < segment) this.#segments.shift();
    this.#side.push({ kind: 'remove', lane: 'side', files });
  }

  #prepareSegment(): void {
    if (this.#creating > 0) return;
    const isUsed = this.#segment > this.#readySegment || this.#offset > this.segmentBytes * PREPARE_AFTER;
    const wanted = isUsed ? this.#segment + 1 : this.#segment;
    if (this.#readySegment >= wanted) return;
    this.#creating = this.#readySegment + 1;
    this.#invariants.onCreate(this.#creating);
    const file = logSegmentPath(this.#creating);
    this.#side.unshift({ kind: 'create', lane: 'side', file, sizeBytes: this.segmentBytes });
  }
}
