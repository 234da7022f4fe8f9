import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { Random } from '../shared/basics/random.ts';
import * as pb from '../shared/contract/etcd/rpc.ts';
import { CommandFormatError, decodeCommand, encodeCommand, type KvOperation } from './command.ts';
import { KeyValueMachine } from './machine.ts';
import { STAMPS_PER_PAGE } from './stamp-pages.ts';
import type { StoredStamp } from './stamps.ts';

const put = (key: string): KvOperation => ({ kind: 'put', request: pb.PutRequest.create({ key: Buffer.from(key) }) });
const remove = (key: string): KvOperation => ({
  kind: 'deleteRange',
  request: pb.DeleteRangeRequest.create({ key: Buffer.from(key) }),
});
const compact = (to: number): KvOperation => ({ kind: 'compact', request: { revision: BigInt(to), physical: false } });
const clock = (wrongUnixMs: number): KvOperation => ({ kind: 'clock', request: { wrongUnixMs } });

function commandOf(sequence: number, operation: KvOperation, stamp?: StoredStamp): Uint8Array {
  return encodeCommand({ request: { origin: 1, boot: 1, sequence }, acknowledgedBelow: sequence, stamp }, operation);
}
function run(machine: KeyValueMachine, operation: KvOperation, atUnixMs?: number, author = 'ann'): void {
  const slot = machine.appliedUpTo + 1;
  machine.apply(slot, commandOf(slot, operation, atUnixMs === undefined ? undefined : { atUnixMs, author }));
}
const bytesOf = (machine: KeyValueMachine) =>
  Buffer.concat(Array.from(machine.snapshot().chunks(), (c) => Buffer.from(c)));
const digestOf = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex');
const timesOf = (machine: KeyValueMachine, ...revisions: number[]) =>
  revisions.map((revision) => machine.stamps.of(revision)?.atUnixMs ?? null);
function sweepAll(machine: KeyValueMachine): void {
  while (machine.sweep(10_000));
}

test("a log command's time, author and user survive encoding and decoding, and a truncated command is refused", () => {
  const stamp = { atUnixMs: 1_798_000_000_000, author: '["10.0.0.7","api",null]' };
  const envelope = { request: { origin: 1, boot: 2, sequence: 3 }, acknowledgedBelow: 3, user: 'änn', stamp };
  const bytes = encodeCommand(envelope, clock(77));
  expect(decodeCommand(bytes)).toEqual({ ...envelope, operation: clock(77) });
  for (let length = 1; length < bytes.length; length++)
    expect(() => decodeCommand(bytes.subarray(0, length))).toThrow(CommandFormatError);
});

test('the times recorded for revisions never decrease, and only requests that change keys get a time and an author', () => {
  const machine = new KeyValueMachine();
  run(machine, put('a'), 5000);
  run(machine, remove('missing'), 9000, 'eve');
  run(machine, put('a'), 4000, 'bob');
  run(machine, put('a'), 6000);
  expect(timesOf(machine, 1, 2, 3, 4, 5)).toEqual([null, 5000, 5000, 6000, null]);
  expect(machine.stamps.of(3)?.author).toBe('bob');
});

test('recording the time and author of revisions changes neither state hash nor checksum, and a store without them keeps the older snapshot format', () => {
  const [stamped, plain] = [new KeyValueMachine(), new KeyValueMachine()];
  run(stamped, put('a'), 5000);
  run(plain, put('a'));
  expect([stamped.stateHash(), stamped.checksum]).toEqual([plain.stateHash(), plain.checksum]);
  expect([stamped, plain].map((machine) => bytesOf(machine).readUInt32LE(5))).toEqual([3, 1]);
});

test('a time resolves to a revision only if the recorded history covers that time', () => {
  const machine = new KeyValueMachine();
  run(machine, put('a'));
  expect(machine.revisionAt(9000)).toEqual({ kind: 'tooEarly', earliestUnixMs: null });
  run(machine, clock(0), 1000);
  run(machine, put('a'), 2000);
  run(machine, put('a'), 2000);
  run(machine, put('a'));
  expect(machine.revisionAt(9000)).toEqual({ kind: 'notRecorded', sinceUnixMs: 2000, untilUnixMs: null });
  run(machine, put('a'), 4000);
  run(machine, put('a'), 5000);
  expect([999, 1000, 1999, 2000, 4000, 4999, 9000].map((unixMs) => machine.revisionAt(unixMs))).toEqual([
    { kind: 'tooEarly', earliestUnixMs: 1000 },
    { kind: 'known', revision: 2 },
    { kind: 'known', revision: 2 },
    { kind: 'notRecorded', sinceUnixMs: 2000, untilUnixMs: 4000 },
    ...[6, 6, 7].map((revision) => ({ kind: 'known', revision })),
  ]);
  expect(timesOf(machine, 2, 5)).toEqual([null, null]);
  run(machine, compact(7), 6000);
  expect(machine.revisionAt(4999)).toEqual({ kind: 'tooEarly', earliestUnixMs: 5000 });
});

