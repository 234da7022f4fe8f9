/** Slows an address that has used up its turns. Its requests are delayed rather than refused, because a refused client retries at once. */

const MAX_WAIT_MS = 5000;
const MAX_ADDRESSES = 10_000;

interface ThrottleOptions {
  /** An address gets one turn in this time. */
  readonly turnMs: number;
  /** An address that was idle has this many turns at once. */
  readonly freeTurns: number;
  readonly nowMs: () => number;
}

export class AddressThrottle {
  readonly #options: ThrottleOptions;
  /** Until when each address has used up its turns. The least recently used address comes first. */
  readonly #usedUntilMs = new Map<string, number>();

  constructor(options: ThrottleOptions) {
    this.#options = options;
  }

  /** Costs a turn only if the request must wait. Unless it `mayTry`, too many others are waiting before it. */
  queue(address: string): { readonly waitMs: number; readonly mayTry: boolean } {
    const { turnMs, freeTurns, nowMs } = this.#options;
    const waitMs = (this.#usedUntilMs.get(address) ?? 0) - freeTurns * turnMs - nowMs();
    if (waitMs <= 0) return { waitMs: 0, mayTry: true };
    if (waitMs > MAX_WAIT_MS) return { waitMs: MAX_WAIT_MS, mayTry: false };
    this.charge(address);
    return { waitMs, mayTry: true };
  }

  charge(address: string): void {
    const { turnMs, freeTurns, nowMs } = this.#options;
    const untilMs = Math.max(nowMs(), this.#usedUntilMs.get(address) ?? 0) + turnMs;
    this.#usedUntilMs.delete(address);
    // The cap frees an address soon after a flood has ended.
    this.#usedUntilMs.set(address, Math.min(untilMs, nowMs() + freeTurns * turnMs + 2 * MAX_WAIT_MS));
    const [oldest = ''] = this.#usedUntilMs.keys();
    if (this.#usedUntilMs.size > MAX_ADDRESSES) this.#usedUntilMs.delete(oldest);
  }
}
