/** When a frozen cluster or a successor counts as an outage. */
import { expect, it } from 'vitest';
import { closeStandby } from '../contract/calls/sample-under-test.ts';
import { healthProblemsOf } from './health-problem.ts';
import { conditionsOf, type Node, say, serving, verdictOn } from './verdict-under-test.ts';

it("a cluster whose standby has taken over counts as an outage only if that standby was destroyed, or none of the cluster's nodes hears from it", () => {
  const silent = serving({ freeze: 'replaced', successorSilentMs: 60_000 });
  const called = serving({ freeze: 'replaced', successorSilentMs: 500 });
  const detached = serving({ freeze: 'replaced' });
  const isOrphan = (nodes: Node[], state?: 'serves' | 'destroyed') =>
    conditionsOf(nodes, state && { successor: { name: 'second', state } }).includes('successorMissing');
  expect([isOrphan([silent, silent, silent]), isOrphan([called], 'destroyed')]).toEqual([true, true]);
  expect(isOrphan([silent, called, silent])).toBe(false);
  expect(isOrphan([silent, 'unreachable', silent])).toBe(false);
  expect([isOrphan([detached]), isOrphan([silent], 'serves')]).toEqual([false, false]);
});

it('a cluster that still accepts writes after its standby has taken over is a health problem, unless that standby was destroyed', () => {
  const replacedBy = (state: 'serves' | 'unknown' | 'destroyed') => ({ successor: { name: 'second', state } });
  for (const state of ['serves', 'unknown'] as const)
    expect(say([{}, {}, {}], replacedBy(state))).toBe('warn Replaced by second, but still accepts writes.');
  expect(say([{}, {}, {}], replacedBy('destroyed'))).toBe('ok Fine.');
  expect(say([serving({ standby: closeStandby })], replacedBy('serves'))).not.toContain('accepts writes');
  expect(conditionsOf(['stopped'], replacedBy('serves'))).not.toContain('bothSidesWritable');
  expect(healthProblemsOf(verdictOn([{}], replacedBy('serves')))).toMatchObject([{ kind: 'standby', level: 'bad' }]);
  expect(say([{}, {}, {}], { successor: { name: 'second', state: 'serves', keepsFrozen: true } })).toBe('ok Fine.');
});

it('a promoted standby cluster without a quorum raises no split-brain warning, even if the cluster that it replaced accepts writes', () => {
  expect(conditionsOf(['stopped'], { replaced: { writable: ['first'] } })).not.toContain('bothSidesWritable');
});

it('a promoted standby cluster that no client has reached counts as an outage only after 30 s, and only if all its running nodes still await clients', () => {
  const waiting = (clientsAwaitedMs?: number) =>
    serving({ standby: { ...closeStandby, stage: 'released', clientsAwaitedMs } });
  expect(say([waiting(29_999), waiting(29_999), waiting(29_999)])).toBe('ok Fine.');
  expect(say([waiting(60_000), waiting(), waiting(60_000)])).toBe('ok Fine.');
  expect(healthProblemsOf(verdictOn([waiting(30_000), waiting(0), 'stopped']))[0]).toMatchObject({
    kind: 'clientsNotServed',
    level: 'bad',
    condition: 'clientsNotArrived',
    hasLastedMs: 30_000,
  });
});

it('the problem of a standby that is behind gives its lag and its pace, and is dated by the lag', () => {
  const pace = { spanMs: 20_000, written: 140, copied: 30 };
  const [problem] = healthProblemsOf(verdictOn([serving({ standby: { ...closeStandby, lagMs: 51_000, pace } })]));
  expect(problem?.text).toMatch(/the last 51 s\. Within 20 s, it copied 30 revisions while the source wrote 140\.$/);
  expect(problem?.beganMsAgo).toBe(51_000);
});
