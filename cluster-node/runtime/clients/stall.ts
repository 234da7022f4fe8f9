/** Measures how long a leader's proposals have waited. Only a commit ends the wait, so a new election does not hide it. */
import type { CoreStatus } from '../../paxos/interface.ts';

/** Longer gaps between two looks are time in which this process stood still. */
const LONGEST_STEP_MS = 1000;

export class Stall {
  #decidedUpTo = 0;
  #waitedMs = 0;
  #isWaiting = false;

  /** 0 unless this node leads and has undecided slots. */
  get stalledMs(): number {
    return this.#isWaiting ? Math.round(this.#waitedMs) : 0;
  }

  look(
    { role, undecidedSlots, decidedUpTo }: Pick<CoreStatus, 'role' | 'undecidedSlots' | 'decidedUpTo'>,
    passedMs: number,
  ): void {
    this.#isWaiting = role === 'leader' && undecidedSlots > 0;
    if (decidedUpTo !== this.#decidedUpTo) this.#waitedMs = 0;
    else if (this.#isWaiting) this.#waitedMs += Math.min(passedMs, LONGEST_STEP_MS);
    this.#decidedUpTo = decidedUpTo;
  }
}
