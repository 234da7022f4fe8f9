/**
 * The limit on what one change may read: previous values of puts and deletions count like the results of ranges
 * (machine.test.ts).
 */
import { expect, test } from 'vitest';
import * as pb from '../shared/contract/etcd/rpc.ts';
import { etcdErrors } from './errors.ts';
import { KeyValueMachine } from './machine.ts';
import { batch, op, run, span, times } from './machine-under-test.ts';

const MIB = 1024 * 1024;
const refused = { kind: 'error', error: etcdErrors.writeReadsTooMuch };

const putOf = (number: number, more: Partial<pb.PutRequest>) =>
  pb.PutRequest.create({ key: Buffer.from(`k${number}`), ...more });

/** A machine with `keys` keys of 1 MiB each. */
function filled(keys: number): KeyValueMachine {
  const machine = new KeyValueMachine();
  const value = Buffer.alloc(MIB);
  for (let number = 0; number < keys; number++) run(machine, { kind: 'put', request: putOf(number, { value }) });
  return machine;
}

test.each([
  [65, true, refused],
  [63, true, { response: { deleted: 63n } }],
  [65, false, { response: { deleted: 65n } }],
])('a deletion is refused only if it returns more than 64 MiB (%s MiB, prevKv: %s)', (keys, prevKv, expected) => {
  const machine = filled(keys);
  const { revision } = machine;
  const request = pb.DeleteRangeRequest.create({ key: Buffer.from('k'), rangeEnd: Buffer.from('l'), prevKv });
  expect(run(machine, { kind: 'deleteRange', request })).toMatchObject(expected);
  expect(machine.revision).toBe(expected === refused ? revision : revision + 1);
});

test('previous key-value pairs count towards the 64 MiB that a transaction may read only if prevKv is set, also in nested puts', () => {
  const machine = filled(65);
  const { revision } = machine;
  const puts = (prevKv: boolean) =>
    Array.from(
      { length: 65 },
      (_, number): pb.RequestOp => ({
        request: { $case: 'requestPut', value: putOf(number, { prevKv }) },
      }),
    );
  const txn = (success: pb.RequestOp[]) => pb.TxnRequest.create({ success });
  const nested: pb.RequestOp = { request: { $case: 'requestTxn', value: txn(puts(true)) } };
  expect(run(machine, { kind: 'txn', request: txn(puts(true)) })).toEqual(refused);
  expect(run(machine, { kind: 'txn', request: txn([nested]) })).toEqual(refused);
  expect(machine.revision).toBe(revision);
  expect(run(machine, { kind: 'txn', request: txn(puts(false)) })).toMatchObject({ response: { succeeded: true } });
});

test.for([
  { name: 'a range', last: op.range(span('b')) },
  { name: 'a put', last: op.put('b', { prevKv: true }) },
  { name: 'a deletion', last: op.delete({ ...span('b'), prevKv: true }) },
])('$name may bring the reads of a transaction to exactly 64 MiB, with 64 bytes for each pair', ({ last }) => {
  const kinds = [0, 1].map((excess) => {
    const machine = new KeyValueMachine();
    run(
      machine,
      batch([op.put('a', { value: Buffer.alloc(MIB - 65) }), op.put('b', { value: Buffer.alloc(MIB - 130 + excess) })]),
    );
    const reads = [...times(63, () => op.range(span('a'))), op.range({ ...span('a'), keysOnly: true })];
    return run(machine, batch([...reads, op.delete(span('a')), last]))?.kind;
  });
  expect(kinds).toEqual(['txn', 'error']);
});
