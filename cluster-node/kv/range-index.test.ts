import { expect, test } from 'vitest';
import { Random } from '../shared/basics/random.ts';
import { KeyRangeIndex, type KeyTextRange } from './range-index.ts';

const contains = ({ from, end }: KeyTextRange, key: string) =>
  end === from ? key === from : key >= from && (end === null || key < end);

test.each([1, 2, 3])('the range index finds exactly the ranges that contain a key (seed %i)', (seed) => {
  const random = new Random(seed);
  const key = () =>
    Array.from({ length: random.integer(1, 3) }, () => random.pick(['\0', 'a', 'b', 'c', '\xff'])).join('');
  const index = new KeyRangeIndex<KeyTextRange>();
  const all = new Set<KeyTextRange>();
  for (let step = 0; step < 1500; step++) {
    const [from = '', end = ''] = [key(), key()].sort();
    const range =
      all.size > 0 && random.chance(0.45) ? random.pick([...all]) : { from, end: random.pick([from, end, end, null]) };
    if (all.delete(range)) index.delete(range);
    else {
      all.add(range);
      index.add(range);
    }
    const asked = key();
    const found: KeyTextRange[] = [];
    index.forEachWith(asked, ({ members }) => found.push(...members));
    const expected = [...all].filter((one) => contains(one, asked));
    expect([found.length, expected.every((one) => found.includes(one))]).toEqual([expected.length, true]);
  }
});

test('finding the watched ranges that contain a key does not visit ranges of other prefixes, and a removed range leaves nothing in the index', () => {
  const index = new KeyRangeIndex<KeyTextRange>();
  const ranges = [
    { from: 'ab', end: 'ac' },
    { from: 'ac1', end: 'ac5' },
    { from: 'ad', end: 'ae' },
    { from: 'ax', end: 'ax' },
  ];
  for (const range of ranges) index.add(range);
  const visited = new Set<string>();
  for (const group of index.groups()) {
    const { from } = group;
    Object.defineProperty(group, 'from', { get: () => (visited.add(from), from) });
  }
  index.forEachWith('ad7', () => {});
  expect([[...visited], [...index.groups()].length]).toEqual([['ad'], 4]);
  for (const range of [...ranges, ...ranges]) index.delete(range);
  expect([...index.groups()]).toEqual([]);
});
