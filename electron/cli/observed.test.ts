import { expect, it } from 'vitest';
import type { ClusterView, Failure, HostView } from '../contract/model.ts';
import { obstaclesIn } from './observed.ts';

it('names the cluster in the next step, once for all hosts that need it', () => {
  const hosts = ['db1', 'db2'].map((hostId) => {
    const failure = {
      message: `${hostId}: the agent ended`,
      nextStep: 'Apply it.',
      remedies: [{ kind: 'applyPlan' }] as Failure['remedies'],
    };
    return { hostId, name: hostId, nodeIds: ['n'], reachability: { state: 'reachable', failure } } as HostView;
  });
  const clusters = [{ name: 'orders', nodes: hosts.map(({ hostId }) => ({ hostId })) } as ClusterView];
  expect(obstaclesIn({ hosts, clusters })).toEqual([
    '  note: db1: the agent ended.',
    '  note: db2: the agent ended.',
    '  next: Apply it.',
    '        To apply the plan: synod cluster apply orders',
  ]);
});

it('says why a host with nodes cannot be reached, and leaves out hosts without nodes', () => {
  const reachability = { state: 'unreachable', failure: { message: 'no route', nextStep: 'Check the address.' } };
  const hosts = [
    { name: 'db1', nodeIds: ['n'], reachability },
    { name: 'db2', nodeIds: [], reachability },
  ] as HostView[];
  expect(obstaclesIn({ hosts, clusters: [] })).toEqual(['  note: db1: no route.', '  next: Check the address.']);
});
