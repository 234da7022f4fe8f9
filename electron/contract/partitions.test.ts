import { describe, expect, it } from 'vitest';
import { isolate, majoritiesRing } from './partitions.ts';

const five = [1, 2, 3, 4, 5];
const text = (links: { from: number; to: number }[]) =>
  links
    .map(({ from, to }) => `${from}>${to}`)
    .sort()
    .join(' ');

describe('partitions', () => {
  it('isolates one in both directions', () => {
    expect(text(isolate(2, [1, 2, 3]))).toBe('1>2 2>1 2>3 3>2');
  });

  it('leaves each member of the ring its two neighbours', () => {
    const cut = majoritiesRing(five);
    expect(cut).toHaveLength(10);
    expect(text(cut.filter(({ from }) => from === 1))).toBe('1>3 1>4');
    expect(majoritiesRing([1, 2, 3])).toEqual([]);
  });
});
