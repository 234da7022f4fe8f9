import { expect, it } from 'vitest';
import { isInRevisionSpans, parseRevisionSpans, formatRevisionSpans } from './revision-spans.ts';

it('a list of revision ranges is parsed in any order, and formatted in the shortest form', () => {
  const spans = parseRevisionSpans('20+3-5+6+4+9-10') ?? [];
  expect(formatRevisionSpans(spans)).toBe('3-6+9-10+20');
  expect([2, 3, 6, 7, 9, 11, 20, 21].filter((one) => isInRevisionSpans(spans, one))).toEqual([3, 6, 9, 20]);
});

it.each(['', '0', '5-3', '1,234', '3-', '3++4', '1e3'])('the list of revision ranges %j is refused', (text) => {
  expect(parseRevisionSpans(text)).toBeNull();
});
