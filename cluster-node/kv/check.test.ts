/** Every node checks an entry before it executes it, so a different verdict would make replicas diverge. */
import { expect, test } from 'vitest';
import { DEFAULT_MAX_REQUEST_BYTES } from '../shared/contract/cluster/cluster-settings.ts';
import * as pb from '../shared/contract/etcd/rpc.ts';
import type { AdminChange } from './admin/admin-change.ts';
import { checkKvOperation, isLargeOperation } from './check.ts';
import type { KvOperation } from './command.ts';
import { authErrors, etcdErrors } from './errors.ts';
import { KeyValueMachine } from './machine.ts';
import { batch, bytes, op, run, span, times, txnOf } from './machine-under-test.ts';

const txn = (parts: Partial<pb.TxnRequest>): KvOperation => ({ kind: 'txn', request: txnOf(parts) });
const reads = (count: number) => times(count, () => op.range(span('a')));
const levels = (count: number): pb.RequestOp[] => (count === 1 ? reads(1) : [op.txn({ failure: levels(count - 1) })]);
const sorted = (options: object) => op.range({ ...span('a'), ...options });

test.for<[string, pb.RequestOp, keyof typeof etcdErrors]>([
  ['a put without a key', op.put(''), 'emptyKey'],
  ['a put that keeps and sets the value', op.put('a', { ignoreValue: true, value: bytes('v') }), 'valueProvided'],
  ['a put that keeps and sets the lease', op.put('a', { ignoreLease: true, lease: 1n }), 'leaseProvided'],
  ['a deletion without a key', op.delete(span('', '\0')), 'emptyKey'],
  ['a range without a key', op.range(span('', '\0')), 'emptyKey'],
  ['a negative sort order', sorted({ sortOrder: -1 }), 'invalidSortOption'],
  ['an unknown sort order', sorted({ sortOrder: 3 }), 'invalidSortOption'],
  ['a negative sort target', sorted({ sortTarget: -1 }), 'invalidSortOption'],
  ['an unknown sort target', sorted({ sortTarget: 5 }), 'invalidSortOption'],
  ['a compare without a key', op.txn({ compare: [pb.Compare.create(span('a')), pb.Compare.create()] }), 'emptyKey'],
  ['an empty operation', { request: undefined }, 'keyNotFound'],
])('the request check refuses %s, alone and anywhere in a transaction', ([, malformed, error]) => {
  const machine = new KeyValueMachine();
  run(machine, batch([op.put('a')]));
  const ops = [op.put('b'), malformed];
  const results: unknown[] = [{ success: ops }, { failure: ops }, { success: [op.txn({ failure: ops })] }].map(
    (parts) => run(machine, txn(parts)),
  );
  const { request } = malformed;
  if (request?.$case === 'requestPut') results.push(run(machine, { kind: 'put', request: request.value }));
  if (request?.$case === 'requestDeleteRange')
    results.push(run(machine, { kind: 'deleteRange', request: request.value }));
  if (request?.$case === 'requestRange') results.push(machine.range(request.value));
  for (const result of results) expect(result).toEqual({ kind: 'error', error: etcdErrors[error] });
  expect(machine.revision).toBe(2);
});

test.for<[string, (count: number) => KvOperation]>([
  ['compares', (count) => txn({ compare: times(count, () => pb.Compare.create(span('a'))) })],
  ['operations on success', (count) => txn({ success: reads(count) })],
  ['operations on failure', (count) => txn({ failure: reads(count) })],
])('a transaction may have 128 %s', ([, make]) => {
  expect([128, 129].map(make).map(checkKvOperation)).toEqual([null, etcdErrors.tooManyOps]);
});

test.for<[string, (count: number) => KvOperation]>([
  ['with the default limit of operations', (count) => txn({ success: levels(count) })],
  ['even if it is marked as large', (count) => batch([...levels(count), ...reads(200)])],
])('a transaction with more than 128 levels is refused for its depth %s', ([, make]) => {
  expect([128, 129].map(make).map(checkKvOperation)).toEqual([null, etcdErrors.txnTooDeep]);
});

test('a lease may last nine billion seconds', () => {
  const check = (TTL: bigint) => checkKvOperation({ kind: 'leaseGrant', request: { ID: 1n, TTL } });
  expect([9_000_000_000n, 9_000_000_001n].map(check)).toEqual([null, etcdErrors.leaseTtlTooLarge]);
});

test('a request is classed as large once it exceeds the default limit on bytes, on transaction operations or on nesting depth', () => {
  const put: KvOperation = { kind: 'put', request: pb.PutRequest.create() };
  expect([0, 1].map((more) => isLargeOperation(put, DEFAULT_MAX_REQUEST_BYTES + more))).toEqual([false, true]);
  expect([128, 129].map((count) => isLargeOperation(txn({ success: reads(count) }), 0))).toEqual([false, true]);
  expect([49, 50].map((count) => isLargeOperation(txn({ success: levels(count) }), 0))).toEqual([false, true]);
});

test('auth enable fails without root, and once it succeeds a write without a user is refused', () => {
  const machine = new KeyValueMachine();
  const change = (request: AdminChange) => run(machine, { kind: 'admin', request });
  expect(change({ verb: 'auth enable' })).toMatchObject({ kind: 'error', error: { code: expect.any(Number) } });
  change({ verb: 'user add', user: 'root', passwordHash: null });
  change({ verb: 'user grant-role', user: 'root', role: 'root' });
  expect(change({ verb: 'auth enable' })).toMatchObject({ response: { header: { revision: 1n }, hasChanged: true } });
  expect([run(machine, batch([op.put('a')])), machine.revision]).toEqual([
    { kind: 'error', error: authErrors.userEmpty },
    1,
  ]);
});
