/** An operator moved the leadership. */
import { toPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, auditEvidence } from '../cause.ts';
import { leadersIn } from '../effect.ts';

export const failoverRule: CauseRule = {
  needsFineSamples: true,
  find: (facts) =>
    facts.acts
      .filter(({ kind }) => kind === 'failover')
      .map((act) => ({
        ...toPeriod(act),
        nodes: [],
        text: `${act.who} requested a leadership transfer`,
        time: facts.at(act.fromUnixMs),
        evidence: [auditEvidence(act)],
      })),
  against: (facts) =>
    // Another console or a client can also move the leadership.
    leadersIn(facts, facts).length > 1
      ? null
      : 'No node recorded a change of leader, and this console did not request a failover.',
};
