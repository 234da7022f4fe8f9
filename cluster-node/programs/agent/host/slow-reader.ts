/**
 * Takes infrequent readings outside the sampling loop: a drive may take seconds to answer, and a sample must not wait
 * for it. Each reading is returned once, or again if its sample was dropped.
 */
import { singleFlight } from '../../../server/process/bounded.ts';

export interface BackgroundReaderOptions<T> {
  readonly read: () => Promise<T>;
  readonly everyMs: number;
  readonly nowMs: () => number;
  readonly log: (message: string) => void;
}

export class BackgroundReader<T> {
  readonly #options: BackgroundReaderOptions<T>;
  readonly #read: () => Promise<void>;
  #dueMs = Number.NEGATIVE_INFINITY;
  #news: T | null = null;

  constructor(options: BackgroundReaderOptions<T>) {
    this.#options = options;
    this.#read = singleFlight(async () => {
      this.#news = await options.read();
    });
  }

  /** The reading that has not been delivered yet; null: nothing new. Starts the next reading when it is due. */
  get news(): T | null {
    const { everyMs, nowMs, log } = this.#options;
    if (nowMs() >= this.#dueMs) {
      this.#dueMs = nowMs() + everyMs;
      this.#read().catch((error: unknown) => log(`a reading failed: ${String(error)}`));
    }
    return this.#news;
  }

  /** Marks the reading as delivered, or certain to be. */
  given(news: T | null): void {
    if (news !== null && this.#news === news) this.#news = null;
  }
}
