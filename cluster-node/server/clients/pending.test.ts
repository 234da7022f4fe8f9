import { beforeEach, expect, test } from 'vitest';
import type { KvOperationResult } from '../../kv/execute.ts';
import { PendingClientCalls } from './pending.ts';

const result = { kind: 'error' } as KvOperationResult;
let abandoned: number[] = [];
let started: number[] = [];
let nowMs = 0;
let pending: PendingClientCalls;

beforeEach(() => {
  nowMs = 0;
  abandoned = [];
  started = [];
  pending = new PendingClientCalls({
    mayAnswer: () => true,
    onWriteFailed: () => undefined,
    nowMs: () => nowMs,
    abandon: (sequence) => abandoned.push(sequence),
    startRead: (sequence) => started.push(sequence),
  });
});

function pass(ms: number): void {
  nowMs += ms;
  pending.expire();
}

test('the sequence number below which a node declares its writes answered is that of the oldest write that still waits', async () => {
  const first = pending.next();
  expect(first).toEqual({ sequence: 1, acknowledgedBelow: 1 });
  const answer = pending.proposal(1, 1000);
  expect(pending.next()).toEqual({ sequence: 2, acknowledgedBelow: 1 });
  const second = pending.proposal(2, 1000);
  pending.applied(1, result);
  await expect(answer).resolves.toBe(result);
  expect(pending.next()).toEqual({ sequence: 3, acknowledgedBelow: 2 });
  pending.applied(2, result);
  await second;
  expect(pending.next()).toEqual({ sequence: 4, acknowledgedBelow: 4 });
});

test('a proposal that timed out is reported as possibly applied, and a refused one as certainly not applied', async () => {
  const late = pending.proposal(pending.next().sequence, 100);
  const refused = pending.proposal(pending.next().sequence, 1000);
  const outcomes = Promise.allSettled([late, refused]);
  pass(100);
  pending.refused(2, 'busy');
  pending.applied(1, result);
  expect(await outcomes).toMatchObject([
    { reason: { reason: 'timeout', mayHaveHappened: true } },
    { reason: { reason: 'busy', mayHaveHappened: false } },
  ]);
  expect(abandoned).toEqual([1]);
});

test('linearizable reads share a read index request until the Paxos core starts on it, and are answered when its slot is applied', async () => {
  const reads = Promise.all([pending.read(1000), pending.read(1000)]);
  expect(started).toEqual([1]);
  pending.readTaken();
  const later = pending.read(1000);
  expect(started).toEqual([1, 3]);
  pending.readReady(1, 7);
  pending.appliedUpTo(6);
  expect(pending.size).toBe(3);
  pending.appliedUpTo(7);
  await reads;
  pending.refused(3, 'noLeader');
  await expect(later).rejects.toMatchObject({ reason: 'noLeader', mayHaveHappened: false });
  expect(pending.size).toBe(0);
});

test('a read that timed out stays failed, even if its slot is applied later', async () => {
  const outcome = Promise.allSettled([pending.read(100)]);
  pass(100);
  expect(await outcome).toMatchObject([{ reason: { reason: 'timeout', mayHaveHappened: false } }]);
  pending.readReady(1, 7);
  pending.appliedUpTo(7);
  expect(pending.size).toBe(0);
});

test('each pending write times out after its own timeout', async () => {
  const over: number[] = [];
  const deadlines = [300, 100, 220, 100];
  const ends = deadlines.map((timeoutMs, index) =>
    pending.proposal(pending.next().sequence, timeoutMs).catch(() => over.push(index + 1)),
  );
  pass(99);
  expect(abandoned).toEqual([]);
  pass(1);
  expect(abandoned).toEqual([2, 4]);
  pass(150);
  expect(abandoned).toEqual([2, 4, 3]);
  // The waiting calls are not scanned each time one of them expires.
  pass(99);
  expect(abandoned).toEqual([2, 4, 3]);
  pass(1);
  await Promise.all(ends);
  expect(over).toEqual([2, 4, 3, 1]);
});

test('stopping a node fails all its pending writes and reads', async () => {
  const outcomes = Promise.allSettled([pending.proposal(pending.next().sequence, 1000), pending.read(1000)]);
  pending.stop();
  expect(await outcomes).toMatchObject([{ reason: { reason: 'stopping' } }, { reason: { reason: 'stopping' } }]);
});

test('a read that the node issues for itself does not count as a waiting client', async () => {
  const own = pending.ownRead(1000);
  const clients = pending.read(1000);
  expect(pending.size).toBe(1);
  pending.readReady(started[0] ?? 0, 5);
  pending.appliedUpTo(5);
  await Promise.all([own, clients]);
  expect(pending.size).toBe(0);
});

test('reads that find no leader retry together, each until its own time limit', async () => {
  const outcomes = Promise.allSettled([pending.read(7000), pending.read(3000, 2750), pending.read(7000, 6750)]);
  pending.readTaken();
  pass(1200);
  pending.refused(1, 'noLeader');
  expect([pending.size, started.length]).toEqual([2, 2]);
  pass(1550);
  pending.readReady(started[1] ?? 0, 5);
  pending.appliedUpTo(5);
  const refused = { reason: { reason: 'noLeader' } };
  expect(await outcomes).toMatchObject([refused, refused, { status: 'fulfilled' }]);
});
