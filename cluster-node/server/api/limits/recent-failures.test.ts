import { expect, it } from 'vitest';
import { RecentFailures } from './recent-failures.ts';

it('the table of recent failed attempts forgets its oldest entry when it is full, and any entry after a minute', () => {
  let nowMs = 0;
  const failures = new RecentFailures(2, () => nowMs);
  for (const key of ['a', 'b', 'a', 'c']) failures.add(key);
  expect(['a', 'b', 'c'].map((key) => failures.countOf(key))).toEqual([2, 0, 1]);
  nowMs = 60_000;
  expect(failures.countOf('a')).toBe(0);
});
