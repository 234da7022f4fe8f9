/** Long work is split into steps: enough that the node stays responsive, and so few that they cost little. */
import { expect, test } from 'vitest';
import { Random } from '../shared/basics/random.ts';
import * as pb from '../shared/contract/etcd/rpc.ts';
import { bytes, op, span, times, txnOf } from './machine-under-test.ts';
import { rangeResponseBytes, executeRange, selectRange } from './range.ts';
import { KeyScanner } from './scan.ts';
import { runToCompletion, minInSteps, KEYS_PER_WORK_STEP, type WorkSteps, sortedInSteps } from './steps.ts';
import { MvccStore } from './store.ts';
import { evaluateCompares, executeTxn } from './transaction.ts';
import { checkTxnCost } from './txn-work.ts';

const KEYS = 2 * KEYS_PER_WORK_STEP;
const all = span('k', 'l');
const keyOf = (at: number) => `k${10_000 + at}`;
const read = (options: Partial<pb.RangeRequest> = {}) => pb.RangeRequest.create({ ...all, ...options });
const execute = (store: MvccStore, success: pb.RequestOp[]) => executeTxn(store, txnOf({ success }), () => null);

function counted<Result>(work: WorkSteps<Result>): { pauses: number; result: Result } {
  for (let pauses = 0; ; pauses++) {
    const step = work.next();
    if (step.done) return { pauses, result: step.value };
  }
}

function filled(keys = KEYS, value = bytes('')): MvccStore {
  const store = new MvccStore();
  store.leases.grant({ id: 1n, ttl: 9, renewedAt: 1 });
  for (let at = 0; at < keys; at++) store.put({ key: bytes(keyOf(at)), value, lease: 1n });
  store.commit();
  store.resume();
  return store;
}

test('the incremental sort is stable, and yields to the event loop after each run of 512 items and each merge step', () => {
  const random = new Random(1);
  const items = times(KEYS, (at) => ({ at, rank: random.integer(0, 50) }));
  const byRank = (a: { rank: number }, b: { rank: number }) => a.rank - b.rank;
  const expected = items.toSorted(byRank);
  const { pauses, result } = counted(sortedInSteps(items, byRank));
  expect([pauses, JSON.stringify(result)]).toEqual([15 + 4, JSON.stringify(expected)]);
  expect(counted(minInSteps(items, byRank))).toEqual({ pauses: 1, result: expected.slice(0, 1) });
});

test('a range read yields to the event loop after selecting 1,024 keys, and after returning or measuring 4,096', () => {
  const store = filled();
  const { pauses, result } = counted(executeRange(store, read()));
  const keys = result.kind === 'range' ? result.response.kvs.map(({ key }) => key) : [];
  expect([pauses, Buffer.concat(keys).toString()]).toEqual([7 + 1, times(KEYS, keyOf).join('')]);
  expect(counted(rangeResponseBytes(store, read()))).toEqual({ pauses: 7 + 1, result: KEYS * (64 + 6) });
  expect(counted(executeRange(store, read({ limit: 1n, sortTarget: pb.RangeRequest_SortTarget.MOD }))).pauses).toBe(
    7 + 1,
  );
});

test('a range read with a limit holds only one key more than it returns, and stops scanning there if the total count is already known', () => {
  const kept: number[] = [];
  const selecting = { now: 2, count: KEYS, onKept: (refs: number) => void kept.push(refs) };
  const selection = counted(selectRange(filled(), read({ limit: 1500n }), selecting));
  expect(selection).toMatchObject({ pauses: 1, result: { more: true, count: KEYS } });
  expect(kept).toEqual([1024, 477]);
});

test('counting keys that have changed since the requested revision yields to the event loop in between', () => {
  const store = filled();
  runToCompletion(store.deleteRange(all));
  store.commit();
  const { pauses, result } = counted(selectRange(store, read({ countOnly: true }), { now: 2 }));
  expect(result.count).toBe(KEYS);
  expect(pauses).toBeGreaterThan(KEYS / 1024);
});

test('a range deletion yields to the event loop after 1,024 keys, including already deleted ones, or after 1 MiB', () => {
  const store = filled(2500);
  expect(counted(store.deleteRange(all))).toEqual({ pauses: 2, result: 2500 });
  store.resume();
  expect(counted(store.deleteRange(all))).toEqual({ pauses: 2, result: 0 });
  expect(counted(filled(10, Buffer.alloc(2 ** 18)).deleteRange(all))).toEqual({ pauses: 2, result: 10 });
});

test("ending a lease yields to the event loop while it collects, sorts and deletes the lease's keys", () => {
  expect(counted(filled(2048).endLease(1n)).pauses).toBe(2 + 3 + 2);
});

test.for<[string, number, pb.RequestOp]>([
  ['a put', 0, op.put('a')],
  ['a read of one key', 0, op.range(span('a'))],
  ['a deletion of one key', 0, op.delete(span('a'))],
  ['a read of a range', 2, op.range(all)],
  ['a read of the past', 2, op.range({ ...span('a'), revision: 1n })],
  ['a deletion of a range', 2, op.delete(all)],
])('a transaction with %s yields to the event loop %i times', ([, pauses, operation]) => {
  expect(counted(execute(filled(3), [operation])).pauses).toBe(pauses);
});

test("a transaction's comparisons yield to the event loop according to the number of keys, of ranges and of compared bytes", () => {
  const { VALUE, MOD } = pb.Compare_CompareTarget;
  const pauses = (store: MvccStore, parts: Partial<pb.Compare>, count = 1) => {
    const compare = times(count, () =>
      pb.Compare.create({ ...all, result: pb.Compare_CompareResult.GREATER, ...parts }),
    );
    return counted(evaluateCompares(new KeyScanner(store), txnOf({ compare }), 2)).pauses;
  };
  const large = filled(10, Buffer.alloc(2 ** 19));
  expect([VALUE, MOD].map((target) => pauses(large, { target }))).toEqual([2, 0]);
  expect([pauses(filled(), {}), pauses(large, span(keyOf(0)), 1000)]).toEqual([2, 2]);
});

test('checking whether a transaction is too expensive yields to the event loop while it walks long key histories', () => {
  const store = new MvccStore();
  for (let version = 0; version < KEYS_PER_WORK_STEP; version++) {
    store.put({ key: bytes('h'), value: bytes(''), lease: 0n });
    store.commit();
  }
  const reads = times(5, () => op.range({ ...span('h'), revision: 1n }));
  expect(counted(checkTxnCost(store, txnOf({ success: [op.put('a'), ...reads] })))).toEqual({
    pauses: 5,
    result: null,
  });
});
