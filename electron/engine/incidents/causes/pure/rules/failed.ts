/** The node exited by itself, for a reason that no other cause stands for. */
import type { Cause } from '../cause.ts';
import { endings, hasFailed, ifExitsAreKnown, readLog } from '../endings.ts';

export const failed: Cause = {
  find: (facts) => endings(facts, { cause: 'failed', mend: readLog }),
  isFoundAsAnother: hasFailed,
  against: (facts) => ifExitsAreKnown(facts, 'No node exited with an error.'),
};
