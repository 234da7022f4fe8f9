/** Requests or connections were refused again and again, because they exceed a limit of the node or cannot be met. */
import { periodOf } from '../../../../shared/periods.ts';
import { total } from '../../../../shared/statistics.ts';
import { type Cause, type Found, inChart, nodeSeries, weights } from '../cause.ts';
import { type IndexedFacts, ifCounted } from '../facts.ts';
import { limitingIn } from '../load-source.ts';
import { signOfRefusals, turnedAway } from '../refusals.ts';

export const requestRefused: Cause = {
  explainsNothing: true,
  find: (facts, name) => [...turnedAway(facts, name), ...limitEffects(facts)],
  sign: (facts, name) =>
    signOfRefusals(facts, name, 'a request or connection') ??
    (facts.samples.some((one) => one.limitedCalls) ? 'a limit refused a request' : null),
  against: (facts) =>
    ifCounted(facts, 'No request or connection was repeatedly refused as too large, too many or invalid.'),
};

/** A limit is intended, so it weighs less than the problem that it was set against. */
function limitEffects(facts: IndexedFacts): Found[] {
  return limitingIn(facts).map(({ count, source, ...episode }) => {
    const refused = total(episode.parts, (one) => one.limitedCalls);
    const effect = `delayed ${count - refused} and refused ${refused} requests`;
    return {
      ...periodOf(episode),
      nodes: [],
      text: `an operator's limit ${effect} of ${source?.name ?? 'several clients'}`,
      briefs: ['a limit on a client'],
      harm: { text: refused > 0 ? 'Some requests failed' : 'Some requests were delayed', weight: weights.oneClient },
      evidence: [inChart(episode, nodeSeries(facts.nodes, 'callsPerSecond'), `The nodes ${effect}.`)],
      details: { limit: null },
    };
  });
}
