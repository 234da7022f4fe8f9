/** Slows an address that has exceeded its rate. Its requests are delayed rather than refused, because a refused client retries at once. */

const MAX_WAIT_MS = 5000;
const MAX_ADDRESSES = 10_000;

interface ThrottleOptions {
  /** An address may make one request in this time. */
  readonly intervalMs: number;
  /** An address that was idle may make this many at once. */
  readonly burst: number;
  readonly nowMs: () => number;
}

export class AddressThrottle {
  readonly #options: ThrottleOptions;
  /** Until when each address has exceeded its rate. The least recently used address comes first. */
  readonly #usedUntilMs = new Map<string, number>();

  constructor(options: ThrottleOptions) {
    this.#options = options;
  }

  waitMs(address: string): number {
    const { intervalMs, burst, nowMs } = this.#options;
    return Math.max(0, (this.#usedUntilMs.get(address) ?? 0) - burst * intervalMs - nowMs());
  }

  /** Charges the request only if it must wait. Unless it `mayTry`, too many others are waiting before it. */
  queue(address: string): { readonly waitMs: number; readonly mayTry: boolean } {
    const waitMs = this.waitMs(address);
    if (waitMs === 0) return { waitMs: 0, mayTry: true };
    if (waitMs > MAX_WAIT_MS) return { waitMs: MAX_WAIT_MS, mayTry: false };
    this.charge(address);
    return { waitMs, mayTry: true };
  }

  charge(address: string): void {
    const { intervalMs, burst, nowMs } = this.#options;
    const untilMs = Math.max(nowMs(), this.#usedUntilMs.get(address) ?? 0) + intervalMs;
    this.#usedUntilMs.delete(address);
    // The cap frees an address soon after a flood has ended.
    this.#usedUntilMs.set(address, Math.min(untilMs, nowMs() + burst * intervalMs + 2 * MAX_WAIT_MS));
    const [oldest = ''] = this.#usedUntilMs.keys();
    if (this.#usedUntilMs.size > MAX_ADDRESSES) this.#usedUntilMs.delete(oldest);
  }
}
