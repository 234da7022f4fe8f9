/**
 * For tests: the planner over files in memory, with a history that a real acceptor could have written, and a reference
 * copy of what must not be forgotten.
 */
import type { Ballot, Slot } from '../../shared/contract/cluster/ballot.ts';
import { crc32Of } from '../../shared/basics/digest.ts';
import type { PaxosEntry } from '../../shared/contract/cluster/peer.ts';
import type { DurablePaxosRecord } from '../../paxos/interface.ts';
import { FIRST_LOG_RECORD_OFFSET } from './batch.ts';
import { type DiskCommand, SYNC_MARK_FILE, logSegmentPath, parseLogSegmentNumber } from './commands.ts';
import { LogEntryIndex } from './entry-index.ts';
import { decodeSyncMark, newSyncMark } from './mark.ts';
import { LogWritePlanner } from './planner.ts';
import type { LogPosition } from './position.ts';
import { logChecksumSaltOf } from './record.ts';
import { readLogEntry, type RecoveredLog, type LogRecoveryOptions, recoverLog } from './scan.ts';
import type { SealedLogFiles } from './sealed.ts';

export const SEGMENT_BYTES = 8 * 1024;
const BATCH_BYTES = 2 * 1024;
const SALT = logChecksumSaltOf('00c0ffee00c0ffee');

/** Position in a log whose first segment has just been created. */
export function emptyLogPosition(salt: number): LogPosition {
  return {
    salt,
    life: 1,
    mark: { upTo: 0, slot: 0 },
    segment: 1,
    offset: FIRST_LOG_RECORD_OFFSET,
    nextNumber: 1,
    readySegment: 1,
    segments: [{ segment: 1, acceptedUpTo: 0 }],
    promised: 0,
    decidedUpTo: 0,
    acceptedUpTo: 0,
    baseSlot: 0,
    keptFrom: 1,
    firstSegment: 1,
    votes: [],
    headNumber: 1,
  };
}

