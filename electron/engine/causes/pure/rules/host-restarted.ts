/** The boot id of the host changed between two runs of the node. */
import type { Cause } from '../cause.ts';
import { endings } from '../endings.ts';

export const hostRestarted: Cause = {
  title: 'Host restarted',
  find: (facts) => endings(facts, 'hostRestarted'),
  against: () => 'No host changed its boot id.',
};
