/** When a waiting call may be answered, and what it may be told. */
import { expect, test } from 'vitest';
import type { KvOperationResult } from '../../kv/execute.ts';
import type { ClientCall, NodeUnavailableError } from '../api/backend/backend.ts';
import { PendingClientCalls } from './pending.ts';

const result = { kind: 'put' } as KvOperationResult;

function started() {
  const node = { nowMs: 0, mayAnswer: true, asked: [] as number[], abandoned: [] as number[] };
  const pending = new PendingClientCalls({
    nowMs: () => node.nowMs,
    mayAnswer: () => node.mayAnswer,
    onWriteFailed: () => undefined,
    abandon: (sequence) => node.abandoned.push(sequence),
    startRead: (sequence) => node.asked.push(sequence),
  });
  const ends: string[] = [];
  const follow = (call: Promise<unknown>) => {
    const at = ends.push('waits') - 1;
    call.then(
      () => (ends[at] = 'answered'),
      ({ reason, mayHaveHappened }: NodeUnavailableError) => (ends[at] = mayHaveHappened ? 'unknown' : reason),
    );
  };
  return {
    node,
    pending,
    write: () => follow(pending.proposal(pending.next().sequence, 1000)),
    read: (timeoutMs = 1000, leaderWaitMs = 0) => follow(pending.read(timeoutMs, leaderWaitMs)),
    pass: (ms: number) => ((node.nowMs += ms), pending.expire()),
    /** What has become of each call so far. */
    ends: () => new Promise(setImmediate).then(() => ends),
  };
}

test('a linearizable read is not answered by a read index that was requested before the read began', async () => {
  const { pending, read, ends } = started();
  read();
  pending.readTaken();
  read();
  pending.readReady(1, 7);
  pending.appliedUpTo(9);
  expect(await ends()).toEqual(['answered', 'waits']);
});

test('each linearizable read waits for the slot of its own read index, in whatever order the indexes arrive', async () => {
  const { pending, read, ends } = started();
  for (let count = 0; count < 3; count++) {
    read();
    pending.readTaken();
  }
  pending.readReady(2, 9);
  pending.readReady(1, 7);
  pending.readReady(3, 8);
  pending.appliedUpTo(7);
  expect(await ends()).toEqual(['answered', 'waits', 'waits']);
  pending.appliedUpTo(8);
  expect(await ends()).toEqual(['answered', 'waits', 'answered']);
  pending.appliedUpTo(9);
  expect(await ends()).toEqual(['answered', 'answered', 'answered']);
});

test('a linearizable read is still answered after another read that shares its read index has timed out', async () => {
  const { pending, read, pass, ends } = started();
  read(100);
  read(1000);
  pending.readTaken();
  pending.readReady(1, 7);
  pass(100);
  read();
  pending.readReady(3, 7);
  pending.appliedUpTo(7);
  expect(await ends()).toEqual(['timeout', 'answered', 'answered']);
});

test('a node abandons a read index request that is not answered within ten seconds', () => {
  const { node, read, pass } = started();
  read();
  pass(9900);
  expect(node.abandoned).toEqual([]);
  pass(100);
  pass(100);
  expect(node.abandoned).toEqual([1]);
});

test('a write whose slot the node may have skipped by a snapshot has an unknown outcome, and is never reported as refused', async () => {
  const { pending, write, ends } = started();
  write();
  write();
  pending.lost(1);
  expect(await ends()).toEqual(['unknown', 'waits']);
  pending.stop();
  expect(await ends()).toEqual(['unknown', 'unknown']);
});

test('a write that has timed out is abandoned, so that the Paxos core does not send it again', async () => {
  const { node, write, pass, ends } = started();
  write();
  pass(500);
  write();
  pass(500);
  expect([await ends(), node.abandoned]).toEqual([['unknown', 'waits'], [1]]);
});

test("a write is abandoned when its client disconnects, and no longer counts as the node's oldest unanswered write", () => {
  const { node, pending, write } = started();
  const call: ClientCall = { departure: null, deadlineMs: Infinity, proposal: 0, onDeparture: null };
  void pending.proposal(pending.next().sequence, 1000, call);
  write();
  expect(pending.isWanted(1)).toBe(true);
  for (let count = 0; count < 2; count++) call.onDeparture?.(call.proposal);
  expect([pending.isWanted(1), pending.isWanted(2), node.abandoned]).toEqual([false, true, [1]]);
  expect(pending.next().acknowledgedBelow).toBe(2);
});

test("a write is abandoned at its client's deadline, but still gets a result that arrives later", async () => {
  const { node, pending, pass } = started();
  const until = (deadlineMs: number) =>
    pending.proposal(pending.next().sequence, 1000, { departure: null, deadlineMs, proposal: 0, onDeparture: null });
  const results = [until(0), until(200)];
  expect(node.abandoned).toEqual([1]);
  pass(200);
  expect(node.abandoned).toEqual([1, 2]);
  for (const sequence of [1, 2]) pending.applied(sequence, result);
  expect(await Promise.all(results)).toEqual([result, result]);
});

test('a read with a later deadline still times out after an earlier read has timed out', async () => {
  const { pending, read, pass, ends } = started();
  for (const timeoutMs of [100, 300]) read(timeoutMs);
  pass(100);
  pass(200);
  pending.refused(1, 'busy');
  expect(await ends()).toEqual(['timeout', 'timeout']);
});

test('a node never gives two writes the same sequence number, or the state machine would skip one as a duplicate', () => {
  const { node, pending, read } = started();
  read(1000, 750);
  pending.readTaken();
  pending.refused(1, 'noLeader');
  expect([...node.asked, pending.next().sequence]).toEqual([1, 2, 3]);
});

test('the sequence number below which a node declares its writes answered stays at the oldest waiting write, whichever later writes end', () => {
  const { pending, write, read } = started();
  read();
  for (let count = 0; count < 3; count++) write();
  pending.applied(3, result);
  expect(pending.next().acknowledgedBelow).toBe(2);
  pending.applied(2, result);
  expect(pending.next().acknowledgedBelow).toBe(4);
});

test("answers to clients are held until peers confirm that the node's log matches theirs, and then only the completed ones are sent", async () => {
  const { node, pending, write, read, ends } = started();
  node.mayAnswer = false;
  write();
  write();
  read();
  pending.readTaken();
  read();
  pending.applied(1, result);
  pending.readReady(3, 5);
  pending.readReady(4, 6);
  pending.appliedUpTo(5);
  expect(await ends()).toEqual(['waits', 'waits', 'waits', 'waits']);
  node.mayAnswer = true;
  pending.release(5);
  expect(await ends()).toEqual(['answered', 'waits', 'answered', 'waits']);
});

test('a read may wait for a leader to be elected but fails at once if the leader is busy, and its timeout says that there is no leader', async () => {
  const { node, pending, read, pass, ends } = started();
  read(1000, 750);
  pending.readTaken();
  read(1000, 750);
  pending.readTaken();
  pending.refused(1, 'noLeader');
  pending.refused(2, 'busy');
  expect([await ends(), node.asked]).toEqual([
    ['waits', 'busy'],
    [1, 2, 3],
  ]);
  pass(750);
  expect(await ends()).toEqual(['noLeader', 'busy']);
});
