/** Requests or connections were refused again and again, because they exceed a limit of the node or cannot be met. */
import { toPeriod } from '../../../../shared/periods.ts';
import { total } from '../../../../shared/statistics.ts';
import { type CauseRule, type DetectedCause, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { type IndexedIncidentFacts, textIfCallsCounted } from '../facts.ts';
import { rateLimitedPeriods } from '../load-source.ts';
import { signOfRefusals, findRefusedClients } from '../refusals.ts';

export const requestRefusedRule: CauseRule = {
  explainsNothing: true,
  find: (facts, name) => [...findRefusedClients(facts, name), ...limitEffects(facts)],
  sign: (facts, name) =>
    signOfRefusals(facts, name, 'a request or connection') ??
    (facts.samples.some((one) => one.limitedCalls) ? 'a limit refused a request' : null),
  against: (facts) =>
    textIfCallsCounted(facts, 'No node counted repeated refusals of requests as too large, too many or invalid.'),
};

/** A limit is intended, so it weighs less than the problem that it was set against. */
function limitEffects(facts: IndexedIncidentFacts): DetectedCause[] {
  return rateLimitedPeriods(facts).map(({ count, source, ...episode }) => {
    const refused = total(episode.parts, (one) => one.limitedCalls);
    const effect = `delayed ${count - refused} and refused ${refused} requests`;
    return {
      ...toPeriod(episode),
      nodes: [],
      text: `an operator's limit ${effect} of ${source?.name ?? 'several clients'}`,
      briefs: ['a limit on a client'],
      harm: {
        text: refused > 0 ? 'Some requests failed' : 'Some requests were delayed',
        reach: 'requests',
      },
      evidence: [chartEvidence(episode, nodeSeriesKeys(facts.nodes, 'callsPerSecond'), `The nodes ${effect}.`)],
      details: { limit: null },
    };
  });
}
