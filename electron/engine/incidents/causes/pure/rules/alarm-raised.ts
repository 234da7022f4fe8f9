/** A node raised an alarm that no other cause stands for. */
import { advice } from '../../../../state/failures/pure/advice.ts';
import type { Cause } from '../cause.ts';
import { alarmed, showLog } from '../endings.ts';
import { isCurrent } from '../facts.ts';

export const alarmRaised: Cause = {
  title: 'Another alarm',
  brief: (nodes) => `alarm on ${nodes}`,
  explainsNothing: true,
  find: (facts) =>
    alarmed(facts, {
      cause: 'alarmRaised',
      says: () => 'had an alarm',
      mend: (node) => advice(`Do what the alarm says. The log of ${node.name} has the details.`, showLog(node)),
    }),
  against: (facts) => (isCurrent(facts) ? 'No node reported an alarm of another kind.' : null),
};
