import { expect, it } from 'vitest';
import { Compare, RangeRequest, type RequestOp, type TxnRequest } from '../shared/contract/etcd/rpc.ts';
import { KeyValueMachine } from './machine.ts';
import { batch, bytes, op, run, span, times, txnOf } from './machine-under-test.ts';
import { txnHasPut, isConditionalPut, isReadOnlyTxn, isSerializableTxn, kvResponseBytes } from './transaction.ts';

const range = (serializable: boolean): RequestOp => ({
  request: { $case: 'requestRange', value: { ...RangeRequest.decode(new Uint8Array(0)), serializable } },
});
const txn = (success: RequestOp[], failure: RequestOp[] = []): TxnRequest => ({ compare: [], success, failure });

it.each([
  ['only compares', txn([]), false],
  ['one serializable range', txn([range(true)]), true],
  ['one linearizable range', txn([range(false)]), false],
  ['a linearizable range in the other branch', txn([range(true)], [range(false)]), false],
])('a transaction with %s counts as a serializable read: %s', (_name, request, expected) => {
  expect(isReadOnlyTxn(request)).toBe(true);
  expect(isSerializableTxn(request)).toBe(expected);
});

it.for([
  { name: 'a range', operation: range(false), readsOnly: true, puts: false },
  { name: 'a put', operation: op.put('a'), readsOnly: false, puts: true },
  { name: 'a deletion', operation: op.delete(span('a')), readsOnly: false, puts: false },
  { name: 'an empty operation', operation: { request: undefined }, readsOnly: false, puts: false },
])('classifying a transaction finds $name in either branch and at any depth', ({ operation, readsOnly, puts }) => {
  const ops = [range(true), operation];
  for (const request of [txn(ops), txn([], ops), txn([op.txn({ failure: [op.txn({ success: ops })] })])])
    expect([isReadOnlyTxn(request), txnHasPut(request), isSerializableTxn(request)]).toEqual([readsOnly, puts, false]);
});

it("the estimated size of a transaction's response counts keys and values, and 64 bytes for each key-value pair and each nested response", () => {
  const machine = new KeyValueMachine();
  run(machine, batch([...'abc'].map((key) => op.put(key, { value: bytes('0123456789') }))));
  const nested = op.txn({ success: [op.put('a', { prevKv: true }), op.delete({ ...span('b', 'd'), prevKv: true })] });
  const result = run(machine, batch([op.range(span('a', 'd')), nested, op.put('z')]));
  expect(result?.kind === 'txn' && kvResponseBytes(result.response)).toBe(6 * 64 + 6 * (64 + 11));
});

it.for<[object, boolean]>([
  [{ result: 9 }, true],
  [{ target: 9 }, true],
  [{ target: 9, result: 3 }, false],
])(
  'a compare with an unknown operator succeeds, and an unknown target compares as equal: %j',
  ([unknown, succeeded]) => {
    const request = txnOf({ compare: [Compare.create({ ...span('a'), ...unknown })] });
    expect(run(new KeyValueMachine(), { kind: 'txn', request })).toMatchObject({ response: { succeeded } });
  },
);

const operands: Compare['targetUnion'][] = [
  { $case: 'version', value: 1n },
  { $case: 'createRevision', value: 0n },
  { $case: 'modRevision', value: 2n },
  { $case: 'value', value: bytes('') },
  { $case: 'lease', value: 7n },
];

it.for(['existing', 'deleted', 'missing'])('a conditional put acts like a general transaction (%s key)', (key) => {
  const outcomeOf = (request: TxnRequest) => {
    const machine = new KeyValueMachine();
    run(machine, { kind: 'leaseGrant', request: { ID: 7n, TTL: 60n } });
    run(machine, batch([op.put('existing', { lease: 7n }), op.put('deleted')]));
    run(machine, batch([op.delete(span('deleted'))]));
    return [run(machine, { kind: 'txn', request }), machine.revision, machine.checksum];
  };
  const compares = operands.flatMap((targetUnion, target) =>
    times(4, (result) => ({ ...span(key), target, result, targetUnion }) as Compare),
  );
  for (const compare of compares)
    for (const options of [{}, { lease: 7n }, { lease: 8n }, { prevKv: true }, { ignoreValue: true }]) {
      const request = { compare: [compare], success: [op.put(key, options)], failure: [op.range(span(key))] };
      const general = { ...request, compare: [compare, compare] };
      expect([request, general].map(isConditionalPut)).toEqual([true, false]);
      expect(outcomeOf(request)).toEqual(outcomeOf(general));
    }
});

it.for<[string, Partial<TxnRequest>]>([
  ['compares a range', { compare: [Compare.create(span('a', 'z'))] }],
  ['puts twice', { success: [op.put('a'), op.put('a')] }],
  ['reads a range', { failure: [op.range(span('a', 'z'))] }],
  ['is nested', { failure: [op.txn({})] }],
])('a transaction that %s is not a conditional put', ([, parts]) => {
  expect(isConditionalPut(txnOf({ compare: [Compare.create(span('a'))], success: [op.put('a')], ...parts }))).toBe(
    false,
  );
});
