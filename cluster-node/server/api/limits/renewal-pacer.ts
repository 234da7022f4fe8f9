/**
 * Detects clients that renew the same leases in a loop. A client's first renewal of each lease in a period always runs at
 * once, so neither a client with many leases nor the other leases of a looping client are affected.
 */

/** A `surplus` renewal is dropped if another renewal of its lease is waiting on the same stream, and delayed otherwise. */
export type LeaseRenewalPriority = 'immediate' | 'delayed' | 'surplus';

const PERIOD_MS = 500;
/** Repeated renewals per client and period. */
const MAX_IMMEDIATE = 32;
const MAX_DELAYED = 2048;

export class LeaseRenewalPacer {
  readonly #clients = new Map<string, { readonly leases: Set<bigint>; repeats: number }>();
  #endsAtMs = -Infinity;

  /** Counts one renewal. */
  next(clientKey: string, lease: bigint, nowMs: number): LeaseRenewalPriority {
    if (nowMs >= this.#endsAtMs) {
      this.#clients.clear();
      this.#endsAtMs = nowMs + PERIOD_MS;
    }
    let client = this.#clients.get(clientKey);
    if (client === undefined) this.#clients.set(clientKey, (client = { leases: new Set(), repeats: 0 }));
    if (!client.leases.has(lease)) {
      client.leases.add(lease);
      return 'immediate';
    }
    client.repeats += 1;
    if (client.repeats <= MAX_IMMEDIATE) return 'immediate';
    return client.repeats <= MAX_DELAYED ? 'delayed' : 'surplus';
  }
}
