import { describe, expect, it } from 'vitest';
import {
  linksBetweenGroups,
  bridgePartition,
  isolateMember,
  majoritiesRingPartition,
  cutOutgoingLinks,
} from '../../../shared/partitions.ts';
import { availabilityOf, CutLinks } from './links.ts';

const five = [1, 2, 3, 4, 5];

describe("the calculation of a cluster's availability when network links are cut", () => {
  it.each([
    ['nothing cut', five, [], 1, { working: five, candidates: five, leader: 1 }],
    ['two dead', [1, 2, 3], [], 4, { working: [1, 2, 3], candidates: [1, 2, 3], leader: null }],
    ['three dead', [1, 2], [], 1, { working: [1, 2], candidates: [], leader: null }],
    [
      'leader isolated',
      five,
      isolateMember(1, five),
      1,
      { working: [2, 3, 4, 5], candidates: [2, 3, 4, 5], leader: null },
    ],
    [
      'follower isolated',
      five,
      isolateMember(5, five),
      1,
      { working: [1, 2, 3, 4], candidates: [1, 2, 3, 4], leader: 1 },
    ],
    [
      'bridge over 3',
      five,
      bridgePartition(3, five),
      1,
      { working: [1, 2, 3], candidates: [1, 2, 3, 4, 5], leader: 1 },
    ],
    [
      'leader mute',
      five,
      cutOutgoingLinks(1, five),
      1,
      { working: [2, 3, 4, 5], candidates: [2, 3, 4, 5], leader: null },
    ],
    [
      'only 3 still reaches a quorum (quorum loss)',
      five,
      linksBetweenGroups([[1], [2], [4], [5]]),
      1,
      { working: five, candidates: [3], leader: 3 },
    ],
  ])('gives the expected working nodes, possible leaders and leader: %s', (...[, alive, cut, leader, expected]) => {
    expect(availabilityOf({ alive, cut: new CutLinks(cut), size: 3, leader })).toEqual(expected);
  });

  it('lets every node be a possible leader in a ring partition, where each node reaches a different majority', () => {
    const cut = new CutLinks(majoritiesRingPartition(five));
    const { candidates, working } = availabilityOf({ alive: five, cut, size: 3, leader: null });
    expect(candidates).toEqual(five);
    expect(working).toHaveLength(3);
  });
});
