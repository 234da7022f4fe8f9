import { expect, it } from 'vitest';
import type { ClusterView } from '../../contract/model/model.ts';
import { recoveryHints } from './stopped.ts';

const remedies: ClusterView['health']['remedies'] = [
  { kind: 'startNode', cluster: 'orders', node: 'node-1' },
  { kind: 'healFaults', cluster: 'orders' },
];
const routesAt = (level: ClusterView['health']['level']) =>
  recoveryHints(
    {
      name: 'orders',
      health: { level, headline: '', detail: '', points: [], pointKinds: [] },
      wayOut: { nextStep: '', remedies, isOfChange: false },
    },
    [],
  );

it("if a cluster's writes have stopped, the CLI suggests commands to start its stopped nodes and to remove injected faults", () => {
  expect(routesAt('bad')).toEqual([
    'To start the node: synod node start node-1 --cluster orders',
    'To heal all faults: synod fault heal --cluster orders',
  ]);
});

it('while a cluster accepts writes, the CLI suggests no commands to start stopped nodes or remove injected faults', () => {
  expect(routesAt('warn')).toEqual([]);
});
