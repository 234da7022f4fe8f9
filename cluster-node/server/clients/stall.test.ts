import { expect, it } from 'vitest';
import { CommitStallDetector } from './stall.ts';

// One character a second: w a proposal waits, c a commit, f the node follows, . nothing.
it.each([
  ['wwwwc.', '123400'],
  ['wwffww', '120034'],
  ['wwwcwwwcwwc', '12301233330'],
  ['wwwcwwwc....', '123012333300'],
])("a leader's states per second %s (waiting, commit, follower, idle) count as %s seconds stalled", (story, wanted) => {
  const stall = new CommitStallDetector();
  let decidedUpTo = 0;
  const seconds = story.split('').map((sign) => {
    if (sign === 'c') decidedUpTo += 1;
    stall.poll({ role: sign === 'f' ? 'follower' : 'leader', undecidedSlots: Number(sign === 'w'), decidedUpTo }, 1000);
    return stall.stalledMs / 1000;
  });
  expect(seconds.join('')).toBe(wanted);
});
