import { expect, it } from 'vitest';
import type { ClusterView, Operation } from '../../electron/contract/model/model.ts';
import { rememberLeaderForUndo, undoActionFor } from './undo.ts';

const operation = (changes: Partial<Operation>) =>
  ({ operationId: 'o-1', state: 'succeeded', nodeId: 'n-2', startedAtUnixMs: 100, ...changes }) as Operation;
const cluster = {
  clusterId: 'c-1',
  leader: { nodeId: 'n-2' },
  nodes: [{ nodeId: 'n-2', condition: 'stopped' }],
  faults: [
    { faultId: 'f-old', injectedAtUnixMs: 50, endedAtUnixMs: null },
    { faultId: 'f-new', injectedAtUnixMs: 120, endedAtUnixMs: null },
  ],
} as unknown as ClusterView;

it('undoing the stop of a node starts the node, unless it already runs or the stop failed', () => {
  expect(undoActionFor(operation({ kind: 'nodeStop' }), cluster)?.action).toEqual({
    kind: 'nodeStart',
    clusterId: 'c-1',
    nodeId: 'n-2',
  });
  expect(undoActionFor(operation({ kind: 'nodeStop', state: 'failed' }), cluster)).toBeNull();
  const running = { ...cluster, nodes: [{ nodeId: 'n-2', condition: 'follower' }] } as ClusterView;
  expect(undoActionFor(operation({ kind: 'nodeStop' }), running)).toBeNull();
});

it('undoing a fault injection removes that fault, not an older one', () => {
  expect(undoActionFor(operation({ kind: 'faultInject' }), cluster)?.action).toMatchObject({
    kind: 'heal',
    faultId: 'f-new',
  });
  expect(undoActionFor(operation({ kind: 'faultInject', startedAtUnixMs: 130 }), cluster)).toBeNull();
});

it('undoing a failover moves the leadership back only while the new leader still leads', () => {
  expect(undoActionFor(operation({ kind: 'failover' }), cluster)).toBeNull();
  rememberLeaderForUndo('o-1', 'n-1');
  expect(undoActionFor(operation({ kind: 'failover' }), cluster)?.action).toMatchObject({
    kind: 'failover',
    target: 'n-1',
  });
  const other = { ...cluster, leader: { nodeId: 'n-3' } } as ClusterView;
  expect(undoActionFor(operation({ kind: 'failover' }), other)).toBeNull();
});
