import { describe, expect, it } from 'vitest';
import { isolateMember, majoritiesRingPartition, namedPartition } from './partitions.ts';

const five = [1, 2, 3, 4, 5];
const text = (links: { from: number; to: number }[]) =>
  links
    .map(({ from, to }) => `${from}>${to}`)
    .sort()
    .join(' ');

describe('an injected network partition', () => {
  it('that isolates a member cuts its links in both directions', () => {
    expect(text(isolateMember(2, [1, 2, 3]))).toBe('1>2 2>1 2>3 3>2');
  });

  it('of a predefined shape is built around the chosen nodes, or around the leader if none are chosen', () => {
    const layout = { members: [1, 2, 3], leader: 3 };
    expect(namedPartition('isolate', layout)).toEqual(isolateMember(3, [1, 2, 3]));
    expect(namedPartition('mute', { ...layout, targets: [1, 2] })).toEqual([
      { from: 1, to: 3 },
      { from: 2, to: 3 },
    ]);
    expect(namedPartition('chain', { ...layout, targets: [2] })).toEqual(isolateMember(2, [2, 3]));
    expect(namedPartition('ring', layout)).toBe('3 nodes are too few for this');
  });

  it('in a ring of five leaves each member only its two neighbours', () => {
    const cut = majoritiesRingPartition(five);
    expect(cut).toHaveLength(10);
    expect(text(cut.filter(({ from }) => from === 1))).toBe('1>3 1>4');
    expect(majoritiesRingPartition([1, 2, 3])).toEqual([]);
  });
});
