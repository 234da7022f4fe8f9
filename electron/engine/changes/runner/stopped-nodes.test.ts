import { beforeEach, expect, it } from 'vitest';
import type { Operation, OperationStep } from '../../../contract/model.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { stoppedOnPurpose, storeStops } from './stopped-nodes.ts';

const clusterId = 'c';
const members = ['a', 'b'].map((nodeId) => ({ nodeId, hostId: `host-${nodeId}`, clusterId }));
let document: unknown;
/** Newest first. */
let kept: Operation[];
let tell: (operation: Operation) => void;
const store = {
  getDocument: () => document,
  putDocument: (_kind: string, _key: string, put: unknown) => (document = put),
  listOperations: () => kept,
  listMembers: () => members,
  getMember: (id: string) => members.find(({ nodeId }) => nodeId === id) ?? null,
} as unknown as FleetStore;

beforeEach(() => {
  [document, kept] = [null, []];
  storeStops(store, { onChange: (listener) => ((tell = listener), () => undefined) });
});

const operation = (kind: Operation['kind'], startedAtUnixMs: number, more: Partial<Operation> = {}) =>
  ({ kind, clusterId, nodeId: 'a', state: 'succeeded', startedAtUnixMs, steps: [], ...more }) as Operation;
const apply = (step: Partial<OperationStep>, more: Partial<Operation> = {}) =>
  operation('clusterCreate', 0, {
    nodeId: null,
    steps: [{ hostId: 'host-a', step: 'Start node', state: 'succeeded', endedAtUnixMs: 20, ...step } as OperationStep],
    ...more,
  });
const stopped = () => [...stoppedOnPurpose(store, clusterId)];

it('a stop outlasts the operation that made it', () => {
  tell(operation('nodeStop', 10));
  tell(operation('clusterBackup', 20, { nodeId: null }));
  expect(stopped()).toEqual(['a']);
});

it('a stop counts once it was asked for, also if its answer is lost', () => {
  tell(operation('nodeStop', 10, { state: 'failed', steps: [{ startedAtUnixMs: null } as OperationStep] }));
  expect(stopped()).toEqual([]);
  tell(operation('nodeStop', 10, { state: 'running', steps: [{ startedAtUnixMs: 11 } as OperationStep] }));
  expect(stopped()).toEqual(['a']);
});

it.each<[string, Operation, string[]]>([
  ['its start', operation('nodeStart', 20), []],
  ['a start that another console has kept out', operation('nodeStart', 20, { state: 'failed' }), ['a']],
  ['its restart', operation('nodeRestart', 20), []],
  ['its start by an apply', apply({}), []],
  ['its restart by an apply', apply({ verb: 'restart' }), []],
  ['the late end of a start from before the stop', operation('nodeStart', 5), ['a']],
  ['an apply that finds it running', apply({ state: 'unchanged' }), []],
  ['an apply that leaves it stopped', apply({ state: 'skipped' }), ['a']],
  ['another step on its host', apply({ step: 'Connect' }), ['a']],
  ['a start from before the stop', apply({ endedAtUnixMs: 5 }), ['a']],
  ['a start of another node', operation('nodeStart', 20, { nodeId: 'b' }), ['a']],
  ['a start on another host', apply({ hostId: 'host-b' }), ['a']],
  ['a start in another cluster on its host', apply({}, { clusterId: 'other' }), ['a']],
])('after %s', (_, later, left) => {
  tell(operation('nodeStop', 10));
  tell(later);
  expect(stopped()).toEqual(left);
});

it('the stops of an earlier release are taken over from its operations', () => {
  kept = [operation('nodeStart', 30), operation('nodeStop', 20, { nodeId: 'b' }), operation('nodeStop', 10)];
  expect(stopped()).toEqual(['b']);
  tell(operation('clusterBackup', 40, { nodeId: null }));
  kept = [];
  expect(stopped()).toEqual(['b']);
});
