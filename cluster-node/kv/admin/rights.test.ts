import { expect, test } from 'vitest';
import { Permission_Type as Type } from '../../shared/contract/etcd/auth.ts';
import * as pb from '../../shared/contract/etcd/rpc.ts';
import { LeaseTable } from '../leases.ts';
import type { StoredPermission } from './admin-change.ts';
import { UserRights } from './rights.ts';

const bytes = (text: string) => new Uint8Array(Buffer.from(text, 'latin1'));
const range = (key: string, rangeEnd = '') => ({ key: bytes(key), rangeEnd: bytes(rangeEnd) });
const permit = (type: StoredPermission['type'], key: string, rangeEnd = ''): StoredPermission => ({
  type,
  key,
  rangeEnd,
});
const put = (key: string, more: Partial<pb.PutRequest> = {}) => pb.PutRequest.create({ key: bytes(key), ...more });
const deletion = (key: string, rangeEnd = '', prevKv = false) => ({ ...range(key, rangeEnd), prevKv });
const txn = (request: Partial<pb.TxnRequest>): pb.TxnRequest => ({ compare: [], success: [], failure: [], ...request });

/** Lease 1 holds the key "a", lease 2 holds "a" and "z". */
const leases = new LeaseTable();
for (const [at, keys] of [['a'], ['a', 'z']].entries()) {
  const id = BigInt(at + 1);
  leases.grant({ id, ttl: 60, renewedAt: 1 });
  for (const key of keys) leases.get(id)?.keys.add(key);
}
const rightsOf = (...permissions: StoredPermission[]) => new UserRights(permissions, leases);

/** Each way to touch the key "a". */
const calls: Record<string, (rights: UserRights) => boolean> = {
  read: (rights) => rights.mayRead(range('a')),
  compare: (rights) => rights.mayTransact(txn({ compare: [{ ...pb.Compare.create(), ...range('a') }] })),
  'read the lease': (rights) => rights.mayReadLease(1n),
  put: (rights) => rights.mayExecute({ kind: 'put', request: put('a') }),
  delete: (rights) => rights.mayExecute({ kind: 'deleteRange', request: deletion('a') }),
  'revoke the lease': (rights) => rights.mayExecute({ kind: 'leaseRevoke', request: { ID: 1n } }),
  'put and see the old value': (rights) => rights.mayExecute({ kind: 'put', request: put('a', { prevKv: true }) }),
  'delete and see the old value': (rights) =>
    rights.mayExecute({ kind: 'deleteRange', request: deletion('a', '', true) }),
};
const permitted = (rights: UserRights) => Object.keys(calls).filter((name) => calls[name]?.(rights));

test('a read-only permission does not allow writes', () => {
  expect(permitted(rightsOf(permit(Type.READ, 'a')))).toEqual(['read', 'compare', 'read the lease']);
});

test('a write-only permission allows no reads, not even of the value that a write replaces', () => {
  expect(permitted(rightsOf(permit(Type.WRITE, 'a')))).toEqual(['put', 'delete', 'revoke the lease']);
});

test('the rights to read and write a key may come from one permission or from two, but not from a permission for another key', () => {
  expect(permitted(rightsOf(permit(Type.READWRITE, 'a')))).toEqual(Object.keys(calls));
  expect(permitted(rightsOf(permit(Type.READ, 'a'), permit(Type.WRITE, 'a', 'b')))).toEqual(Object.keys(calls));
  expect(permitted(rightsOf(permit(Type.READWRITE, 'b', '\0')))).toEqual([]);
});

test.for([
  ['b', '', true],
  ['c\xff', '', true],
  ['b', 'f', true],
  ['x', '\0', true],
  ['h', '', true],
  ['a', '', false],
  ['f', '', false],
  ['h\0', '', false],
  ['a', 'c', false],
  ['b', 'f\0', false],
  ['e', 'h\0', false],
  ['b', '\0', false],
] as const)('permissions for b to d, d to f, h, and from x on cover %j to %j: %s', ([key, end, isCovered]) => {
  const ranges = [
    ['d', 'f'],
    ['x', '\0'],
    ['b', 'd'],
    ['c', 'c0'],
    ['h', ''],
  ] as const;
  const rights = rightsOf(...ranges.map(([from, to]) => permit(Type.READWRITE, from, to)));
  expect(rights.mayRead(range(key, end))).toBe(isCovered);
  expect(rights.mayExecute({ kind: 'deleteRange', request: deletion(key, end) })).toBe(isCovered);
});

test('a transaction needs the rights for both branches, at any depth', () => {
  const rights = rightsOf(permit(Type.READWRITE, 'a'));
  const opsOn = (key: string): pb.RequestOp[] => [
    { request: { $case: 'requestPut', value: put(key) } },
    { request: { $case: 'requestDeleteRange', value: deletion(key) } },
    { request: { $case: 'requestRange', value: { ...pb.RangeRequest.create(), ...range(key) } } },
  ];
  const placesOf = (op: pb.RequestOp) => [
    txn({ success: [...opsOn('a'), op] }),
    txn({ failure: [op] }),
    txn({ success: [{ request: { $case: 'requestTxn', value: txn({ failure: [op] }) } }] }),
  ];
  const verdicts = (key: string) =>
    new Set(
      opsOn(key)
        .flatMap(placesOf)
        .map((request) => rights.mayExecute({ kind: 'txn', request })),
    );
  expect([verdicts('a'), verdicts('z')]).toEqual([new Set([true]), new Set([false])]);
});

test('a user may use a lease only with the rights for all its keys', () => {
  const rights = rightsOf(permit(Type.READWRITE, 'a'));
  const uses = (lease: bigint) => [
    rights.mayReadLease(lease),
    rights.mayWriteLease(lease),
    rights.mayExecute({ kind: 'put', request: put('a', { lease }) }),
  ];
  expect(uses(1n)).toEqual([true, true, true]);
  expect(uses(2n)).toEqual([false, false, false]);
});

test('any user may grant a lease, but no key permission allows compaction or administration', () => {
  expect(rightsOf().mayExecute({ kind: 'leaseGrant', request: { ID: 3n, TTL: 5n } })).toBe(true);
  const rights = rightsOf(permit(Type.READWRITE, '\0', '\0'));
  expect(rights.mayExecute({ kind: 'compact', request: { revision: 1n, physical: false } })).toBe(false);
  expect(rights.mayExecute({ kind: 'admin', request: { verb: 'auth disable' } })).toBe(false);
});
