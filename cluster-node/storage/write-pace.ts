import { setTimeout as sleep } from 'node:timers/promises';

/** Sleeps after each write to keep the overall rate within the limit. */
export class WritePace {
  readonly #bytesPerMs: number;
  readonly #startedAtMs = performance.now();
  #bytes = 0;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1000;
  }

  async wrote(bytes: number, signal: AbortSignal | undefined): Promise<void> {
    this.#bytes += bytes;
    const aheadMs = this.#bytes / this.#bytesPerMs - (performance.now() - this.#startedAtMs);
    if (aheadMs > 1) await sleep(aheadMs, undefined, { signal });
  }
}
