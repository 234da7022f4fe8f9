/**
 * Detects that this computer slept or that its network changed. Then open connections may be dead, and lost hosts may
 * be reachable again. It checks regularly, because no system reports all of this to a normal process.
 */
import { networkInterfaces } from 'node:os';

/** Time between two checks, in milliseconds. */
export const WAKE_POLL_MS = 2000;
/** If a check is this late on either clock, the computer slept. Even a busy engine is not that late. */
const SLEPT_MS = 5000;

export interface WakeSensors {
  /** On most systems, this clock stops while the computer sleeps. */
  monotonicMs: () => number;
  wallMs: () => number;
  /** This computer's addresses, in any order. */
  addresses: () => string[];
}

export const systemWakeSensors: WakeSensors = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  addresses: () =>
    Object.values(networkInterfaces()).flatMap((found) =>
      (found ?? []).filter((one) => !one.internal).map((one) => one.address),
    ),
};

export class WakeMonitor {
  readonly #senses: WakeSensors;
  #last: { monotonicMs: number; wallMs: number; addresses: string };

  constructor(senses: WakeSensors = systemWakeSensors) {
    this.#senses = senses;
    this.#last = this.#now();
  }

  /** Returns true if the computer slept or its addresses changed since the last call. Call it every `WAKE_POLL_MS`. */
  poll(): boolean {
    const before = this.#last;
    const now = this.#now();
    this.#last = now;
    const passedMs = Math.max(now.monotonicMs - before.monotonicMs, now.wallMs - before.wallMs);
    return passedMs > WAKE_POLL_MS + SLEPT_MS || now.addresses !== before.addresses;
  }

  #now() {
    const { monotonicMs, wallMs, addresses } = this.#senses;
    return { monotonicMs: monotonicMs(), wallMs: wallMs(), addresses: addresses().sort().join(' ') };
  }
}
