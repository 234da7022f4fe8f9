import { expect, it } from 'vitest';
import type { ClusterView, Failure, FaultView, HostView, NodeView } from '../../contract/model/model.ts';
import { hasNodeReported, monitoringProblems } from './observed.ts';

it('the CLI suggests one next step, which names the cluster, for a problem that prevents monitoring on several hosts', () => {
  const hosts = ['db1', 'db2'].map((hostId) => {
    const failure = {
      message: `${hostId}: the agent ended`,
      nextStep: 'Apply it.',
      remedies: [{ kind: 'applyPlan' }] as Failure['remedies'],
    };
    return { hostId, name: hostId, nodeIds: ['n'], reachability: { state: 'reachable', failure } } as HostView;
  });
  const clusters = [{ name: 'orders', nodes: hosts.map(({ hostId }) => ({ hostId })) } as ClusterView];
  expect(monitoringProblems({ hosts, clusters })).toEqual([
    '  note: db1: the agent ended.',
    '  note: db2: the agent ended.',
    '        Apply it.',
    '        To apply the plan: synod cluster apply orders',
  ]);
});

it("the CLI's list of hosts that it cannot monitor says why a host is unreachable, and omits hosts without nodes", () => {
  const reachability = { state: 'unreachable', failure: { message: 'no route', nextStep: 'Check the address.' } };
  const hosts = [
    { name: 'db1', nodeIds: ['n'], reachability },
    { name: 'db2', nodeIds: [], reachability },
  ] as HostView[];
  expect(monitoringProblems({ hosts, clusters: [] })).toEqual(['  note: db1: no route.', '        Check the address.']);
});

it("the CLI waits for a node's first status until it also knows whether the faults injected into that node are active", () => {
  const node = { nodeId: 'n', observedAtUnixMs: 1, sample: { faults: [{ faultId: 'f' }] } } as NodeView;
  const silent = { ...node, sample: null };
  const known = (state: string, pausesNodes = false) =>
    [{ faultId: 'f', pausesNodes, nodes: [{ nodeId: 'n', state, failure: null }] }] as FaultView[];
  expect(hasNodeReported(node, [])).toBe(false);
  expect(hasNodeReported(node, known('unknown'))).toBe(false);
  expect(hasNodeReported(node, known('active'))).toBe(true);
  expect(hasNodeReported(node, known('healed'))).toBe(true);
  expect(hasNodeReported(silent, known('unknown'))).toBe(true);
  expect(hasNodeReported(silent, known('unknown', true))).toBe(false);
});
