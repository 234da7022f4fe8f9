import { expect, it } from 'vitest';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import type { Remedy } from '../../../electron/contract/model/remedies.ts';
import { recommendedActionFor, recommendedActionInDrill } from './recommended-action.ts';

function buttonsFor(remedies: readonly Remedy[], also: object = {}): string[] {
  const nodes = [1, 2, 3].map((slot) => ({ nodeId: `n-${slot}`, name: `node-${slot}` }));
  const cluster = { nodes, faults: [], health: {}, diagnoses: [], wayOut: { nextStep: '', remedies }, ...also };
  return recommendedActionFor(cluster as unknown as ClusterView).actions.map(({ label }) => label);
}

it('the advice for an outage offers one button that starts all stopped nodes', () => {
  const start = (node: string): Remedy => ({ kind: 'startNode', node });
  expect(buttonsFor([start('node-2'), start('node-3')])).toEqual(['Start node-2 and node-3…']);
  expect(buttonsFor([{ kind: 'applyPlan' }, start('node-2')])).toEqual(['Review the plan…', 'Start node-2…']);
});

it.each(['stopped', 'alarm'])('outage advice is reduced to a start button only for a stopped node: %s', (kind) => {
  const wayOut = { nextStep: 'Advice.', remedies: [{ kind: 'startNode', node: 'node-1' }] };
  const cluster = { nodes: [], faults: [], health: {}, diagnoses: [{ kind }], wayOut } as unknown as ClusterView;
  expect(recommendedActionFor(cluster).nextStep).toBe(kind === 'stopped' ? null : 'Advice.');
});

it('the advice for an outage offers one button that removes all injected faults, however many there are', () => {
  const fault = { state: 'active' };
  expect(buttonsFor([{ kind: 'healFaults' }], { faults: [fault, fault] })).toEqual(['Heal everything…']);
});

it.each(['applyPlan', 'addNode', 'destroyCluster'] as const)('an interrupted %s offers Continue, Abandon', (kind) => {
  const change = { state: 'interrupted', remedies: [{ kind }, { kind: 'abandonChange' }] };
  expect(buttonsFor([], { change, wayOut: { isOfChange: true } })).toEqual(['Continue…', 'Abandon…']);
});

it('the advice for an interrupted cluster change has a button that names the cluster to keep, but no such button for an unknown host', () => {
  const change = {
    state: 'interrupted',
    remedies: [{ kind: 'keepCluster' }, { kind: 'keepClusterOnHost', host: 'x' }],
  };
  expect(buttonsFor([], { change, wayOut: { isOfChange: true } })).toEqual(["Keep this console's cluster…"]);
});

const drill = { operationId: 'o-drill001', title: 'Drill alone', startedAtUnixMs: 1000 };
const isolation = {
  state: 'active',
  title: 'node-1 cut off',
  operationId: drill.operationId,
  injectedAtUnixMs: 2000,
  nodes: [{ nodeId: 'n-1' }, { nodeId: 'n-2' }],
};
const cutOff = { kind: 'injectedFault', nodeIds: ['n-1'], cause: 'node-1 is cut off.' };
const failed = {
  kind: 'failed',
  nodeIds: ['n-2'],
  cause: 'node-2 has failed.',
  nextStep: 'Start it.',
  remedies: [{ kind: 'startNode', node: 'node-2' }],
};

function inDrill(faults: readonly object[], diagnoses: readonly object[], level = 'warn', isStopping = false) {
  const nodes = [1, 2, 3].map((slot) => ({ nodeId: `n-${slot}`, name: `node-${slot}` }));
  const wayOut = { nextStep: 'Heal.', remedies: [{ kind: 'healFaults' }] };
  const cluster = { nodes, faults, diagnoses, health: { level }, wayOut } as unknown as ClusterView;
  const { cause, nextStep, actions } = recommendedActionInDrill(cluster, { ...drill, isStopping });
  return { cause, nextStep, buttons: actions.map(({ label }) => label) };
}

it('an outage that the faults injected by a failure drill explain is attributed to the drill, and gets no repair button', () => {
  const only = { cause: 'Drill alone is running, and has injected: node-1 cut off.', buttons: [] };
  expect(inDrill([isolation], [cutOff])).toMatchObject(only);
  expect(inDrill([{ ...isolation, disables: 'process' }], [failed])).toMatchObject(only);
});

it("a real failure during a failure drill is shown before the drill's injected faults, with its advice and its repair button", () => {
  expect(inDrill([isolation], [failed, cutOff])).toEqual({
    cause: 'node-2 has failed. Drill alone is running, and has injected: node-1 cut off.',
    nextStep: 'Start it.',
    buttons: ['Start node-2…'],
  });
});

it('the console advises stopping a failure drill first if its injected fault and a real failure together stop writes', () => {
  expect(inDrill([isolation], [failed, cutOff], 'bad')).toMatchObject({
    nextStep: 'Stop the drill first, to heal its faults. Start it.',
    buttons: ['Start node-2…'],
  });
});

it.each([undefined, 'o-another1'])('a fault that no running drill injected gets a Heal button: %s', (operationId) => {
  expect(inDrill([isolation, { ...isolation, operationId }], [cutOff]).buttons).toEqual(['Heal everything…']);
});

it('the advice for an outage says that a failure drill is already stopping, instead of suggesting to stop it', () => {
  expect(inDrill([isolation], [failed, cutOff], 'bad', true)).toMatchObject({
    cause: 'node-2 has failed. Drill alone is stopping, and has injected: node-1 cut off.',
    nextStep: 'Start it.',
  });
});
