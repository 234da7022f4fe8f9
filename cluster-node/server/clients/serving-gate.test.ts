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
] as const)('client calls wait at startup; if the log check with peers says %s, each %s', async ([standing, end]) => {
  const becomes = started();
  expect(await becomes('unconfirmed')).toEqual(['waits', 'waits', 'waits']);
  expect(await becomes(standing)).toEqual([end, end, end]);
});

it('a starting node that reaches no peer admits serializable reads after a while, but answers no write or linearizable read', async () => {
  expect(await started()('unconfirmed', 1500)).toEqual(['goes on', 'waits', 'waits']);
});

it("under a new leader's ballot, a node answers no write or linearizable read until it has compared its log with its peers' again", () => {
  const comparison = { standing: 'agreed' as LogAgreement, follow: vi.fn(() => (comparison.standing = 'unconfirmed')) };
  const gate = new ServingGate({ comparison, leaderBallot: () => 2050, onOpen: vi.fn(), onShut: vi.fn() });
  expect(gate.mayAnswer()).toBe(false);
  expect(comparison.follow).toHaveBeenCalledWith(2050);
});

it("a node admits, delays or refuses a new client call by whether its log currently matches its peers', also long after its start", async () => {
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

it("the time for which a starting node holds client calls to compare its log with its peers' counts from its first timer tick", () => {
  const comparison = { standing: 'unconfirmed' as LogAgreement, follow: vi.fn() };
  const gate = new ServingGate({ comparison, leaderBallot: () => 0, onOpen: vi.fn(), onShut: vi.fn() });
  for (const nowMs of [9000, 10_499]) gate.tick(nowMs);
  expect(gate.admission()).not.toBeNull();
});