test("a key's current value keeps its recorded time and author through compaction and a restore that raises the revision", async () => {
  const machine = new KeyValueMachine();
  run(machine, put('old'), 1000, 'bob');
  for (let at = 0; at < 3 * STAMPS_PER_PAGE; at++) run(machine, put('busy'), 2000 + at);
  const before = machine.stamps.of(2);
  run(machine, compact(machine.revision), 99_000);
  sweepAll(machine);
  expect([machine.stamps.of(2), machine.stamps.of(3)]).toEqual([before, null]);
  machine.raiseRevision(1e10);
  const restored = await KeyValueMachine.restore([bytesOf(machine)]);
  run(restored, put('new'), 500);
  expect(restored.stamps.of(2)).toEqual({ atUnixMs: 1000, author: 'bob' });
  expect(restored.stamps.of(restored.revision)?.atUnixMs).toBe(machine.stamps.lastUnixMs);
});

test('revision times that lie in the future are corrected only by a clock correction command that names the latest recorded time', () => {
  const machine = new KeyValueMachine();
  run(machine, put('a'), 1000);
  run(machine, put('a'), 9e12);
  run(machine, put('a'), 2000);
  run(machine, clock(8e12), 3000);
  run(machine, clock(9e12));
  expect(timesOf(machine, 2, 3, 4)).toEqual([1000, 9e12, 9e12]);
  run(machine, clock(9e12), 3000);
  run(machine, put('a'), 4000);
  expect(timesOf(machine, 2, 3, 4, 5)).toEqual([1000, 3000, 3000, 4000]);
});

test('recording the time and author of writes by a thousand clients adds at most 16 bytes to each revision', () => {
  const [stamped, plain] = [new KeyValueMachine(), new KeyValueMachine()];
  for (let at = 0; at < 40_000; at++) {
    run(stamped, put('a'), at + 1, `["10.0.${at % 1000}","api",null]`);
    run(plain, put('a'));
  }
  const more = (stamped.held.totalBytes - plain.held.totalBytes) / 40_000;
  expect(more).toBeGreaterThan(10);
  expect(more).toBeLessThanOrEqual(16);
});

test.for([1, 2, 3])("nodes agree on each revision's time and author across restarts (seed %i)", async (seed) => {
  const random = new Random(seed);
  const below = (end: number) => Math.floor(random.between(0, end));
  const idle = new KeyValueMachine();
  const sweeping = new KeyValueMachine();
  let restarting = new KeyValueMachine();
  const expected = new Map<number, StoredStamp>();
  let nowMs = 1000;
  let begun = { snapshot: sweeping.snapshot(), digest: digestOf(bytesOf(idle)) };
  for (let slot = 1; slot <= 30_000; slot++) {
    nowMs += below(3000) === 0 ? 2 ** 32 : below(20);
    const dice = below(4000);
    const key = `k${below(below(50) === 0 ? 2000 : 10)}`;
    const isSetBack = dice === 1;
    const operation =
      dice === 0
        ? compact(idle.revision - below(100))
        : isSetBack
          ? clock(idle.stamps.lastUnixMs)
          : dice < 400
            ? remove(key)
            : put(key);
    const stamp = { atUnixMs: Math.max(1, nowMs - below(isSetBack ? 60_000 : 30)), author: `a${below(9)}` };
    const value = commandOf(slot, operation, stamp);
    const { revision, stamps } = idle;
    const atUnixMs = Math.max(stamps.lastUnixMs, stamp.atUnixMs);
    for (const machine of [idle, sweeping, restarting]) machine.apply(slot, value);
    if (idle.revision > revision) expected.set(idle.revision, { ...stamp, atUnixMs });
    if (isSetBack)
      for (const [at, one] of expected) expected.set(at, { ...one, atUnixMs: Math.min(one.atUnixMs, stamp.atUnixMs) });
    sweeping.sweep(below(30));
    if (slot % 3000 !== 0) continue;
    expect(digestOf(Buffer.concat(Array.from(begun.snapshot.chunks(), (c) => Buffer.from(c))))).toBe(begun.digest);
    const bytes = bytesOf(restarting);
    begun = { snapshot: sweeping.snapshot(), digest: digestOf(bytes) };
    expect([idle, sweeping].map((machine) => digestOf(bytesOf(machine)))).toEqual([begun.digest, begun.digest]);
    restarting = await KeyValueMachine.restore([bytes]);
    for (const machine of [sweeping, restarting]) {
      const all = machine.range(pb.RangeRequest.create({ key: Buffer.of(0), rangeEnd: Buffer.of(0) }));
      const present = all.kind === 'error' ? [] : all.response.kvs.map((pair) => Number(pair.modRevision));
      const asked = [...present, ...[...expected.keys()].filter((one) => one >= machine.keys.compactedUpTo)];
      expect(asked.map((one) => machine.stamps.of(one))).toEqual(asked.map((one) => expected.get(one)));
      const unixMs = nowMs - below(100_000);
      expect(machine.revisionAt(unixMs)).toEqual(idle.revisionAt(unixMs));
    }
  }
});
