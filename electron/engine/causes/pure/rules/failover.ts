/** An operator moved the leadership. */
import { type Cause, inAudit } from '../cause.ts';
import { endingAt, periodOf } from '../periods.ts';

export const failover: Cause = {
  title: 'Failover by an operator',
  find: (facts) =>
    facts.acts
      .filter(({ kind }) => kind === 'failover')
      .map((act) => ({
        ...periodOf(act),
        nodes: [],
        text: `${act.who} asked for another leader ${facts.when(endingAt(act.fromUnixMs, 0))}`,
        evidence: [inAudit(act)],
      })),
  against: () => 'This console asked for no failover.',
};
