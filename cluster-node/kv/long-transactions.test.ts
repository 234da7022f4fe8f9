/** No step of a transaction looks at much of the store, whatever the transaction consists of. */
import { expect, test } from 'vitest';
import * as pb from '../shared/contract/etcd/rpc.ts';
import { etcdErrors } from './errors.ts';
import { KeyValueMachine } from './machine.ts';
import { entryOf, times, txnOf } from './machine-under-test.ts';
import { runToCompletion, KEYS_PER_WORK_STEP, type WorkSteps } from './steps.ts';

const KEYS = 6 * KEYS_PER_WORK_STEP;
const keyOf = (at: number) => Buffer.from(`k${String(at).padStart(6, '0')}`);
const all = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
const putOf = (key: Buffer) => pb.PutRequest.create({ key, value: Buffer.from('v') });
const put: pb.RequestOp = { request: { $case: 'requestPut', value: putOf(Buffer.from('a')) } };
const read = (range: Partial<pb.RangeRequest>): pb.RequestOp => ({
  request: { $case: 'requestRange', value: pb.RangeRequest.create(range) },
});
const isNew = (range: { key: Buffer; rangeEnd?: Buffer }) =>
  pb.Compare.create({ ...range, targetUnion: { $case: 'version', value: 1n } });

const write = (machine: KeyValueMachine, key: Buffer) =>
  machine.apply(...entryOf(machine, { kind: 'put', request: putOf(key) }));

function filled(keys = KEYS): KeyValueMachine {
  const machine = new KeyValueMachine();
  for (let at = 0; at < keys; at++) write(machine, keyOf(at));
  return machine;
}

/** The tests that share it write only the key "a". */
const shared = filled();
let polls = 0;
const { versions } = shared.keys;
const revisionOf = versions.revision.bind(versions);
versions.revision = (ref) => {
  polls++;
  return revisionOf(ref);
};

/** Runs the steps, and demands that together they look at many versions, and each at few. */
function inShortSteps<Result>(steps: WorkSteps<Result>): Result {
  const seen: number[] = [];
  for (;;) {
    polls = 0;
    const step = steps.next();
    seen.push(polls);
    if (!step.done) continue;
    expect(seen.reduce((sum, one) => sum + one)).toBeGreaterThanOrEqual(KEYS);
    expect(Math.max(...seen)).toBeLessThanOrEqual(3 * KEYS_PER_WORK_STEP);
    return step.value;
  }
}

function* applying(request: pb.TxnRequest) {
  let progress = shared.begin(...entryOf(shared, { kind: 'txn', request, isLarge: true }));
  for (; progress === 'unfinished'; progress = shared.continueEntry()) yield;
  return progress?.result;
}

const middle = (at: number) => ({ key: keyOf(at * 1000), rangeEnd: keyOf(at * 1000 + 3000) });
const nested = (request: pb.TxnRequest): pb.RequestOp => ({ request: { $case: 'requestTxn', value: request } });

const transactions = Object.entries({
  'one comparison of all keys': txnOf({ compare: [isNew(all)] }),
  'comparisons of middling ranges': txnOf({ compare: times(20, (at) => isNew(middle(at))) }),
  'nested comparisons': txnOf({ success: times(20, (at) => nested(txnOf({ compare: [isNew(middle(at))] }))) }),
  'comparisons of single keys': txnOf({ compare: times(KEYS, (at) => isNew({ key: keyOf(at) })) }),
  'reads of middling ranges': txnOf({ success: times(20, (at) => read(middle(at))) }),
  'reads of single keys': txnOf({ success: times(KEYS, (at) => read({ key: keyOf(at) })) }),
});

test.for(transactions)('a transaction that writes yields to the event loop often: %s', ([, request]) => {
  const result = inShortSteps(applying({ ...request, success: [put, ...request.success] }));
  expect(result).toMatchObject({ kind: 'txn', response: { succeeded: true } });
});

test.for(transactions)('a read-only transaction yields to the event loop often: %s', ([, request]) => {
  const reading = shared.openReading(() => undefined);
  expect(inShortSteps(reading.transaction(request))).toMatchObject({ kind: 'txn', succeeded: true });
  reading.close();
});

test('checking whether a transaction would visit too many keys yields to the event loop often', () => {
  const over = (ranges: number) => txnOf({ success: [put, ...times(ranges, () => read(all))] });
  expect(inShortSteps(shared.checkWork(over(5)))).toBeNull();
  expect(inShortSteps(shared.checkWork(over(20)))?.message).toContain('the same keys too many times');
});

test('a range comparison fails if only the last of many keys violates it', () => {
  const machine = filled(2 * KEYS_PER_WORK_STEP);
  write(machine, keyOf(2 * KEYS_PER_WORK_STEP - 1));
  const request = txnOf({ compare: [isNew(all)], success: [put] });
  expect(machine.apply(...entryOf(machine, { kind: 'txn', request }))?.result).toMatchObject({
    response: { succeeded: false },
  });
});

test('a read-only transaction sees nothing that is written or compacted while it yields to the event loop', () => {
  const machine = filled(2 * KEYS_PER_WORK_STEP);
  const last = keyOf(2 * KEYS_PER_WORK_STEP - 1);
  const revision = BigInt(machine.revision);
  const begun = (op: pb.RequestOp) => {
    const steps = machine.openReading(() => undefined).transaction(txnOf({ compare: [isNew(all)], success: [op] }));
    expect(steps.next().done).toBe(false);
    return steps;
  };
  const [past, future] = [begun(read({ key: last, revision })), begun(read({ key: last, revision: revision + 1n }))];
  write(machine, last);
  machine.apply(...entryOf(machine, { kind: 'compact', request: { revision: revision + 1n, physical: false } }));
  while (machine.sweep(KEYS));
  expect(runToCompletion(past)).toMatchObject({ succeeded: true, reads: [{ count: 1 }] });
  expect(runToCompletion(future)).toEqual({ kind: 'error', error: etcdErrors.futureRevision });
});
