/**
 * Limits the unacknowledged bytes sent to one member. The window grows while a full window is answered within two
 * heartbeats, and shrinks otherwise. Data that a link, a disk or an event loop cannot handle in time would only queue
 * up and delay the heartbeats behind it.
 */

/** Multiples of `maxBatchBytes`. */
const LEAST = 1 / 4;
const MAX_WINDOW = 4;
/** The minimum window. A few packets are too little data to delay other messages. */
const MIN_BYTES = 4096;
const IN_TIME_HEARTBEATS = 2;
/** Approximate bytes of a message besides its values. */
export const MESSAGE_OVERHEAD_BYTES = 64;

export interface SendWindowLimits {
  readonly maxBatchBytes: number;
  readonly heartbeatMs: number;
}

export interface InFlightMessage {
  readonly bytes: number;
  readonly atMs: number;
  /** This message left the window at least half full. A lighter load says nothing about the right window size. */
  readonly isTelling: boolean;
}

export class SendWindow {
  #bytes: number;
  #inFlightBytes = 0;
  #resizedAtMs = Number.NEGATIVE_INFINITY;
  readonly #limits: SendWindowLimits;

  constructor(limits: SendWindowLimits) {
    this.#limits = limits;
    this.#bytes = Math.max(MIN_BYTES, LEAST * limits.maxBatchBytes);
  }

  /** The bytes that may be sent now; 0 while the window is at least half full, so that pages do not keep shrinking. */
  get roomBytes(): number {
    const room = this.#bytes - this.#inFlightBytes;
    return room * 2 > this.#bytes ? room : 0;
  }

  send(bytes: number, nowMs: number): InFlightMessage {
    this.#inFlightBytes += bytes;
    return { bytes, atMs: nowMs, isTelling: this.#inFlightBytes * 2 >= this.#bytes };
  }

  /** `excusedMs`: a further delay that a smaller window would not avoid. */
  onAnswered({ bytes, atMs, isTelling }: InFlightMessage, nowMs: number, excusedMs = 0): void {
    this.#inFlightBytes -= bytes;
    // Resize only once for all messages that were in flight together.
    if (!isTelling || atMs < this.#resizedAtMs) return;
    this.#resize(nowMs - atMs - excusedMs <= IN_TIME_HEARTBEATS * this.#limits.heartbeatMs ? 2 : 1 / 2, nowMs);
  }

  /** Treats everything in flight as lost. */
  onLost(nowMs: number): void {
    this.#inFlightBytes = 0;
    this.#resize(1 / 2, nowMs);
  }

  #resize(factor: number, nowMs: number): void {
    const { maxBatchBytes } = this.#limits;
    this.#resizedAtMs = nowMs;
    const bytes = Math.min(MAX_WINDOW * maxBatchBytes, this.#bytes * factor);
    this.#bytes = Math.max(MIN_BYTES, LEAST * maxBatchBytes, bytes);
  }
}
