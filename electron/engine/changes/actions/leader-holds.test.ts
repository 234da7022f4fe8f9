import { expect, it, onTestFinished, vi } from 'vitest';
import type { Operation } from '../../../contract/model/model.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { nodeIdOf, observedExample } from '../../monitoring/status/observed-under-test.ts';
import type { RunningOperation } from '../../state/operations/operations.ts';
import { suspendLeaderPlacement } from './leader-holds.ts';
import { backgroundForTest } from '../../state/operations/background-under-test.ts';

it('automatically moving the leader to its preferred location is suspended during a fault-injection drill, but not during a backup', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const change = { 2: { sample: { leaderSite: { site: 'a', isInSite: false } } } };
  const status = clusterStatusOf(observedExample({ voters: 3, change }));
  const call = vi.fn(() => Promise.reject(new Error('the host is away')));
  const operation = (kind: Operation['kind']) =>
    ({ kind, clusterId: 'c-00000001', endedAtUnixMs: null }) as RunningOperation;
  let running = [operation('clusterBackup')];
  let changed: (operation: Operation) => void = () => undefined;
  suspendLeaderPlacement({
    background: backgroundForTest(),
    operations: {
      running: () => running,
      onChange: (listener) => {
        changed = listener;
        return () => undefined;
      },
    },
    nodes: { status: () => status, agents: { call } },
  });
  await vi.advanceTimersByTimeAsync(4000);
  running = [operation('drillRun')];
  for (const one of [...running, ...running]) changed(one);
  expect(call.mock.calls).toEqual([['h-00000002', 'holdLeader', { nodeId: nodeIdOf(2), ms: 10_000 }]]);
  await vi.advanceTimersByTimeAsync(4000);
  running = [];
  await vi.advanceTimersByTimeAsync(4000);
  expect(call).toHaveBeenCalledTimes(3);
});
