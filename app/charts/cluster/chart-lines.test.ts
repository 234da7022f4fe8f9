import { expect, it } from 'vitest';
import { rowsOf } from '../../live/rows.ts';
import { fromLowestSlot, linesOf } from './chart-lines.ts';

it('draws each series once while a host has two members', () => {
  const members = [1, 4].map((memberSlot) => ({
    memberSlot,
    nodeId: `n-0000000${memberSlot}`,
    name: `node-${memberSlot}`,
    hostId: 'h-00000001',
    hostName: 'db1',
  }));
  expect(linesOf(members, 'c-00000001').cpu.map(({ name }) => name)).toEqual(['db1']);
});

it('counts the progress of all nodes from the same slot, so that a lag stays visible', () => {
  const series = { 'a/decidedUpTo': [900, 950], 'b/decidedUpTo': [null, 800], 'a/fsyncP99Ms': [1, 1] };
  const [first] = fromLowestSlot(rowsOf({ atUnixMs: [1, 2], series }));
  expect(first?.columns).toEqual({ 'a/decidedUpTo': [100, 150], 'b/decidedUpTo': [null, 0] });
});
