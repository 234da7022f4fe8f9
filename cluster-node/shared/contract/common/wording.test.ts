import { expect, it } from 'vitest';
import { formatBytes, formatDuration, formatList, roundDuration, formatDistinctByteSizes } from './wording.ts';

it('formatList joins items with commas and a final "and" or "or"', () => {
  expect([[], ['a'], ['a', 'b'], ['a', 'b', 3]].map((items) => formatList(items))).toEqual([
    '',
    'a',
    'a and b',
    'a, b and 3',
  ]);
  expect(formatList(['a', 'b', 'c'], 'or')).toBe('a, b or c');
});

it.each([
  [0, '0 B'],
  [1023, '1023 B'],
  [1024, '1 KiB'],
  [1.5 * 2 ** 20, '1.5 MiB'],
  [300 * 2 ** 20 - 1, '299 MiB'],
  [2 ** 30 - 1, '1023 MiB'],
  [5.2 * 2 ** 30, '5.2 GiB'],
  [2 ** 41, '2 TiB'],
])('%d bytes are formatted as %s', (bytes, text) => expect(formatBytes(bytes)).toBe(text));

it.each([
  [0, '0 ms'],
  [0.421, '0.42 ms'],
  [3.94, '3.9 ms'],
  [212.4, '212 ms'],
  [999.6, '1 s'],
  [4200, '4.2 s'],
  [90_000, '90 s'],
  [119_990, '2 min'],
  [200_000, '3 min 20 s'],
  [3_599_900, '1 h'],
  [7_500_000, '2 h 5 min'],
  [172_790_000, '2 d'],
  [273_600_000, '3 d 4 h'],
])('%d ms are formatted as %s', (ms, text) => expect(formatDuration(ms)).toBe(text));

it('roundDuration rounds a duration to its largest unit', () => {
  const texts = [12_400, 89_000, 200_000, 7_500_000, 273_600_000].map((ms) => formatDuration(roundDuration(ms)));
  expect(texts).toEqual(['12 s', '89 s', '3 min', '2 h', '3 d']);
});

it('a size and its limit are formatted precisely enough to differ', () => {
  const limit = 256 * 1024 ** 2;
  expect(formatDistinctByteSizes(limit + 1, limit)).toEqual(['268,435,457 bytes', '268,435,456 bytes']);
  expect(formatDistinctByteSizes(2 * limit, limit)).toEqual(['512 MiB', '256 MiB']);
});
