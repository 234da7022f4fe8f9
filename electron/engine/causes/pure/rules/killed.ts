/** A run ended without recording its exit, while the host stayed up. */
import type { Cause } from '../cause.ts';
import { endings } from '../endings.ts';

export const killed: Cause = {
  title: 'Killed',
  find: (facts) => endings(facts, 'killed', ['nodeKill']),
  against: () => 'No record ends abruptly without another explanation.',
};
