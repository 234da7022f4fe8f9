import { expect, it, vi } from 'vitest';
import type { KvOperationResult } from '../../kv/execute.ts';
import type { LogAgreement } from '../state/log-comparison.ts';
import { PendingClientCalls } from './pending.ts';
import { ServingGate } from './serving-gate.ts';

function started() {
  const comparison = { standing: 'unconfirmed' as LogAgreement, follow: () => undefined };
  const nothing = () => undefined;
  const pending: PendingClientCalls = new PendingClientCalls({
    nowMs: () => 0,
    abandon: nothing,
    startRead: nothing,
    onWriteFailed: nothing,
    mayAnswer: () => gate.mayAnswer(),
  });
  const gate = new ServingGate({
    comparison,
    leaderBallot: () => 1025,
    onOpen: () => pending.release(5),
    onShut: () => pending.stop(),
  });
  gate.tick(0);
  const write = pending.proposal(pending.next().sequence, 1000);
  pending.applied(1, { kind: 'put' } as KvOperationResult);
  const read = pending.read(1000);
  pending.readReady(2, 5);
  pending.appliedUpTo(5);
  const ends = ['waits', 'waits', 'waits'];
  for (const [at, call] of [gate.admission(), write, read].entries())
    void Promise.resolve(call).then(
      () => (ends[at] = 'goes on'),
      () => (ends[at] = 'fails'),
    );
  /** What has become of a new call, of a write that is applied, and of a read that is ready. */
  return async (standing: LogAgreement, nowMs = 0) => {
    comparison.standing = standing;
    gate.tick(nowMs);
    await new Promise(setImmediate);
    return ends;
  };
}

it.for([
  ['agreed', 'goes on'],
  ['inDoubt', 'waits'],
  ['split', 'fails'],
  ['odd', 'fails'],
] as const)("calls wait at a node's start; once its log standing is %s, each %s", async ([standing, end]) => {
  const becomes = started();
  expect(await becomes('unconfirmed')).toEqual(['waits', 'waits', 'waits']);
  expect(await becomes(standing)).toEqual([end, end, end]);
});

it('a node that reaches no peer admits calls after a while, but gives no answer for the cluster', async () => {
  expect(await started()('unconfirmed', 1500)).toEqual(['goes on', 'waits', 'waits']);
});

it("the serving gate passes a new leader's ballot to the log comparison before it allows an answer", () => {
  const comparison = { standing: 'agreed' as LogAgreement, follow: vi.fn(() => (comparison.standing = 'unconfirmed')) };
  const gate = new ServingGate({ comparison, leaderBallot: () => 2050, onOpen: vi.fn(), onShut: vi.fn() });
  expect(gate.mayAnswer()).toBe(false);
  expect(comparison.follow).toHaveBeenCalledWith(2050);
});

it("the serving gate admits a new call by the log's current standing, also long after the start", async () => {
  const comparison = { standing: 'agreed' as LogAgreement, follow: vi.fn() };
  const gate = new ServingGate({ comparison, leaderBallot: () => 1025, onOpen: vi.fn(), onShut: vi.fn() });
  gate.tick(0);
  const admissionIf = (standing: LogAgreement) => ((comparison.standing = standing), gate.admission());
  expect([admissionIf('agreed'), admissionIf('unconfirmed')]).toEqual([null, null]);
  await expect(admissionIf('odd')).rejects.toMatchObject({ reason: 'stopping', mayHaveHappened: false });
  for (let round = 0; round < 2; round++) {
    const admitted = vi.fn();
    void admissionIf('inDoubt')?.then(admitted);
    gate.tick(5000);
    await new Promise(setImmediate);
    expect(admitted).not.toHaveBeenCalled();
    comparison.standing = 'agreed';
    gate.poll();
    await new Promise(setImmediate);
    expect(admitted).toHaveBeenCalled();
  }
});

it('the serving gate counts its wait at the start from its first tick', () => {
  const comparison = { standing: 'unconfirmed' as LogAgreement, follow: vi.fn() };
  const gate = new ServingGate({ comparison, leaderBallot: () => 0, onOpen: vi.fn(), onShut: vi.fn() });
  for (const nowMs of [9000, 10_499]) gate.tick(nowMs);
  expect(gate.admission()).not.toBeNull();
});
