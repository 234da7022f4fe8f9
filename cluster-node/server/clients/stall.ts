/** Measures how long a leader's proposals have waited. Only a commit ends the wait, so a new election does not hide it. */
import { REQUESTS_STALLED_AFTER_MS } from '../../shared/judgement/client-service.ts';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';

/** A longer gap between two polls means that this process was stalled. */
const MAX_STEP_MS = 1000;

export class CommitStallDetector {
  #decidedUpTo = 0;
  #waitedMs = 0;
  #idleMs = 0;
  /** Consecutive commits that each ended a stall. From the second such commit on, they do not count as recovery. */
  #lateCommits = 0;

  /** 0 unless this node leads and has undecided slots, or had them just now. */
  get stalledMs(): number {
    const waitingMs = this.#idleMs === 0 ? Math.round(this.#waitedMs) : 0;
    return Math.max(waitingMs, this.#lateCommits > 1 ? REQUESTS_STALLED_AFTER_MS : 0);
  }

  poll(
    { role, undecidedSlots, decidedUpTo }: Pick<PaxosCoreStatus, 'role' | 'undecidedSlots' | 'decidedUpTo'>,
    passedMs: number,
  ): void {
    const isWaiting = role === 'leader' && undecidedSlots > 0;
    this.#idleMs = isWaiting ? 0 : this.#idleMs + passedMs;
    if (decidedUpTo !== this.#decidedUpTo) {
      this.#lateCommits = this.#waitedMs >= REQUESTS_STALLED_AFTER_MS ? this.#lateCommits + 1 : 0;
      this.#waitedMs = 0;
    } else if (isWaiting) this.#waitedMs += Math.min(passedMs, MAX_STEP_MS);
    if (this.#idleMs > REQUESTS_STALLED_AFTER_MS) this.#lateCommits = 0;
    this.#decidedUpTo = decidedUpTo;
  }
}
