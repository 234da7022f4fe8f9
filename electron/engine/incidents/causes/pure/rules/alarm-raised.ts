/** A node raised an alarm that no other cause stands for. */
import { advice } from '../../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { alarmed, showLog } from '../endings.ts';
import { isCurrent } from '../facts.ts';

export const alarmRaised: Cause = {
  explainsNothing: true,
  find: (facts) =>
    alarmed(facts, {
      cause: 'alarmRaised',
      says: () => 'had an alarm',
      mend: (node) =>
        advice(`Follow the instructions in the alarm. See the log of ${node.name} for details.`, showLog(node)),
    }),
  against: (facts) => (isCurrent(facts) ? 'No node reported any other alarm.' : null),
};
