import { expect, it } from 'vitest';
import { groupingLabelKeys, layoutTopologyRing } from './ring.ts';

const nodes = [{ site: 'a', rack: 'r10' }, undefined, { site: 'a', rack: 'r2' }, { rack: 'r10' }].map((labels, id) => ({
  id,
  labels,
}));

it('the topology ring puts the nodes of a rack side by side, and nodes without a rack last', () => {
  expect(groupingLabelKeys(nodes)).toEqual(['rack', 'site']);
  const { order, groups } = layoutTopologyRing(nodes, 'rack');
  expect(order.map(({ id }) => id)).toEqual([2, 0, 3, 1]);
  expect(groups).toEqual([
    { value: 'r2', at: [0] },
    { value: 'r10', at: [1, 2] },
  ]);
});
