/**
 * The log's invariants. This keeps its own account of what was appended and written, and checks each step of the planner
 * against it before anything reaches the disk. Each check takes constant time and allocates nothing.
 */
import { reportInvariantViolation } from '../../shared/basics/invariant.ts';
import type { Ballot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { DurablePaxosRecord } from '../../paxos/interface.ts';
import { type WriteBatch, FIRST_LOG_RECORD_OFFSET } from './batch.ts';
import type { LogPosition } from './position.ts';

export type PlannedWriteBatch = Pick<
  WriteBatch,
  'segment' | 'origin' | 'endOffset' | 'firstNumber' | 'nextNumber' | 'firstSegment'
>;

export class LogInvariants {
  readonly #segmentBytes: number;
  #sequence = 0;
  #promised: Ballot;
  /** The highest slot that an entry or a snapshot holds. */
  #heldUpTo: Slot;
  /** The end of the last batch that was given to the disk. */
  #segment: number;
  #offset: number;
  #nextNumber: number;
  #syncedUpTo: number;

  constructor(position: LogPosition, segmentBytes: number) {
    this.#segmentBytes = segmentBytes;
    this.#promised = position.promised;
    this.#heldUpTo = Math.max(position.acceptedUpTo, position.baseSlot);
    this.#segment = position.segment;
    this.#offset = position.offset;
    this.#nextNumber = position.nextNumber;
    this.#syncedUpTo = position.nextNumber - 1;
  }

  /** Sequence 0 marks a copy of an earlier record. */
  onAppend(sequence: number, record: DurablePaxosRecord): void {
    if (sequence !== 0) {
      if (sequence <= this.#sequence)
        reportInvariantViolation('records reach the log in order', { sequence, previous: this.#sequence });
      this.#sequence = sequence;
    }
    if (record.kind === 'accepted') this.onHeld(record.entry.slot);
    else if (record.kind === 'promised') {
      if (record.ballot < this.#promised)
        reportInvariantViolation('the promise in the log never decreases', {
          ballot: record.ballot,
          promised: this.#promised,
        });
      this.#promised = record.ballot;
    } else if (record.upTo > this.#heldUpTo)
      reportInvariantViolation('a decided slot is in the log or in a snapshot', {
        slot: record.upTo,
        heldUpTo: this.#heldUpTo,
      });
  }

  onHeld(slot: Slot): void {
    this.#heldUpTo = Math.max(this.#heldUpTo, slot);
  }

  onWrite({ segment, origin, endOffset, firstNumber, nextNumber, firstSegment }: PlannedWriteBatch): void {
    if (firstNumber !== this.#syncedUpTo + 1)
      reportInvariantViolation('a batch follows the last durable record', {
        firstNumber,
        syncedUpTo: this.#syncedUpTo,
      });
    const isAtEnd =
      segment === this.#segment
        ? Math.max(origin, FIRST_LOG_RECORD_OFFSET) === this.#offset
        : segment > this.#segment && origin === 0;
    if (!isAtEnd)
      reportInvariantViolation('a batch is written at the end of the log', {
        segment,
        origin,
        endSegment: this.#segment,
        endOffset: this.#offset,
      });
    if (endOffset > this.#segmentBytes) reportInvariantViolation('a batch fits its segment', { segment, endOffset });
    if (firstSegment > segment)
      reportInvariantViolation('the segment in use is never removed', { segment, firstSegment });
    this.#segment = segment;
    this.#offset = endOffset;
    this.#nextNumber = nextNumber;
  }

  onWritten(): void {
    if (this.#syncedUpTo === this.#nextNumber - 1)
      reportInvariantViolation('only a batch that was written becomes durable', { syncedUpTo: this.#syncedUpTo });
    this.#syncedUpTo = this.#nextNumber - 1;
  }

  onMark(upTo: number): void {
    if (upTo > this.#syncedUpTo)
      reportInvariantViolation('the mark covers only durable records', { upTo, syncedUpTo: this.#syncedUpTo });
  }

  onCreate(segment: number): void {
    if (segment <= this.#segment)
      reportInvariantViolation('a segment with records is never zeroed', { segment, endSegment: this.#segment });
  }
}
