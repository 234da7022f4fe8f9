/** A run ended without recording or logging its exit, while the host stayed up. */
import { advice } from '../../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { endings, showLog } from '../endings.ts';

export const killed: Cause = {
  find: (facts) =>
    endings(facts, {
      cause: 'killed',
      acts: ['nodeKill'],
      mend: (node, who) =>
        advice(
          who === undefined
            ? `If the kill was not intended, find out who sent the signal on ${node.hostName}. Check its system journal, cron jobs and timers.`
            : `If the kill was not planned, ask ${who} about it.`,
          showLog(node),
        ),
    }),
  against: () => 'No flight record ends abruptly without another explanation.',
};
