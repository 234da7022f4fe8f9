/**
 * The leases that the log has granted, and the keys attached to them. Every node must reach the same state, so there is
 * no time in here. The nodes' clocks decide when a lease has expired (runtime/clients/lease-clock.ts), and that counts
 * only if the log has not renewed the lease since the slot that the clock counted from.
 */
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import type { KeyText } from './ordered-map.ts';
import { mixed } from './running-checksum.ts';

/** When a lease was renewed by this node's clock. This is local to the node and not part of the replicated state. */
export interface Reckoning {
  /** The slot of the renewal that it counts from. */
  readonly renewedAt: Slot;
  readonly sinceMs: number;
}

export interface Lease {
  /** A signed 64-bit number, never 0. */
  readonly id: bigint;
  /** The minimum number of seconds that it lasts after each renewal. */
  readonly ttl: number;
  /** The slot that granted it or renewed it last. */
  readonly renewedAt: Slot;
}

export interface HeldLease extends Lease {
  renewedAt: Slot;
  reckoning: Reckoning | null;
  readonly keys: Set<KeyText>;
  keyBytes: number;
}

/** Heap bytes of a lease, and of an attached key besides its own bytes (measured, Node 24). */
const LEASE_BYTES = 500;
const KEY_OVERHEAD_BYTES = 60;

export class Leases {
  /** It covers the leases that exist. Read-only outside this class. */
  checksum = 0;
  readonly #leases = new Map<bigint, HeldLease>();
  #keyBytes = 0;

  get size(): number {
    return this.#leases.size;
  }
  /** Approximate heap size of all leases. */
  get heldBytes(): number {
    return this.#leases.size * LEASE_BYTES + this.#keyBytes;
  }

  get(id: bigint): Readonly<HeldLease> | undefined {
    return this.#leases.get(id);
  }

  /** In the order in which they were granted. */
  all(): MapIterator<HeldLease> {
    return this.#leases.values();
  }

  /** Copies them, in the order of `all`. */
  states(): Lease[] {
    return Array.from(this.#leases.values(), ({ id, ttl, renewedAt }) => ({ id, ttl, renewedAt }));
  }

  /** No lease with this id may exist. */
  grant({ id, ttl, renewedAt }: Lease): void {
    this.#leases.set(id, { id, ttl, renewedAt, reckoning: null, keys: new Set(), keyBytes: 0 });
    this.checksum ^= checksumOf(id, ttl);
  }

  /** Returns its time to live in seconds; null: there is no such lease. */
  renew(id: bigint, slot: Slot): number | null {
    const lease = this.#leases.get(id);
    if (lease === undefined) return null;
    lease.renewedAt = slot;
    return lease.ttl;
  }

  /** Returns the keys that were attached to it. */
  remove(id: bigint): Iterable<KeyText> {
    const lease = this.#leases.get(id);
    if (lease === undefined) return [];
    this.#leases.delete(id);
    this.checksum ^= checksumOf(id, lease.ttl);
    this.#keyBytes -= lease.keys.size * KEY_OVERHEAD_BYTES + lease.keyBytes;
    return lease.keys;
  }

  /** Ascending. */
  keysOf(id: bigint): KeyText[] {
    return [...(this.#leases.get(id)?.keys ?? [])].sort();
  }

  attach(id: bigint, key: KeyText): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw new Error(`a key hangs on lease ${id}, which is not there`);
    if (lease.keys.has(key)) return;
    lease.keys.add(key);
    lease.keyBytes += key.length;
    this.#keyBytes += KEY_OVERHEAD_BYTES + key.length;
  }

  detach(id: bigint, key: KeyText): void {
    const lease = this.#leases.get(id);
    if (lease === undefined || !lease.keys.delete(key)) return;
    lease.keyBytes -= key.length;
    this.#keyBytes -= KEY_OVERHEAD_BYTES + key.length;
  }
}

function checksumOf(id: bigint, ttl: number): number {
  return mixed(mixed(1, ttl), Number(BigInt.asUintN(53, id)));
}
