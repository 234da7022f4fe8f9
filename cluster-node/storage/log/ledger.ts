/**
 * Replays a log's records in order to compute its state, and works out what is known about missing records.
 *
 * A missing record is at first only a number. The next head that covers it says what it was: not a vote, a promise
 * (then it counts as if it were there), or an accepted slot (then the slot is faulty, unless a later record accepts it
 * again). If that head's copy is lost too, the head still says which ballot was promised and up to which slot anything
 * was accepted: every slot that was not decided when the record was written may be affected.
 */
import type { Ballot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { FaultySlot } from '../../shared/contract/cluster/peer.ts';
import type { LogDamage } from './damage.ts';
import { LogEntryIndex } from './entry-index.ts';
import type { BatchHeadRecord, LogVote } from './head.ts';
import type { LogRecordHeader } from './record.ts';
import type { ScannedLogRecord } from './segment-scan.ts';

/** Missing records that no head has explained yet. */
interface Missing {
  readonly ranges: { readonly from: number; readonly upTo: number }[];
  /** The decided slot when the first of these records was written. */
  readonly decidedUpTo: Slot;
  /** For each slot that was accepted since then, the number of its last intact record. */
  readonly acceptedSince: Map<Slot, number>;
}

export class LogRecoveryLedger {
  readonly index = new LogEntryIndex();
  readonly damages: LogDamage[] = [];
  /** Votes since the last intact head, which the next head must repeat. */
  uncovered: LogVote[] = [];
  headNumber = 1;
  promised: Ballot = 0;
  acceptedUpTo: Slot = 0;
  baseSlot: Slot = 0;
  keptFrom: Slot = 1;
  firstSegment = 1;
  /** Number of the next record. */
  expected = 1;
  readonly #faulty = new Map<Slot, Ballot | null>();
  readonly #acceptedIn = new Map<number, Slot>();
  #missing: Missing | null = null;

  /** The first missing record that nothing explains; null when there is none. */
  get unresolvedFrom(): number | null {
    return this.#missing?.ranges[0]?.from ?? null;
  }

  /** A decided record cannot be trusted after a missing record, which may have changed a slot's value. */
  get knownDecidedUpTo(): Slot {
    return Math.max(this.baseSlot, this.#missing?.decidedUpTo ?? this.index.decidedUpTo);
  }

  acceptedIn(segment: number): Slot {
    return this.#acceptedIn.get(segment) ?? 0;
  }

  note(damage: LogDamage): void {
    this.damages.push(damage);
  }

  /** Takes the next record that is present; its payload may be damaged. */
  record({ header, isWhole, head }: ScannedLogRecord): void {
    if (header.number > this.expected) this.#noteMissing(this.expected, header.number - 1);
    this.expected = header.number + 1;
    switch (header.kind) {
      case 'promised':
        this.promised = Math.max(this.promised, header.ballot);
        this.uncovered.push(header);
        return;
      case 'accepted':
        return this.#accepted(header, isWhole);
      case 'decided':
        return this.index.decided(header.slot);
      case 'head':
        this.promised = Math.max(this.promised, header.ballot);
        if (head !== null) this.#head(header, head);
        return this.index.decided(header.slot);
    }
  }

  /** Slots up to `sealedUpTo` need no record here. */
  finish(sealedUpTo: Slot): {
    decidedUpTo: Slot;
    faulty: FaultySlot[];
    wanted: { slot: Slot; segment: number; offset: number }[];
  } {
    const { index, baseSlot } = this;
    index.decided(baseSlot);
    index.trimBelow(this.keptFrom);
    for (let slot = Math.max(baseSlot, sealedUpTo) + 1; slot <= index.decidedUpTo; slot++)
      if (index.find(slot) === null && !this.#faulty.has(slot)) this.#faulty.set(slot, null);
    const faulty = [...this.#faulty]
      .filter(([slot]) => slot > baseSlot)
      .map(([slot, ballot]) => ({ slot, ballot }))
      .sort((left, right) => left.slot - right.slot);
    const firstFaulty = faulty[0]?.slot ?? Number.POSITIVE_INFINITY;
    const decidedUpTo = Math.min(index.decidedUpTo, firstFaulty - 1);
    const wanted = [];
    for (let slot = decidedUpTo + 1; slot <= this.acceptedUpTo; slot++) {
      const place = index.find(slot);
      if (place !== null) wanted.push({ slot, ...place });
    }
    return { decidedUpTo, faulty, wanted };
  }

  #accepted(header: LogRecordHeader, isWhole: boolean): void {
    const { slot, ballot, segment } = header;
    this.promised = Math.max(this.promised, ballot);
    this.acceptedUpTo = Math.max(this.acceptedUpTo, slot);
    this.#acceptedIn.set(segment, Math.max(this.acceptedIn(segment), slot));
    this.uncovered.push(header);
    if (!isWhole) return this.#lost(slot, ballot, this.index.decidedUpTo);
    // Whatever was lost before this, the value of this record is what the slot holds now.
    this.#faulty.delete(slot);
    this.#missing?.acceptedSince.set(slot, header.number);
    this.index.accepted(slot, ballot, header);
  }

  /** Adopts the state in a head. The caller applies its decided slot afterwards. */
  #head(header: LogRecordHeader, head: BatchHeadRecord): void {
    this.acceptedUpTo = Math.max(this.acceptedUpTo, head.acceptedUpTo);
    this.baseSlot = Math.max(this.baseSlot, head.baseSlot);
    this.keptFrom = Math.max(this.keptFrom, head.keptFrom);
    this.firstSegment = Math.max(this.firstSegment, head.firstSegment);
    if (this.#missing !== null) this.#explain(this.#missing, header, head);
    this.#missing = null;
    this.uncovered = [];
    this.headNumber = header.number;
  }

  #noteMissing(from: number, upTo: number): void {
    this.#missing ??= { ranges: [], decidedUpTo: this.index.decidedUpTo, acceptedSince: new Map() };
    this.#missing.ranges.push({ from, upTo });
  }

  #explain(missing: Missing, header: LogRecordHeader, head: BatchHeadRecord): void {
    const isMissing = (number: number) => missing.ranges.some(({ from, upTo }) => number >= from && number <= upTo);
    // An intact record supersedes only the lost records before it, not those in a later gap.
    const isAcceptedAfter = (slot: Slot, number: number) => (missing.acceptedSince.get(slot) ?? 0) > number;
    for (const { number, slot, ballot } of head.votes) {
      if (!isMissing(number)) continue;
      this.promised = Math.max(this.promised, ballot);
      if (slot > 0 && !isAcceptedAfter(slot, number)) this.#lost(slot, ballot, missing.decidedUpTo);
    }
    const uncovered = missing.ranges.findLast(({ from }) => from < head.coversFrom);
    if (uncovered === undefined) return;
    // Both the records and their copies in a head are lost. Any slot undecided at the time may have been accepted
    // again, under at most this ballot.
    this.promised = Math.max(this.promised, header.ballot);
    for (let slot = Math.max(missing.decidedUpTo, head.baseSlot) + 1; slot <= head.acceptedUpTo; slot++)
      if (!isAcceptedAfter(slot, uncovered.upTo)) this.#markFaulty(slot, null);
  }

  /** An accepted record of this slot is lost; slots up to `decidedThen` were decided when it was written. */
  #lost(slot: Slot, ballot: Ballot, decidedThen: Slot): void {
    this.acceptedUpTo = Math.max(this.acceptedUpTo, slot);
    const isThere = this.index.find(slot) !== null;
    // Every later ballot must propose the decided value, so the entry that is present has the same value as the lost
    // record.
    if (isThere && slot <= decidedThen) return;
    if (isThere && this.index.undecidedBallot(slot) >= ballot) return;
    // Keep the higher ballot: a later record with a damaged value may have marked the slot before a head explained this
    // record.
    this.#markFaulty(slot, Math.max(ballot, this.#faulty.get(slot) ?? 0));
  }

  #markFaulty(slot: Slot, ballot: Ballot | null): void {
    this.#faulty.set(slot, ballot);
    this.index.forget(slot);
  }
}
