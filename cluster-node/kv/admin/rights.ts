/** What one user may do (etcd 3.5, server/etcdserver/apply_auth.go). */
import { Permission_Type as Type } from '../../shared/contract/etcd/auth.ts';
import type { DeleteRangeRequest, PutRequest, RequestOp, TxnRequest } from '../../shared/contract/etcd/rpc.ts';
import type { KvOperation } from '../command.ts';
import type { LeaseTable } from '../leases.ts';
import { keyText } from '../ordered-map.ts';
import type { KeyRange } from '../store.ts';
import type { StoredPermission } from './admin-change.ts';
import { KeyRangeUnion } from './key-set.ts';

/** What a call requires of a user other than root. */
export type PermissionCheck = (rights: UserRights) => boolean;

export const rootOnly: PermissionCheck = () => false;

export class UserRights {
  readonly #readable: KeyRangeUnion;
  readonly #writable: KeyRangeUnion;
  readonly #leases: Pick<LeaseTable, 'get'>;

  constructor(permissions: readonly StoredPermission[], leases: Pick<LeaseTable, 'get'>) {
    this.#readable = new KeyRangeUnion(permissions.filter(({ type }) => type !== Type.WRITE));
    this.#writable = new KeyRangeUnion(permissions.filter(({ type }) => type !== Type.READ));
    this.#leases = leases;
  }

  mayRead(range: KeyRange): boolean {
    return this.#readable.covers(keyRangeAsText(range));
  }

  mayReadLease(id: bigint): boolean {
    return this.#coversLease(this.#readable, id);
  }

  /** Requires write access to the lease's keys, because renewing or revoking a lease decides when they are deleted. */
  mayWriteLease(id: bigint): boolean {
    return this.#coversLease(this.#writable, id);
  }

  /** Checks both branches, whichever is taken. */
  mayTransact(request: TxnRequest): boolean {
    // A lease may have many keys, so each is checked once.
    const leases = new Set<bigint>();
    return this.#mayTransact(request, leases) && [...leases].every((id) => this.mayWriteLease(id));
  }

  mayExecute({ kind, request }: KvOperation): boolean {
    switch (kind) {
      case 'put':
        return this.#mayPut(request) && this.mayWriteLease(request.lease);
      case 'deleteRange':
        return this.#mayDelete(request);
      case 'txn':
        return this.mayTransact(request);
      case 'leaseGrant':
        return true;
      case 'leaseRevoke':
        return this.mayWriteLease(request.ID);
      default:
        return false;
    }
  }

  /** Adds the leases of the puts to `leases`, and does not check them. */
  #mayTransact({ compare, success, failure }: TxnRequest, leases: Set<bigint>): boolean {
    return compare.every((one) => this.mayRead(one)) && [...success, ...failure].every((op) => this.#mayDo(op, leases));
  }

  #mayDo({ request }: RequestOp, leases: Set<bigint>): boolean {
    switch (request?.$case) {
      case 'requestRange':
        return this.mayRead(request.value);
      case 'requestPut':
        leases.add(request.value.lease);
        return this.#mayPut(request.value);
      case 'requestDeleteRange':
        return this.#mayDelete(request.value);
      case 'requestTxn':
        return this.#mayTransact(request.value, leases);
      case undefined:
        return true;
    }
  }

  #mayPut({ key, prevKv }: PutRequest): boolean {
    const range = { key: keyText(key), rangeEnd: '' };
    return this.#writable.covers(range) && (!prevKv || this.#readable.covers(range));
  }

  #mayDelete(request: DeleteRangeRequest): boolean {
    return this.#writable.covers(keyRangeAsText(request)) && (!request.prevKv || this.mayRead(request));
  }

  #coversLease(keys: KeyRangeUnion, id: bigint): boolean {
    for (const key of this.#leases.get(id)?.keys ?? []) if (!keys.covers({ key, rangeEnd: '' })) return false;
    return true;
  }
}

export function keyRangeAsText({ key, rangeEnd }: KeyRange): Pick<StoredPermission, 'key' | 'rangeEnd'> {
  return { key: keyText(key), rangeEnd: keyText(rangeEnd) };
}
