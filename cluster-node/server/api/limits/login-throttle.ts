/**
 * Slows the logins from an address after several have failed. They are delayed rather than refused, because a refused
 * client retries at once. A right password waits too, or its quick answer would give it away.
 */

/** Each failure, and each delayed login, uses up this much of the address's time. */
const TURN_MS = 500;
/** An address may be this far ahead before its logins wait. */
const FREE_MS = 10 * TURN_MS;
const MAX_WAIT_MS = 5000;
const MAX_ADDRESSES = 10_000;

export class LoginThrottle {
  readonly #nowMs: () => number;
  /** Until when each address has used up its time. The least recently used address comes first. */
  readonly #usedUntilMs = new Map<string, number>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** How long a login must wait. Unless it `mayTry`, too many others are waiting, and it is refused afterwards. */
  takeTurn(address: string): { readonly waitMs: number; readonly mayTry: boolean } {
    const waitMs = (this.#usedUntilMs.get(address) ?? 0) - FREE_MS - this.#nowMs();
    if (waitMs <= 0) return { waitMs: 0, mayTry: true };
    if (waitMs > MAX_WAIT_MS) return { waitMs: MAX_WAIT_MS, mayTry: false };
    this.#charge(address);
    return { waitMs, mayTry: true };
  }

  onFailure(address: string): void {
    this.#charge(address);
  }

  #charge(address: string): void {
    const nowMs = this.#nowMs();
    const untilMs = Math.max(nowMs, this.#usedUntilMs.get(address) ?? 0) + TURN_MS;
    this.#usedUntilMs.delete(address);
    // The cap lets an address log in again soon after a flood has ended.
    this.#usedUntilMs.set(address, Math.min(untilMs, nowMs + FREE_MS + 2 * MAX_WAIT_MS));
    const [oldest = ''] = this.#usedUntilMs.keys();
    if (this.#usedUntilMs.size > MAX_ADDRESSES) this.#usedUntilMs.delete(oldest);
  }
}
