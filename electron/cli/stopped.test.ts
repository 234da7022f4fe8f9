import { expect, it } from 'vitest';
import type { ClusterView, FaultView } from '../contract/model.ts';
import { waysOut } from './stopped.ts';

function cluster(level: ClusterView['health']['level'], state: FaultView['state']): ClusterView {
  const nodes = [
    { name: 'node-1', condition: 'stopped', standing: 'voter' },
    { name: 'node-2', condition: 'paused', standing: 'voter' },
  ];
  return { name: 'orders', health: { level }, nodes, faults: [{ state }] } as ClusterView;
}

const START = 'start the stopped node: synod node start node-1 --cluster orders';

it('offers to heal an active fault if writes have stopped', () => {
  expect(waysOut(cluster('bad', 'active'), [])).toEqual([
    START,
    'heal the injected faults: synod fault heal --cluster orders',
  ]);
});

it('does not offer to heal a fault that has ended', () => {
  expect(waysOut(cluster('bad', 'expired'), [])).toEqual([START]);
});

it('offers nothing while writes work', () => {
  expect(waysOut(cluster('warn', 'active'), [])).toEqual([]);
});
