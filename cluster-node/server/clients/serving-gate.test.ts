import { expect, it } from 'vitest';
import type { OperationResult } from '../../kv/execute.ts';
import type { Standing } from '../state/log-comparison.ts';
import { PendingCalls } from './pending.ts';
import { ServingGate } from './serving-gate.ts';

function started() {
  const comparison = { standing: 'unconfirmed' as Standing, follow: () => undefined };
  const nothing = () => undefined;
  const pending: PendingCalls = new PendingCalls({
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
  pending.applied(1, { kind: 'put' } as OperationResult);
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
  return async (standing: Standing, nowMs = 0) => {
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
] as const)('holds every call at the start; once the node is %s, each %s', async ([standing, end]) => {
  const becomes = started();
  expect(await becomes('unconfirmed')).toEqual(['waits', 'waits', 'waits']);
  expect(await becomes(standing)).toEqual([end, end, end]);
});

it('lets a node that finds nobody take calls, but not answer for the cluster', async () => {
  expect(await started()('unconfirmed', 1500)).toEqual(['goes on', 'waits', 'waits']);
});
