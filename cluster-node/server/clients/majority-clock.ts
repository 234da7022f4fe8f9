/**
 * The time that a majority of the voters' clocks has reached. Stamps never go backwards, so one future timestamp would
 * spoil all later stamps. With this clock, only a majority of wrong clocks can cause that.
 */
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { majorityOf } from '../../shared/contract/cluster/configuration.ts';

/** Clocks within this distance agree. The node then prefers its own clock, since peers' readings arrive delayed. */
const AGREEING_MS = 1000;

/** Keeps each member's wall clock as an offset from local monotonic time, which stays valid while it is away. */
export class MajorityClock {
  /** Whether a majority of the clocks is near the time. Read-only outside this class. */
  isAgreed = false;
  #offsetMs = 0;
  /** The last two offsets of each member. A delayed reading appears too early, so the larger offset counts. */
  readonly #heard = new Map<MemberSlot, readonly [number, number]>();

  get hasHeardAnother(): boolean {
    return this.#heard.size > 0;
  }

  /** All `nowMs` are monotonic. */
  hear(from: MemberSlot, unixMs: number, nowMs: number): void {
    const offsetMs = unixMs - nowMs;
    this.#heard.set(from, [offsetMs, this.#heard.get(from)?.[0] ?? offsetMs]);
  }

  /** Call this often. If the clocks of a majority are not known, the earliest known clock is used. */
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
