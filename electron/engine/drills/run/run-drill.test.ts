import { expect, it } from 'vitest';
import { createSuspendDetector } from './run-drill.ts';

it('a chaos drill aborts after one long suspend of the computer that runs it, but not after short pauses or a clock set back', () => {
  let nowMs = 1_000_000;
  const check = createSuspendDetector(() => nowMs);
  const verdicts = [250, 6000, 6000, -60_000, 40_000].map((ms) => {
    nowMs += ms;
    return check()?.verdict ?? null;
  });
  expect(verdicts).toEqual([null, null, null, null, 'aborted']);
});
