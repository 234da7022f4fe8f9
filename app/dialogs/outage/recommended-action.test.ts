import { expect, it } from 'vitest';
import type { ClusterView } from '../../../electron/contract/model.ts';
import type { Remedy } from '../../../electron/contract/remedies.ts';
import { recommendedActionFor } from './recommended-action.ts';

function buttonsFor(remedies: readonly Remedy[], also: object = {}): string[] {
  const nodes = [1, 2, 3].map((slot) => ({ nodeId: `n-${slot}`, name: `node-${slot}` }));
  const cluster = { nodes, faults: [], health: {}, wayOut: { nextStep: '', remedies }, ...also };
  return recommendedActionFor(cluster as unknown as ClusterView).actions.map(({ label }) => label);
}

it('starts stopped nodes with one button', () => {
  const start = (node: string): Remedy => ({ kind: 'startNode', node });
  expect(buttonsFor([start('node-2'), start('node-3')])).toEqual(['Start node-2 and node-3…']);
  expect(buttonsFor([{ kind: 'applyPlan' }, start('node-2')])).toEqual(['Review the plan…', 'Start node-2…']);
});

it.each(['stopped', 'alarm'])('leaves the advice to the button only for stopped nodes: %s', (kind) => {
  const wayOut = { nextStep: 'Advice.', remedies: [{ kind: 'startNode', node: 'node-1' }] };
  const cluster = { nodes: [], faults: [], health: {}, diagnoses: [{ kind }], wayOut } as unknown as ClusterView;
  expect(recommendedActionFor(cluster).nextStep).toBe(kind === 'stopped' ? null : 'Advice.');
});

it('offers to heal once, however many faults there are', () => {
  const fault = { state: 'active' };
  expect(buttonsFor([{ kind: 'healFaults' }], { faults: [fault, fault] })).toEqual(['Heal everything…']);
});

it.each(['applyPlan', 'addNode', 'destroyCluster'] as const)('offers to continue by %s, and to abandon', (kind) => {
  const change = { state: 'interrupted', remedies: [{ kind }, { kind: 'abandonChange' }] };
  expect(buttonsFor([], { change, wayOut: { isOfChange: true } })).toEqual(['Continue…', 'Abandon…']);
});
