import { expect, test } from 'vitest';
import { historyRangeNotice } from './period.ts';

const NOW = 1_800_000_000_000;
const day = (count: number) => NOW + count * 86_400_000;

test.for([
  [-365, 0, 'no notice'],
  [-1, -1, 'is empty'],
  [1, 2, 'has not started'],
  [-1, 1, 'ends in the future'],
  [-500, 0, 'is limited to the 400 days'],
  [-500, -420, 'is older than the 400 days'],
] as const)('the notice about a history query from day %i to day %i says: %s', ([from, to, words]) => {
  expect(historyRangeNotice({ fromUnixMs: day(from), toUnixMs: day(to) }, NOW) ?? 'no notice').toContain(words);
});
