/** The leader's view of one other member: what it was sent, what it acknowledged, and when to resend. */
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import type { AcceptedMessage } from '../shared/contract/cluster/peer.ts';
import { type InFlightMessage, SendWindow, type SendWindowLimits } from './send-window.ts';

const PATIENCE_HEARTBEATS = 2;
const MAX_PATIENCE_DOUBLINGS = 2;

export class FollowerProgress {
  /** The last slot that a request of this member waits for. The member is notified of that decision at once. */
  awaitsUpTo: Slot = 0;
  durableUpTo: Slot = 0;
  receivedUpTo: Slot = 0;
  /** Every slot up to this one has been sent, is decided, or both. */
  sentUpTo: Slot;
  readonly #window: SendWindow;
  /** Unacknowledged accepts, in slot order. */
  #inFlight: { readonly upTo: Slot; readonly parcel: InFlightMessage }[] = [];
  /** Since when the leader has been waiting for an answer that shows progress. */
  #owesSinceMs: number;
  #failures = 0;
  readonly #heartbeatMs: number;

  constructor(limits: SendWindowLimits, sentUpTo: Slot, nowMs: number) {
    this.#window = new SendWindow(limits);
    this.#heartbeatMs = limits.heartbeatMs;
    this.sentUpTo = sentUpTo;
    this.#owesSinceMs = nowMs;
  }

  /** How many bytes may be sent to the follower now. */
  get roomBytes(): number {
    return this.#window.roomBytes;
  }

  onSent(upTo: Slot, bytes: number, nowMs: number): void {
    if (this.#inFlight.length === 0) this.#owesSinceMs = nowMs;
    this.sentUpTo = upTo;
    this.#inFlight.push({ upTo, parcel: this.#window.send(bytes, nowMs) });
  }

  onAccepted({ durableUpTo, receivedUpTo }: AcceptedMessage, nowMs: number): void {
    if (receivedUpTo > this.receivedUpTo || durableUpTo > this.durableUpTo) {
      this.#owesSinceMs = nowMs;
      this.#failures = 0;
    }
    this.durableUpTo = Math.max(this.durableUpTo, durableUpTo);
    this.receivedUpTo = Math.max(this.receivedUpTo, receivedUpTo);
    this.sentUpTo = Math.max(this.sentUpTo, this.receivedUpTo);
    let answered = 0;
    for (const { upTo, parcel } of this.#inFlight) {
      if (upTo > this.receivedUpTo) break;
      this.#window.onAnswered(parcel, nowMs);
      answered += 1;
    }
    if (answered > 0) this.#inFlight.splice(0, answered);
  }

  /** Whether the follower's answer is so late that the missing entries should be resent. */
  isOverdue(nowMs: number): boolean {
    const patience = PATIENCE_HEARTBEATS * 2 ** Math.min(this.#failures, MAX_PATIENCE_DOUBLINGS);
    return nowMs - this.#owesSinceMs >= patience * this.#heartbeatMs;
  }

  /**
   * Resends from the last durable slot: entries that the follower had only received may have been lost in a crash, and
   * others in transit.
   */
  restartSending(nowMs: number): void {
    this.#failures += 1;
    this.#owesSinceMs = nowMs;
    this.receivedUpTo = this.durableUpTo;
    this.sentUpTo = this.durableUpTo;
    this.#inFlight = [];
    this.#window.onLost(nowMs);
  }
}
