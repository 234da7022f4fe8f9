/** The node exited by itself. Its exit code says why. */
import type { Cause } from '../cause.ts';
import { endings } from '../endings.ts';

export const failed: Cause = {
  title: 'Ended with an error',
  find: (facts) => endings(facts, 'failed'),
  against: () => 'No node recorded an exit with an error.',
};
