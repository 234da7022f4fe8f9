import { expect, test } from 'vitest';
import { withKillTime } from './last-run.ts';

test.each([
  ['KILL', 2000],
  ['requested', 2000],
  ['1', undefined],
])('an exit with the status %s dates the kill of a run that recorded no exit: %s ms ago', (status, existedMsAgo) => {
  const exits = [
    { atUnixMs: 58_000, status },
    { atUnixMs: 59_000, status: 'KILL' },
  ];
  expect(withKillTime({ way: 'killed', text: '', agoMs: 40_000 }, exits, 60_000).existedMsAgo).toBe(existedMsAgo);
});
