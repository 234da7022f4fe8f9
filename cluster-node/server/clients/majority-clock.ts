/**
 * The time that a majority of the voters' clocks has reached. Stamps never go backwards, so one time in the future would
 * spoil all after it. This way, it takes a majority of wrong clocks to make one.
 */
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { majorityOf } from '../../shared/contract/cluster/configuration.ts';

/** Clocks that are closer agree. Then the node's own is the better one, because the others' readings have travelled. */
const AGREEING_MS = 1000;

/** Offsets lead from this process's monotonic time to a member's time of day, so they stay valid while a member is away. */
export class MajorityClock {
  /** Whether a majority of the clocks is near the time. Read-only outside this class. */
  isAgreed = false;
  #offsetMs = 0;
  /** The last two of each member. A reading that was delayed is too early, so the later one counts. */
  readonly #heard = new Map<MemberSlot, readonly [number, number]>();

  get hasHeardAnother(): boolean {
    return this.#heard.size > 0;
  }

  /** All `nowMs` are monotonic. */
  hear(from: MemberSlot, unixMs: number, nowMs: number): void {
    const offsetMs = unixMs - nowMs;
    this.#heard.set(from, [offsetMs, this.#heard.get(from)?.[0] ?? offsetMs]);
  }

  /** Call this often. With fewer clocks than a majority, the earliest counts. */
  adjust(own: { member: MemberSlot; unixMs: number }, voters: readonly MemberSlot[], nowMs: number): void {
    const ownMs = own.unixMs - nowMs;
    const offsets = voters.flatMap((member) => {
      const heard = member === own.member ? [ownMs] : this.#heard.get(member);
      return heard === undefined ? [] : Math.max(...heard);
    });
    const majority = majorityOf(voters.length);
    const reachedMs = offsets.sort((a, b) => b - a)[Math.min(majority, offsets.length) - 1] ?? ownMs;
    const agrees = (offsetMs: number) => Math.abs(offsetMs - reachedMs) <= AGREEING_MS;
    this.#offsetMs = agrees(ownMs) ? ownMs : reachedMs;
    this.isAgreed = offsets.filter(agrees).length >= majority;
  }

  unixMsAt(nowMs: number): number {
    return Math.max(0, Math.floor(nowMs + this.#offsetMs));
  }
}
