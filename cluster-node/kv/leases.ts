/**
 * The leases that the log has granted, and the keys attached to them. Every node must reach the same state, so there is
 * no time in here. The nodes' clocks decide when a lease has expired (server/clients/lease-clock.ts), and that counts
 * only if the log has not renewed the lease since the slot that the clock counted from.
 */
import type { EncodedAuthor } from '../shared/contract/clients/stamp.ts';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import type { KeyText } from './ordered-map.ts';
import { mixHash } from './running-checksum.ts';

/** When a lease was renewed by this node's clock. This is local to the node and not part of the replicated state. */
export interface LocalRenewalTime {
  /** The slot of the renewal that the timer counts from. */
  readonly renewedAt: Slot;
  readonly sinceMs: number;
}

export interface Lease {
  /** A signed 64-bit number, never 0. */
  readonly id: bigint;
  /** The minimum number of seconds that the lease lasts after each renewal. */
  readonly ttl: number;
  /** The slot in which the lease was granted or last renewed. */
  readonly renewedAt: Slot;
}

/** The leases that one client has granted. */
export interface LeaseGrantor {
  /** null: this node does not know who granted the leases. */
  readonly author: EncodedAuthor | null;
  count: number;
  /** These leases' share of `LeaseTable.heldBytes`. */
  bytes: number;
}

export interface LeaseTableEntry extends Lease {
  /**
   * The grantor and the slot of the grant (0: unknown) are not part of snapshots or checksums, and no log entry depends
   * on them.
   */
  grantor: LeaseGrantor;
  grantedAt: Slot;
  ttl: number;
  renewedAt: Slot;
  reckoning: LocalRenewalTime | null;
  readonly keys: Set<KeyText>;
  keyBytes: number;
  /**
   * No key was attached after this revision. A node that loaded a snapshot may have a higher value than its peers, so
   * applying a log entry must never depend on it.
   */
  attachedUpTo: number;
}

/** Heap bytes of a lease, and of an attached key besides its own bytes (measured). */
const LEASE_BYTES = 500;
const KEY_OVERHEAD_BYTES = 60;

export class LeaseTable {
  /** A checksum of the existing leases. Read-only outside this class. */
  checksum = 0;
  readonly #leases = new Map<bigint, LeaseTableEntry>();
  readonly #grantors = new Map<EncodedAuthor | null, LeaseGrantor>();
  #keyBytes = 0;

  get size(): number {
    return this.#leases.size;
  }
  /** Approximate heap size of all leases. */
  get heldBytes(): number {
    return this.#leases.size * LEASE_BYTES + this.#keyBytes;
  }

  /** The clients that have leases. The totals are updated with every change, so reading them visits no lease. */
  get grantors(): ReadonlyMap<EncodedAuthor | null, Readonly<LeaseGrantor>> {
    return this.#grantors;
  }

  get(id: bigint): Readonly<LeaseTableEntry> | undefined {
    return this.#leases.get(id);
  }

  /** All leases, in the order in which they were granted. */
  all(): MapIterator<LeaseTableEntry> {
    return this.#leases.values();
  }

  /** Copies the leases, in the order of `all`. */
  states(): Lease[] {
    return Array.from(this.#leases.values(), ({ id, ttl, renewedAt }) => ({ id, ttl, renewedAt }));
  }

  /** No lease with this id may exist. */
  grant({ id, ttl, renewedAt }: Lease, author: EncodedAuthor | null = null): void {
    const grantor = this.#charge(author, LEASE_BYTES);
    const grantedAt = author === null ? 0 : renewedAt;
    this.#leases.set(id, {
      id,
      ttl,
      renewedAt,
      grantor,
      grantedAt,
      reckoning: null,
      keys: new Set(),
      keyBytes: 0,
      attachedUpTo: 0,
    });
    this.checksum ^= checksumOf(id, ttl);
  }

  /**
   * Sets the grantor of a lease that came from a snapshot. Clients may reuse an id, so the record counts only if the
   * lease that it describes existed when the current lease was last renewed.
   */
  attribute(id: bigint, record: { author: EncodedAuthor; grantedAt: Slot; existedAt: Slot }): void {
    const lease = this.#leases.get(id);
    if (lease?.grantor.author !== null) return;
    if (lease.renewedAt < record.grantedAt || lease.renewedAt > record.existedAt) return;
    this.#discharge(lease);
    lease.grantor = this.#charge(record.author, bytesOf(lease));
    lease.grantedAt = record.grantedAt;
  }

  /** Returns the lease's time to live in seconds; null: there is no such lease. */
  renew(id: bigint, slot: Slot): number | null {
    const lease = this.#leases.get(id);
    if (lease === undefined) return null;
    lease.renewedAt = slot;
    return lease.ttl;
  }

  /** Only for a standby, which may learn a lease's time to live after its first key. */
  setTimeToLive(id: bigint, ttl: number): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    this.checksum ^= checksumOf(id, lease.ttl) ^ checksumOf(id, ttl);
    lease.ttl = ttl;
  }

  /** Returns the keys that were attached to the lease. */
  remove(id: bigint): Iterable<KeyText> {
    const lease = this.#leases.get(id);
    if (lease === undefined) return [];
    this.#leases.delete(id);
    this.#discharge(lease);
    this.checksum ^= checksumOf(id, lease.ttl);
    this.#keyBytes -= lease.keys.size * KEY_OVERHEAD_BYTES + lease.keyBytes;
    return lease.keys;
  }

  /** The lease's keys, in ascending order. */
  keysOf(id: bigint): KeyText[] {
    return [...(this.#leases.get(id)?.keys ?? [])].sort();
  }

  /** `revision`: when the key was attached, or 0 if the key was only rewritten with the same lease. */
  attach(id: bigint, key: KeyText, revision = 0): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw new Error(`a key hangs on lease ${id}, which is not there`);
    if (lease.keys.has(key)) return;
    lease.keys.add(key);
    lease.attachedUpTo = Math.max(lease.attachedUpTo, revision);
    lease.keyBytes += key.length;
    lease.grantor.bytes += KEY_OVERHEAD_BYTES + key.length;
    this.#keyBytes += KEY_OVERHEAD_BYTES + key.length;
  }

  detach(id: bigint, key: KeyText): void {
    const lease = this.#leases.get(id);
    if (lease === undefined || !lease.keys.delete(key)) return;
    lease.keyBytes -= key.length;
    lease.grantor.bytes -= KEY_OVERHEAD_BYTES + key.length;
    this.#keyBytes -= KEY_OVERHEAD_BYTES + key.length;
  }

  #charge(author: EncodedAuthor | null, bytes: number): LeaseGrantor {
    const grantor = this.#grantors.get(author) ?? { author, count: 0, bytes: 0 };
    if (grantor.count++ === 0) this.#grantors.set(author, grantor);
    grantor.bytes += bytes;
    return grantor;
  }

  #discharge(lease: LeaseTableEntry): void {
    lease.grantor.bytes -= bytesOf(lease);
    if (--lease.grantor.count === 0) this.#grantors.delete(lease.grantor.author);
  }
}

function bytesOf({ keys, keyBytes }: LeaseTableEntry): number {
  return LEASE_BYTES + keys.size * KEY_OVERHEAD_BYTES + keyBytes;
}

function checksumOf(id: bigint, ttl: number): number {
  return mixHash(mixHash(1, ttl), Number(BigInt.asUintN(53, id)));
}
