/** An operator moved the leadership. */
import { periodOf } from '../../../../shared/periods.ts';
import { type Cause, inAudit } from '../cause.ts';
import { leadersIn } from '../effect.ts';

export const failover: Cause = {
  needsFineSamples: true,
  find: (facts) =>
    facts.acts
      .filter(({ kind }) => kind === 'failover')
      .map((act) => ({
        ...periodOf(act),
        nodes: [],
        text: `${act.who} requested a leadership transfer`,
        time: facts.at(act.fromUnixMs),
        evidence: [inAudit(act)],
      })),
  against: (facts) =>
    // Another console or a client can also move the leadership.
    leadersIn(facts, facts).length > 1
      ? null
      : 'The leader did not change, and this console did not request a failover.',
};
