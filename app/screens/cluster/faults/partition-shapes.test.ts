import { describe, expect, it } from 'vitest';
import {
  bridgePartition,
  chainPartition,
  connectedGroups,
  cutIncomingLinks,
  cutOutgoingLinks,
  isolateMember,
  linksBetweenGroups,
  majoritiesRingPartition,
  namedPartition,
} from '../../../../electron/shared/partitions.ts';

import { linkKey } from '../topology/links.ts';

const five = [1, 2, 3, 4, 5];
const halves = (members: number[], targets: number[]) => {
  const links = namedPartition('halves', { members, leader: null, targets });
  return typeof links === 'string' ? [] : links;
};
const keys = (links: { from: number; to: number }[]) => links.map(linkKey).sort();

describe('the presets for injecting a network partition', () => {
  it('isolating a node cuts its links in both directions', () => {
    expect(keys(isolateMember(2, [1, 2, 3]))).toEqual(['1>2', '2>1', '2>3', '3>2']);
  });

  it('cutting the links between two groups of nodes leaves each group connected within itself', () => {
    expect(
      connectedGroups(
        five,
        linksBetweenGroups([
          [1, 4],
          [2, 3, 5],
        ]),
      ),
    ).toEqual([
      [1, 4],
      [2, 3, 5],
    ]);
  });

  it('splitting the cluster into halves puts the selected node in the smaller half', () => {
    expect(connectedGroups(five, halves(five, [1]))).toEqual([
      [1, 5],
      [2, 3, 4],
    ]);
    expect(connectedGroups([1, 2, 3, 4], halves([1, 2, 3, 4], []))).toEqual([
      [1, 2],
      [3, 4],
    ]);
  });

  it('cutting outgoing or incoming links affects only that direction', () => {
    expect(keys(cutOutgoingLinks(1, [1, 2, 3]))).toEqual(['1>2', '1>3']);
    expect(keys(cutIncomingLinks(1, [1, 2, 3]))).toEqual(['2>1', '3>1']);
  });

  it('a bridge leaves one node connected to both sides', () => {
    const cut = bridgePartition(3, five);
    expect(cut.some(({ from, to }) => from === 3 || to === 3)).toBe(false);
    expect(connectedGroups(five, cut)).toEqual([five]);
    expect(keys(cut)).toContain('1>4');
  });

  it.each([5, 6, 7, 9])('a ring lets each of %i nodes hear a different majority', (count) => {
    const slots = Array.from({ length: count }, (_, index) => index + 1);
    const cut = new Set(majoritiesRingPartition(slots).map(linkKey));
    const heard = slots.map((slot) =>
      slots.filter((other) => other === slot || !cut.has(linkKey({ from: other, to: slot }))),
    );
    for (const group of heard) expect(group.length).toBeGreaterThan(count / 2);
    expect(new Set(heard.map(String)).size).toBe(count);
  });

  it('a ring of three nodes cuts no link', () => {
    expect(majoritiesRingPartition([1, 2, 3])).toEqual([]);
  });

  it('a chain leaves only the links between neighbours', () => {
    expect(keys(chainPartition([1, 2, 3]))).toEqual(['1>3', '3>1']);
  });
});
