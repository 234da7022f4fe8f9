import { expect, test } from 'vitest';
import * as pb from '../shared/contract/etcd/rpc.ts';
import { grpcCode } from './errors.ts';
import { KeyValueMachine } from './machine.ts';
import { batch, op, run, span, times, txnOf } from './machine-under-test.ts';
import { runToCompletion } from './steps.ts';

const { MOD, VALUE } = pb.RangeRequest_SortTarget;
const many = span('k', 'l');
const large = span('v', 'w');

/** 500 keys in `many`; "h" with 497 versions from revision 3 on; a key that takes 98 visits to compare, and a deleted one. */
function filled(): KeyValueMachine {
  const machine = new KeyValueMachine();
  const value = Buffer.alloc(98 * 512 - 66);
  run(machine, batch([...times(500, (at) => op.put(`k${at}`)), op.put('v1', { value }), op.put('v2')]));
  for (let version = 0; version < 497; version++) run(machine, batch([op.put('h')]));
  run(machine, batch([op.delete(span('v2'))]));
  return machine;
}

/** Four visits for each of the 1,000 versions, and 250,000 more. */
const MAX_VISITS = 254_000;
/** The puts are not in order, and 300 of them lie in ["p", "q"). */
const puts = times(900, (at) => op.put(`${'zpa'[at % 3]}${at}`));
/** Operations on single keys, which do not count. */
const free = [op.range(span('k1')), op.delete(span('k2')), op.txn({ compare: [pb.Compare.create(span('k3'))] })];
const check = (machine: KeyValueMachine, parts: Partial<pb.TxnRequest>) =>
  runToCompletion(machine.checkWork(txnOf(parts)))?.code;

test.for<[string, number, pb.RequestOp]>([
  ['a range', 500, op.range(many)],
  ['a deletion', 500, op.delete(many)],
  ['a nested compare', 500, op.txn({ compare: [pb.Compare.create(many)] })],
  ['a sorted range', 20 * 500, op.range({ ...many, sortTarget: MOD })],
  ['the first key of a sorted range', 500, op.range({ ...many, sortTarget: MOD, limit: 1n })],
  ['a range that is sorted by value', 20 * 100, op.range({ ...large, sortTarget: VALUE })],
  ['an old version of a key', 100, op.range({ ...span('h'), revision: 400n })],
  ['a key before it existed', 20 * 498, op.range({ ...span('h'), revision: 1n, sortTarget: VALUE })],
  ["a range over the transaction's own puts", 300, op.range(span('p', 'q'))],
])('in the cost of a transaction, %s counts as %i visits', ([, visits, scan]) => {
  const machine = filled();
  const repeated = (count: number) =>
    check(machine, { success: [...puts, ...free], failure: times(count, () => scan) });
  const fitting = Math.floor(MAX_VISITS / visits);
  expect([fitting, fitting + 1].map(repeated)).toEqual([undefined, grpcCode.invalidArgument]);
});

test('only the compares of a read-only transaction count towards the limit on how many keys a transaction may visit', () => {
  const machine = filled();
  expect(check(machine, { success: times(600, () => op.range(many)) })).toBeUndefined();
  expect(check(machine, { compare: times(600, () => pb.Compare.create(many)) })).toBe(grpcCode.invalidArgument);
});

test('a transaction with four ranges passes the limit on visited keys without its keys being counted, unless a range is sorted', () => {
  const machine = new KeyValueMachine();
  run(machine, batch(times(7000, (at) => op.put(`k${at}`))));
  const unsorted = txnOf({ success: [op.put('a'), ...times(4, () => op.range(many))] });
  expect(machine.checkWork(unsorted).next()).toEqual({ done: true, value: null });
  const sorted = times(3, () => op.range({ ...many, sortTarget: MOD }));
  expect(check(machine, { success: [op.delete(many), ...sorted] })).toBe(grpcCode.invalidArgument);
});
