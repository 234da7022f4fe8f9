/**
 * Locks as clients of the product make them: a key that only one can have at a time, under a lease that its holder renews. The leases
 * are the product's.
 */
import type { Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import { type Lease, LeaseTable } from '../../cluster-node/kv/leases.ts';

/** An operation on a lock. A lease's id is the number of the request that took the lock. */
export type LockAction =
  | { readonly kind: 'take'; readonly lock: number; readonly ttlMs: number }
  | { readonly kind: 'renew'; readonly lease: number }
  | { readonly kind: 'end'; readonly lease: number; readonly renewedAt: Slot };

/** A lock whose lease has just ended. */
export interface EndedLock {
  readonly lock: number;
  readonly token: Slot;
}

export interface LockState {
  readonly leases: readonly Lease[];
  /** For each lock: its lease, and the slot in which it was taken, which is the fencing token. */
  readonly holders: ReadonlyMap<number, Holder>;
}

interface Holder {
  readonly lease: number;
  readonly token: Slot;
}

export const NO_LOCKS: LockState = { leases: [], holders: new Map() };

/** The replicated part. */
export class LockTable {
  readonly leases = new LeaseTable();
  readonly #holders: Map<number, Holder>;
  readonly #endsRenewed: boolean;
  /** The lock that the last action ended. */
  ended: EndedLock | null = null;

  /** `endsRenewed`: a negative control. */
  constructor({ leases, holders }: LockState, endsRenewed: boolean) {
    this.#holders = new Map(holders);
    this.#endsRenewed = endsRenewed;
    for (const lease of leases) this.leases.grant(lease);
    for (const [lock, { lease }] of holders) this.leases.attach(BigInt(lease), String(lock));
  }

  holder(lock: number): Holder | null {
    return this.#holders.get(lock) ?? null;
  }

  /** `request`: the request's number. Returns a number that encodes the outcome. */
  apply(slot: Slot, request: number, action: LockAction): number {
    this.ended = null;
    switch (action.kind) {
      case 'take': {
        if (this.#holders.has(action.lock)) return 0;
        this.leases.grant({ id: BigInt(request), ttl: action.ttlMs / 1000, renewedAt: slot });
        this.leases.attach(BigInt(request), String(action.lock));
        this.#holders.set(action.lock, { lease: request, token: slot });
        return 1;
      }
      case 'renew':
        return this.leases.renew(BigInt(action.lease), slot) === null ? 2 : 3;
      case 'end':
        return this.#end(BigInt(action.lease), action.renewedAt) ? 4 : 5;
    }
  }

  state(): LockState {
    return { leases: this.leases.states(), holders: new Map(this.#holders) };
  }

  #end(id: bigint, renewedAt: Slot): boolean {
    const lease = this.leases.get(id);
    if (lease === undefined || (lease.renewedAt !== renewedAt && !this.#endsRenewed)) return false;
    for (const lock of this.leases.keysOf(id)) {
      this.leases.detach(id, lock);
      this.ended = { lock: Number(lock), token: this.#holders.get(Number(lock))?.token ?? 0 };
      this.#holders.delete(Number(lock));
    }
    this.leases.remove(id);
    return true;
  }
}
