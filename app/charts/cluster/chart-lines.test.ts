import { expect, it } from 'vitest';
import { linesOf } from './chart-lines.ts';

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
