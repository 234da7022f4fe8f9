/** The boot id of the host changed between two runs of the node. */
import { advice } from '../../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { endings, hasFailed } from '../endings.ts';

export const hostRestarted: Cause = {
  find: (facts) =>
    endings(facts, {
      cause: 'hostRestarted',
      mend: ({ hostName }) =>
        advice(
          `If nobody planned the restart, check the end of the previous boot's log on ${hostName} (journalctl -b -1 -e).`,
          {
            kind: 'checkHosts',
            hosts: [hostName],
          },
        ),
    }),
  against: (facts) =>
    // After an exit with an error, the record does not say whether the host also restarted.
    hasFailed(facts) ? null : 'No host changed its boot ID.',
};
