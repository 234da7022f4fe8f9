/**
 * Adapts the size of answers to each member's link. An answer that the link cannot carry in time delays the heartbeats
 * behind it, and the member requests data that is still in flight. With a fixed size, a slow link would carry only
 * retransmissions. So the size doubles when a member promptly requests the next part, and halves when it repeats a
 * request or the link has delayed it. A member that is late only because it is busy keeps its size.
 */
import type { MemberSlot, Slot } from '../shared/contract/cluster/ballot.ts';
import type { PeerTracker } from './peers.ts';

/** Fractions of `maxBatchBytes`. */
const FIRST_SHARE = 1 / 4;
const MIN_SHARE = 1 / 16;
/** An answer is in time within the link's latency plus one heartbeat interval, clamped to these two bounds. */
const IN_TIME_HEARTBEATS = 2;
const IN_TIME_HEARTBEATS_FAR = 4;

interface Limits {
  readonly maxBatchBytes: number;
  readonly heartbeatMs: number;
  readonly peers: Pick<PeerTracker, 'get'>;
}

interface Answer {
  readonly to: MemberSlot;
  readonly fromSlot: Slot;
  readonly atMs: number;
  readonly maxBytes: number;
}

export class PeerResponseSizeLimiter {
  #last = new Map<MemberSlot, Answer>();
  readonly #limits: Limits;
  readonly #largestBytes: number;

  /** `maxBatches`: the largest answer, as a multiple of `maxBatchBytes`. */
  constructor(limits: Limits, maxBatches: number) {
    this.#limits = limits;
    this.#largestBytes = maxBatches * limits.maxBatchBytes;
  }

  /** The byte limit for the next answer, which begins at `fromSlot`. */
  next(to: MemberSlot, fromSlot: Slot, nowMs: number): number {
    const last = this.#last.get(to);
    const maxBytes = last === undefined ? FIRST_SHARE * this.#limits.maxBatchBytes : this.#after(last, fromSlot, nowMs);
    this.#last.set(to, { to, fromSlot, atMs: nowMs, maxBytes });
    return maxBytes;
  }

  #after({ to, fromSlot, atMs, maxBytes }: Answer, nextSlot: Slot, nowMs: number): number {
    const { maxBatchBytes, heartbeatMs, peers } = this.#limits;
    const farMs = Math.min((peers.get(to)?.latencyMs ?? 0) + heartbeatMs, IN_TIME_HEARTBEATS_FAR * heartbeatMs);
    const isInTime = nextSlot > fromSlot && nowMs - atMs <= Math.max(IN_TIME_HEARTBEATS * heartbeatMs, farMs);
    if (isInTime) return Math.min(this.#largestBytes, maxBytes * 2);
    return nextSlot > fromSlot && this.#isLinkClear(to) ? maxBytes : Math.max(MIN_SHARE * maxBatchBytes, maxBytes / 2);
  }

  /**
   * Tells a slow link from a busy member. Behind a slow link, a member keeps sending heartbeats, but our heartbeats
   * queue behind the answer, so its replies stop. A busy member sends both heartbeats and replies, or neither.
   */
  #isLinkClear(to: MemberSlot): boolean {
    const { heartbeatAtMs = null, repliedAtMs = null } = this.#limits.peers.get(to) ?? {};
    return heartbeatAtMs !== null && repliedAtMs !== null && heartbeatAtMs - repliedAtMs <= this.#limits.heartbeatMs;
  }
}
