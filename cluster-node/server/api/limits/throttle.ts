/** Slows a key, such as an address, that has exceeded its rate. Its requests are delayed rather than refused, because a refused client retries at once. */

const MAX_WAIT_MS = 5000;
const MAX_KEYS = 10_000;

interface ThrottleOptions {
  /** A key may make one request in this time. */
  readonly intervalMs: number;
  /** A key that was idle may make this many at once. */
  readonly burst: number;
  readonly nowMs: () => number;
}

export class Throttle {
  readonly #options: ThrottleOptions;
  /** Until when each key has exceeded its rate. The least recently used key comes first. */
  readonly #usedUntilMs = new Map<string, number>();

  constructor(options: ThrottleOptions) {
    this.#options = options;
  }

  waitMs(key: string): number {
    const { intervalMs, burst, nowMs } = this.#options;
    return Math.max(0, (this.#usedUntilMs.get(key) ?? 0) - burst * intervalMs - nowMs());
  }

  /** Returns how long a request must wait behind the others. It is charged only if it waits less than the maximum. */
  queue(key: string): number {
    const waitMs = this.waitMs(key);
    if (waitMs > MAX_WAIT_MS) return MAX_WAIT_MS;
    if (waitMs > 0) this.charge(key);
    return waitMs;
  }

  charge(key: string): void {
    const { intervalMs, burst, nowMs } = this.#options;
    const untilMs = Math.max(nowMs(), this.#usedUntilMs.get(key) ?? 0) + intervalMs;
    this.#usedUntilMs.delete(key);
    // The cap frees a key soon after a flood has ended.
    this.#usedUntilMs.set(key, Math.min(untilMs, nowMs() + burst * intervalMs + 2 * MAX_WAIT_MS));
    const [oldest = ''] = this.#usedUntilMs.keys();
    if (this.#usedUntilMs.size > MAX_KEYS) this.#usedUntilMs.delete(oldest);
  }
}
