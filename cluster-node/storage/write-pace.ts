import { setTimeout as sleep } from 'node:timers/promises';

/** A writer that was slow makes up for at most this much time, so that no long burst follows. */
const MAX_ARREARS_MS = 100;

/** Sleeps after each write to keep the rate within the limit. */
export class WriteThrottle {
  readonly #bytesPerMs: number;
  readonly #signal: AbortSignal | undefined;
  #dueAtMs = performance.now();

  /** A sleep that `signal` ends throws an AbortError. */
  constructor(bytesPerSecond: number, signal: AbortSignal | undefined) {
    this.#bytesPerMs = bytesPerSecond / 1000;
    this.#signal = signal;
  }

  async afterWrite(bytes: number): Promise<void> {
    const nowMs = performance.now();
    this.#dueAtMs = Math.max(this.#dueAtMs, nowMs - MAX_ARREARS_MS) + bytes / this.#bytesPerMs;
    if (this.#dueAtMs - nowMs > 1) await sleep(this.#dueAtMs - nowMs, undefined, { signal: this.#signal });
  }
}
