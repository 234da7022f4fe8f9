import { describe, expect, it } from 'vitest';
import {
  linksBetweenGroups,
  bridgePartition,
  halvesPartition,
  isolateMember,
  leaderMinorityPartition,
  cutOutgoingLinks,
} from '../../../../shared/partitions.ts';
import { partitionTitle } from './fault-title.ts';

const five = [1, 2, 3, 4, 5];
const members = five.map((memberSlot) => ({ memberSlot, name: `node-${memberSlot}` }));

describe('an injected network partition', () => {
  it.each([
    ['isolate one', isolateMember(4, five), 'node-4 cut off from node-1, node-2, node-3 and node-5'],
    ['halves', halvesPartition(five), 'node-4 and node-5 cut off from node-1, node-2 and node-3'],
    [
      'leader in the minority',
      leaderMinorityPartition(4, five),
      'node-1 and node-4 cut off from node-2, node-3 and node-5',
    ],
    [
      'three groups',
      linksBetweenGroups([[1, 2], [3, 4], [5]]),
      '3 groups cut off from each other (node-1 and node-2; node-3 and node-4; node-5)',
    ],
    ['one-way', cutOutgoingLinks(1, [1, 2, 3]), 'node-1 → node-2, node-1 → node-3'],
    [
      'bridge over 3',
      bridgePartition(3, five),
      'node-1 → node-4, node-1 → node-5, node-2 → node-4, node-2 → node-5, node-4 → node-1, node-4 → node-2 and 2 more',
    ],
  ])('of the shape "%s" gets a title that describes it', (_, links, title) => {
    expect(partitionTitle(links, members)).toBe(title);
  });
});
