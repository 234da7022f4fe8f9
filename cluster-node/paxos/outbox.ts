/**
 * Collects the effects of one step, numbers the records to persist, and tracks which are durable. "Now" is the time
 * given to the step: the core has no other clock.
 */
import { reportInvariantViolation } from '../shared/basics/invariant.ts';
import type { Ballot, MemberSlot } from '../shared/contract/cluster/ballot.ts';
import type { PeerMessage } from '../shared/contract/cluster/peer.ts';
import type { PaxosCoreEvent, DurablePaxosRecord, PaxosCoreEffect } from './interface.ts';
import type { PaxosRules } from './rules.ts';
import { VoteInvariantChecker } from './vote-audit.ts';

export class EffectOutbox {
  /** Monotonic milliseconds of the step in progress. */
  nowMs = 0;
  /** Every record with sequence ≤ this is on disk. */
  durableUpTo = 0;
  /** The sequence of the newest record given to the disk; 0 before the first. */
  lastRecord = 0;
  /** True if another proposal follows this step at once, so the current batch is not sent yet. */
  isGathering = false;
  readonly audit: VoteInvariantChecker;
  #effects: PaxosCoreEffect[] = [];
  #rules: PaxosRules;

  constructor(rules: PaxosRules, promised: Ballot) {
    this.audit = new VoteInvariantChecker(promised);
    this.#rules = rules;
  }

  begin(nowMs: number): void {
    // Time that runs backwards would make timeouts fire early or never; the runtime promises a monotonic clock.
    this.nowMs = Math.max(this.nowMs, nowMs);
    this.#effects = [];
  }

  take(): PaxosCoreEffect[] {
    return this.#effects;
  }

  persist(record: DurablePaxosRecord): void {
    this.lastRecord += 1;
    this.audit.onPersist(this.lastRecord, record);
    this.#effects.push({ kind: 'persist', sequence: this.lastRecord, record });
  }

  onDurable(record: number): void {
    const { lastRecord } = this;
    if (record > lastRecord) reportInvariantViolation('only written records become durable', { record, lastRecord });
    this.durableUpTo = Math.max(this.durableUpTo, record);
  }

  /** Sends at once: the message reports nothing that is not on disk already. */
  send(to: MemberSlot, message: PeerMessage): void {
    this.audit.onSend(message, this.durableUpTo);
    this.#effects.push({ kind: 'send', to, message, afterDurable: 0 });
  }

  /** Sends once everything persisted so far is on disk: the message reports a vote. */
  sendDurable(to: MemberSlot, message: PeerMessage): void {
    const mustWait = this.lastRecord > this.durableUpTo && this.#rules.waitsForDisk(message.kind);
    const afterDurable = mustWait ? this.lastRecord : 0;
    this.audit.onSend(message, Math.max(afterDurable, this.durableUpTo));
    this.#effects.push({ kind: 'send', to, message, afterDurable });
  }

  emit(effect: PaxosCoreEffect): void {
    this.#effects.push(effect);
  }

  event(event: PaxosCoreEvent): void {
    this.#effects.push({ kind: 'event', event });
  }
}
