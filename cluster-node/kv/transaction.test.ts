import { expect, it } from 'vitest';
import { Compare, RangeRequest, type RequestOp, type TxnRequest } from '../shared/contract/etcd/rpc.ts';
import { KeyValueMachine } from './machine.ts';
import { batch, bytes, op, run, span, txnOf } from './machine-under-test.ts';
import { hasPut, isReadOnly, isSerializable, responseBytes } from './transaction.ts';

const range = (serializable: boolean): RequestOp => ({
  request: { $case: 'requestRange', value: { ...RangeRequest.decode(new Uint8Array(0)), serializable } },
});
const txn = (success: RequestOp[], failure: RequestOp[] = []): TxnRequest => ({ compare: [], success, failure });

it.each([
  ['only compares', txn([]), false],
  ['one serializable range', txn([range(true)]), true],
  ['one linearizable range', txn([range(false)]), false],
  ['a linearizable range in the other branch', txn([range(true)], [range(false)]), false],
])('a transaction with %s may be answered from old state: %s', (_name, request, expected) => {
  expect(isReadOnly(request)).toBe(true);
  expect(isSerializable(request)).toBe(expected);
});

it.for([
  { name: 'a range', operation: range(false), readsOnly: true, puts: false },
  { name: 'a put', operation: op.put('a'), readsOnly: false, puts: true },
  { name: 'a deletion', operation: op.delete(span('a')), readsOnly: false, puts: false },
  { name: 'an empty operation', operation: { request: undefined }, readsOnly: false, puts: false },
])('$name is found in either branch and at any depth', ({ operation, readsOnly, puts }) => {
  const ops = [range(true), operation];
  for (const request of [txn(ops), txn([], ops), txn([op.txn({ failure: [op.txn({ success: ops })] })])])
    expect([isReadOnly(request), hasPut(request), isSerializable(request)]).toEqual([readsOnly, puts, false]);
});

it('the size of a response counts keys and values, and 64 bytes for each pair and each response', () => {
  const machine = new KeyValueMachine();
  run(machine, batch([...'abc'].map((key) => op.put(key, { value: bytes('0123456789') }))));
  const nested = op.txn({ success: [op.put('a', { prevKv: true }), op.delete({ ...span('b', 'd'), prevKv: true })] });
  const result = run(machine, batch([op.range(span('a', 'd')), nested, op.put('z')]));
  expect(result?.kind === 'txn' && responseBytes(result.response)).toBe(6 * 64 + 6 * (64 + 11));
});

it.for<[object, boolean]>([
  [{ result: 9 }, true],
  [{ target: 9 }, true],
  [{ target: 9, result: 3 }, false],
])('an unknown operator holds, and an unknown target compares as equal: %j', ([unknown, succeeded]) => {
  const request = txnOf({ compare: [Compare.create({ ...span('a'), ...unknown })] });
  expect(run(new KeyValueMachine(), { kind: 'txn', request })).toMatchObject({ response: { succeeded } });
});
