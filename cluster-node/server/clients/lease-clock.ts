/**
 * Decides when leases expire. Time counts from when a node saw a renewal applied, so a lease never ends early. Every
 * node counts, whoever leads, and sends the others the ages of the slots, so the elapsed time survives leader changes
 * and restarts. The clock stops while the node is paused or has no leader, because clients could not renew their
 * leases.
 */
import type { Ballot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { LeaseRenewalAges } from '../../shared/contract/calls/member-call.ts';
import type { LeaseExpiry } from '../../kv/lease-request.ts';
import type { LeaseTableEntry, LeaseTable } from '../../kv/leases.ts';
import { SlotApplyTimes } from './slot-times.ts';

const LEASE_TIMES = {
  /** From the start of one pass over all leases to the start of the next. */
  passMs: 250,
  /** After a change of leader or an overload, a holder has this long to reconnect, or its lease's time if that is less. */
  graceMs: 5000,
  /** All grace periods together extend a lease by at most its own time, within these bounds. */
  extensionMs: { min: 3000, max: 10_000 },
};
export type LeaseClockTimings = typeof LEASE_TIMES;

/** Leases checked in one call. With a million leases a pass takes ten seconds, and leases end that much later. */
const LEASES_AT_ONCE = 1000;
/** Longest step between two calls that counts. Beyond it the node or its host must have been paused. */
const MAX_STEP_MS = 500;

export class LeaseClock {
  readonly #times: LeaseClockTimings;
  readonly #slots = new SlotApplyTimes();
  #heard: LeaseRenewalAges = [];
  #calledAtMs = 0;
  /** Time that leases are measured by. */
  #timeMs = 0;
  #ballot: Ballot = 0;
  #graceBeganMs = 0;
  #passBeganMs = Number.NEGATIVE_INFINITY;
  #leases: Pick<LeaseTable, 'all'> | null = null;
  /** Leases still to be checked in this pass. */
  #rest: Iterator<LeaseTableEntry, unknown> | null = null;
  #oldestInPass: Slot = 0;

  constructor(times = LEASE_TIMES) {
    this.#times = times;
  }

  get isInPass(): boolean {
    return this.#rest !== null;
  }

  /** Returns some of the leases that have expired. Call this often. `ballot` is the leader's, or 0; `nowMs` is monotonic. */
  poll(leases: Pick<LeaseTable, 'all'>, ballot: Ballot, nowMs: number): LeaseExpiry[] {
    if (ballot !== 0 && this.#ballot !== 0) this.#timeMs += Math.min(nowMs - this.#calledAtMs, MAX_STEP_MS);
    this.#calledAtMs = nowMs;
    if (ballot !== this.#ballot) this.beginGrace();
    this.#ballot = ballot;
    if (this.#heard.length > 0) this.#mark(this.#heard.splice(0));
    if (leases !== this.#leases || (this.#rest === null && this.#timeMs >= this.#passBeganMs + this.#times.passMs)) {
      this.#passBeganMs = this.#timeMs;
      this.#leases = leases;
      this.#rest = leases.all();
      this.#oldestInPass = Number.POSITIVE_INFINITY;
    }
    return this.#continueScan();
  }

  /** Holders may have been unable to get through until now. */
  beginGrace(): void {
    this.#graceBeganMs = this.#timeMs;
  }

  /** For the other nodes. Empty if there are no leases. */
  ages(): LeaseRenewalAges {
    return this.#slots.marks.map(({ slot, atMs }) => [slot, Math.floor(this.#timeMs - atMs)]);
  }

  /**
   * Accepts another node's `ages`. They take effect at the next poll; otherwise the time since the last poll would
   * count twice.
   */
  hear(ages: LeaseRenewalAges): void {
    this.#heard = this.#heard.concat(ages);
  }

  /** Whole seconds left; null: not checked since its renewal. When another node leads, the lease may end sooner. */
  secondsLeft({ reckoning, renewedAt, ttl }: Readonly<LeaseTableEntry>): number | null {
    if (reckoning?.renewedAt !== renewedAt) return null;
    return Math.max(0, Math.floor((this.#endOf(reckoning.sinceMs, ttl) - this.#timeMs) / 1000));
  }

  #continueScan(): LeaseExpiry[] {
    const ended: LeaseExpiry[] = [];
    let newest = 0;
    for (let checked = 0; checked < LEASES_AT_ONCE && this.#rest !== null; checked++) {
      const next = this.#rest.next();
      if (next.done) {
        this.#rest = null;
        this.#slots.forgetBelow(this.#oldestInPass);
        break;
      }
      const { id, renewedAt } = next.value;
      newest = Math.max(newest, renewedAt);
      this.#oldestInPass = Math.min(this.#oldestInPass, renewedAt);
      if (this.#isOver(next.value)) ended.push({ id, renewedAt });
    }
    if (newest > 0 && this.#slots.of(newest) > this.#timeMs) this.#mark([[newest, 0]]);
    return ended;
  }

  #mark(ages: LeaseRenewalAges): void {
    const marks = ages.map(([slot, ageMs]) => ({ slot, atMs: this.#timeMs - ageMs }));
    this.#slots.add(marks, this.#timeMs);
  }

  #isOver(lease: LeaseTableEntry): boolean {
    const { renewedAt, ttl } = lease;
    const sinceMs = Math.min(this.#timeMs, this.#slots.of(renewedAt));
    if (lease.reckoning?.renewedAt !== renewedAt || sinceMs < lease.reckoning.sinceMs)
      lease.reckoning = { renewedAt, sinceMs };
    return this.#endOf(lease.reckoning.sinceMs, ttl) <= this.#timeMs;
  }

  #endOf(sinceMs: number, ttl: number): number {
    const { graceMs, extensionMs } = this.#times;
    const ttlMs = ttl * 1000;
    const dueAtMs = sinceMs + ttlMs;
    const latestMs = dueAtMs + Math.min(extensionMs.max, Math.max(extensionMs.min, ttlMs));
    return Math.max(dueAtMs, Math.min(latestMs, this.#graceBeganMs + Math.min(graceMs, ttlMs)));
  }
}
