/** Entries that touch very many keys take several steps, and nobody sees half of one. */
import { describe, expect, test } from 'vitest';
import * as pb from '../shared/contract/etcd/rpc.ts';
import type { KvOperation } from './command.ts';
import { KeyValueMachine } from './machine.ts';
import { entryOf } from './machine-under-test.ts';
import { WatchRegistry } from './watches.ts';

const KEYS = 5000;
const LEASE = 7n;
const all = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
const deletion = { ...all, prevKv: true };
const putOf = (key: string, lease = 0n) =>
  pb.PutRequest.create({ key: Buffer.from(key), value: Buffer.from(key), lease });
const txnOf = (...ops: pb.RequestOp['request'][]): KvOperation => ({
  kind: 'txn',
  request: { compare: [], success: ops.map((request) => ({ request })), failure: [] },
});

/** Its keys are attached to a lease, not in ascending order, and a compaction has left versions to sweep. */
function filled(): KeyValueMachine {
  const machine = new KeyValueMachine();
  const run = (operation: KvOperation) => machine.apply(...entryOf(machine, operation));
  run({ kind: 'leaseGrant', request: { ID: LEASE, TTL: 60n } });
  for (let at = 0; at < 2 * KEYS; at++) run({ kind: 'put', request: putOf(`k${(at * 7919) % KEYS}`, LEASE) });
  run({ kind: 'compact', request: { revision: BigInt(machine.revision), physical: false } });
  return machine;
}

function seenIn(machine: KeyValueMachine) {
  const { revision, keyCount, appliedUpTo } = machine;
  const read = machine.range(pb.RangeRequest.create({ ...all, limit: 1n }));
  return { revision, keyCount, appliedUpTo, hash: machine.stateHash(), read };
}

const bytesOf = (machine: KeyValueMachine) =>
  Buffer.concat(Array.from(machine.snapshot().chunks(), (chunk) => Buffer.from(chunk)));

describe.for<[string, KvOperation]>([
  ['a deletion', { kind: 'deleteRange', request: deletion }],
  [
    'a transaction',
    txnOf({ $case: 'requestPut', value: putOf('a') }, { $case: 'requestDeleteRange', value: deletion }),
  ],
  ['a revocation', { kind: 'leaseRevoke', request: { ID: LEASE } }],
  ['an expiry', { kind: 'leaseEnd', request: [{ id: LEASE, renewedAt: 1 }] }],
])('%s of many keys', ([, operation]) => {
  test('is applied in several steps, is invisible to readers between them, and has the same result as in a single step', async () => {
    const [machine, reference] = [filled(), filled()];
    const before = seenIn(machine);
    let steps = 1;
    let isSettled = false;
    let progress = machine.begin(...entryOf(machine, operation));
    const settled = machine.settled().then(() => (isSettled = true));
    for (; progress === 'unfinished'; progress = machine.continueEntry(), steps++) {
      machine.sweep(KEYS);
      expect(seenIn(machine)).toEqual(before);
      expect(() => machine.snapshot()).toThrow('unfinished');
      await Promise.resolve();
      expect(isSettled).toBe(false);
    }
    await settled;
    expect(steps).toBeGreaterThan(KEYS / 1024);
    expect(seenIn(machine)).toMatchObject({ revision: before.revision + 1, read: { response: { count: 0n } } });
    const json = (value: unknown) => JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? `${part}` : part));
    expect(json(progress)).toBe(json(reference.apply(...entryOf(reference, operation))));
    expect(bytesOf(machine).equals(bytesOf(reference))).toBe(true);
    expect(machine.leases.keysOf(LEASE)).toEqual([]);
  });

  test('is delivered complete and in key order to a watcher that starts while it is partly applied', () => {
    const machine = filled();
    const watches = new WatchRegistry({ history: () => machine.history, nowMs: () => 0, later: () => undefined });
    const reported: string[][] = [];
    const deliver = (changes: readonly { key: string }[]) => reported.push(changes.map(({ key }) => key)) > 0;
    let progress = machine.begin(...entryOf(machine, operation));
    while (machine.history.versions.slabs.count < 2 * KEYS + 1000) progress = machine.continueEntry();
    expect(progress).toBe('unfinished');
    watches.add({ range: all, hasRoom: true, deliver, onCaughtUp: () => {}, onLost: () => {} }, machine.revision + 1);
    while (machine.continueEntry() === 'unfinished') watches.onApplied();
    watches.onApplied();
    expect(reported).toEqual([Array.from({ length: KEYS }, (_, at) => `k${at}`).sort()]);
  });
});

test("while an entry that expires several leases is partly applied, a watcher is not up to date until it has the first lease's key deletions", () => {
  const machine = filled();
  const small = { id: 8n, renewedAt: machine.appliedUpTo + 1 };
  machine.apply(...entryOf(machine, { kind: 'leaseGrant', request: { ID: small.id, TTL: 60n } }));
  machine.apply(...entryOf(machine, { kind: 'put', request: putOf('k-small', small.id) }));
  const watches = new WatchRegistry({ history: () => machine.history, nowMs: () => 0, later: () => undefined });
  const reported: string[] = [];
  const deliver = (changes: readonly { key: string }[]) => reported.push(...changes.map(({ key }) => key)) > 0;
  const watcher = { range: all, hasRoom: true, deliver, onCaughtUp: () => {}, onLost: () => {} };
  watches.add(watcher, machine.revision + 1);
  const expiry: KvOperation = { kind: 'leaseEnd', request: [small, { id: LEASE, renewedAt: 1 }] };
  expect(machine.begin(...entryOf(machine, expiry))).toBe('unfinished');
  expect(watches.isUpToDate(watcher)).toBe(false);
  watches.onApplied();
  expect([reported, watches.isUpToDate(watcher)]).toEqual([['k-small'], true]);
});

test('a transaction of many short ranges yields to the event loop at least once for each range', () => {
  const machine = filled();
  const short = pb.RangeRequest.create({ key: Buffer.from('k10'), rangeEnd: Buffer.from('k11') });
  const ranges = Array.from({ length: 20 }, () => ({ $case: 'requestRange', value: short }) as const);
  let steps = 1;
  const entry = entryOf(machine, txnOf({ $case: 'requestPut', value: putOf('a') }, ...ranges));
  for (let progress = machine.begin(...entry); progress === 'unfinished'; progress = machine.continueEntry()) steps++;
  expect(steps).toBeGreaterThan(2 * ranges.length);
});

test('the state machine refuses to begin another log entry or an export while an entry is only partly applied', () => {
  const machine = new KeyValueMachine();
  expect(() => machine.continueEntry()).toThrow('no entry is unfinished');
  const entry = entryOf(machine, txnOf({ $case: 'requestDeleteRange', value: deletion }));
  expect(machine.begin(...entry)).toBe('unfinished');
  expect(() => machine.begin(...entry)).toThrow('slot 1 is unfinished');
  expect(() => machine.openContent()).toThrow('slot 1 is unfinished');
  // Sweeping waits, and asks to be called again.
  expect(machine.sweep(1)).toBe(true);
});
