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

it('the recovery hints offer to start nodes and to heal faults if writes have stopped', () => {
  expect(routesAt('bad')).toEqual([
    'To start the node: synod node start node-1 --cluster orders',
    'To heal all faults: synod fault heal --cluster orders',
  ]);
});

it('there are no recovery hints for stopped nodes or injected faults while writes work', () => {
  expect(routesAt('warn')).toEqual([]);
});