/** Small, fast, seeded: mulberry32. */
export function randomFrom(seed: number): (below: number) => number {
  let state = seed >>> 0;
  return (below) => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return Math.floor((((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * below);
  };
}

export class LogUnderTest {
  files = new Map<string, Uint8Array>();
  planner: LogWritePlanner;
  index: LogEntryIndex;
  promised: Ballot = 0;
  decidedUpTo: Slot = 0;
  baseSlot: Slot = 0;
  keptFrom: Slot = 1;
  readonly accepted = new Map<Slot, PaxosEntry>();
  sequence = 0;
  #unacknowledged: { readonly sequence: number; readonly record: DurablePaxosRecord }[] = [];

  constructor() {
    this.files.set(logSegmentPath(1), new Uint8Array(SEGMENT_BYTES));
    this.files.set(SYNC_MARK_FILE, newSyncMark(SALT));
    this.index = new LogEntryIndex();
    this.planner = this.#plan(emptyLogPosition(SALT));
  }

  append(record: DurablePaxosRecord): void {
    this.sequence += 1;
    this.#unacknowledged.push({ sequence: this.sequence, record });
    this.planner.append([{ sequence: this.sequence, record }]);
  }

  /** Executes all commands. With `untilWrites`, stops before the log write of that number and returns it. */
  run(untilWrites = Number.POSITIVE_INFINITY): DiskCommand | null {
    this.planner.flush();
    for (let writes = 0; ;) {
      const command = this.planner.next('side') ?? this.planner.next('log');
      if (command === null) return null;
      if (command.lane === 'log' && ++writes >= untilWrites) return command;
      this.complete(command);
    }
  }

  complete(command: DiskCommand): void {
    this.carryOut(command);
    this.planner.done(command);
    this.#acknowledge();
  }

  /** Flushes all records and calls `recordSynced`, as a clean stop does. */
  stop(): void {
    this.run();
    while (this.planner.needsSyncRecord) {
      this.planner.recordSynced();
      this.run();
    }
  }

  carryOut(command: DiskCommand): void {
    if (command.kind === 'create') this.files.set(command.file, new Uint8Array(command.sizeBytes));
    else if (command.kind === 'remove') for (const file of command.files) this.files.delete(file);
    else (this.files.get(command.file) as Uint8Array).set(command.bytes, command.offset);
  }

  recover(): RecoveredLog {
    return recoverLog(...this.onDisk());
  }

  onDisk(): [SealedLogFiles, LogRecoveryOptions] {
    const mark = decodeSyncMark(this.files.get(SYNC_MARK_FILE) as Uint8Array, SALT);
    if (mark === null) throw new Error('no mark');
    const segments = [...this.files.keys()]
      .map((file) => parseLogSegmentNumber(file.slice(4)))
      .filter((found) => found !== null);
    const read = (segment: number) => this.files.get(logSegmentPath(segment)) as Uint8Array;
    const readStart = (segment: number, bytes: number) => read(segment).slice(0, bytes);
    return [
      { segments, read, readStart },
      { salt: SALT, mark, segmentBytes: SEGMENT_BYTES },
    ];
  }

  /** Restarts from `recovered`. */
  restart({ settle, position, index }: RecoveredLog): void {
    for (const file of settle.remove) this.files.delete(file);
    const file = new Uint8Array(settle.sizeBytes);
    file.set((this.files.get(settle.file) as Uint8Array).subarray(0, settle.offset));
    this.files.set(settle.file, file);
    this.index = index;
    this.planner = this.#plan(position);
    this.sequence = 0;
    this.#unacknowledged = [];
  }

  entry(slot: Slot, index = this.index): PaxosEntry | null {
    const place = index.find(slot);
    const file = place && this.files.get(logSegmentPath(place.segment));
    return place && file ? readLogEntry(file, place.offset, SALT) : null;
  }

  /** The acknowledged slots that `recovered` has lost or changed, or reports as faulty under too low a ballot. */
  forgottenIn(recovered: RecoveredLog): Slot[] {
    const accepted = new Map(recovered.accepted.map((entry) => [entry.slot, entry]));
    const faulty = new Map(recovered.faulty.map(({ slot, ballot }) => [slot, ballot]));
    const isKept = ({ slot, ballot, digest }: PaxosEntry) => {
      if (slot <= recovered.baseSlot) return true;
      const isDecided = slot <= recovered.decidedUpTo;
      const found = (isDecided ? this.entry(slot, recovered.index) : accepted.get(slot)) ?? null;
      if (faulty.has(slot)) return !isDecided && found === null && (faulty.get(slot) ?? ballot) >= ballot;
      return found !== null && (found.ballot > ballot || (found.ballot === ballot && found.digest === digest));
    };
    return [...this.accepted.values()].filter((entry) => !isKept(entry)).map(({ slot }) => slot);
  }

  #plan(position: LogPosition): LogWritePlanner {
    return new LogWritePlanner({ segmentBytes: SEGMENT_BYTES, batchBytes: BATCH_BYTES, position, index: this.index });
  }

  #acknowledge(): void {
    const { durableUpTo } = this.planner;
    while ((this.#unacknowledged[0]?.sequence ?? Number.POSITIVE_INFINITY) <= durableUpTo) {
      const { record } = this.#unacknowledged.shift() as { record: DurablePaxosRecord };
      if (record.kind === 'promised') this.promised = Math.max(this.promised, record.ballot);
      else if (record.kind === 'accepted') this.accepted.set(record.entry.slot, record.entry);
      else this.decidedUpTo = Math.max(this.decidedUpTo, record.upTo);
    }
  }
}

/** An acceptor's history: ballots rise, undecided slots may get another value with each, decided ones never. */
export class History {
  readonly #random: (below: number) => number;
  #ballot = 1025;
  #next = 1;
  #decided = 0;
  readonly #values = new Map<Slot, Uint8Array>();

  constructor(random: (below: number) => number) {
    this.#random = random;
  }

  step(log: LogUnderTest): void {
    const random = this.#random;
    const kind = random(12);
    if (kind === 0) {
      this.#ballot += 1024 * (1 + random(3));
      log.append({ kind: 'promised', ballot: this.#ballot });
    } else if (kind === 1 && this.#decided < this.#next - 1) {
      this.#decided += 1 + random(this.#next - 1 - this.#decided);
      log.append({ kind: 'decided', upTo: this.#decided });
    } else if (kind === 2 && this.#decided < this.#next - 1) {
      // A new leader proposes everything undecided again, perhaps with other values.
      this.#ballot += 1024;
      for (let slot = this.#decided + 1; slot < this.#next; slot++) this.#accept(log, slot, random(2) === 0);
    } else {
      for (let count = random(6); count >= 0; count--) this.#accept(log, this.#next++, true);
    }
  }

  get decidedUpTo(): Slot {
    return this.#decided;
  }

  /** After a crash nothing is known but what survived. */
  resume(recovered: RecoveredLog): void {
    this.#ballot = Math.max(this.#ballot, recovered.promised) + 1024;
    this.#decided = recovered.decidedUpTo;
    this.#next = Math.max(recovered.decidedUpTo, recovered.accepted.at(-1)?.slot ?? 0) + 1;
  }

  #accept(log: LogUnderTest, slot: Slot, isNewValue: boolean): void {
    let value = this.#values.get(slot);
    if (value === undefined || isNewValue)
      value = Uint8Array.from({ length: this.#random(120) }, () => this.#random(256));
    this.#values.set(slot, value);
    log.append({ kind: 'accepted', entry: { slot, ballot: this.#ballot, value, digest: crc32Of(value) } });
  }
}
