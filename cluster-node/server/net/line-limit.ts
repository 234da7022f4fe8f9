/**
 * Rate-limits log lines that an outsider can trigger at will: at most `atMost` lines in `perMs`; the rest are only
 * counted.
 */
export class LogRateLimiter {
  readonly #atMost: number;
  readonly #perMs: number;
  readonly #now: () => number;
  #windowStart = -Infinity;
  #lines = 0;
  #leftOut = 0;

  constructor({ atMost, perMs, now = () => performance.now() }: { atMost: number; perMs: number; now?: () => number }) {
    this.#atMost = atMost;
    this.#perMs = perMs;
    this.#now = now;
  }

  /** Returns the number of lines suppressed before this line, or null if this line must be suppressed too. */
  next(): number | null {
    const now = this.#now();
    if (now - this.#windowStart >= this.#perMs) {
      this.#windowStart = now;
      this.#lines = 0;
    }
    if (this.#lines >= this.#atMost) {
      this.#leftOut += 1;
      return null;
    }
    this.#lines += 1;
    const leftOut = this.#leftOut;
    this.#leftOut = 0;
    return leftOut;
  }
}
