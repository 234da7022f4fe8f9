/** Too few nodes could vote together. Other causes say why each one could not. */
import { during } from '../../../../shared/periods.ts';
import { type Cause, inChart, nodeSeries } from '../cause.ts';
import { withoutMajority } from '../effect.ts';
import { wasAway } from '../facts.ts';
import { namesOf } from '../words.ts';

export const majorityGone: Cause = {
  explainsNothing: true,
  find: (facts) =>
    withoutMajority(facts).map((period) => ({
      ...period,
      nodes: [],
      text: 'the cluster had no majority',
      evidence: [
        inChart(
          period,
          nodeSeries(facts.nodes, 'believedLeader'),
          `At least half of the ${facts.nodes.length} nodes were down, paused, without a working disk or cut off.`,
        ),
      ],
    })),
  sign: (facts) => {
    const affected = facts.nodes.filter(
      (node) => wasAway(node, facts) || during(node.samples, facts).some(({ hasQuorum }) => (hasQuorum ?? 1) < 1),
    );
    return 2 * affected.length >= facts.nodes.length ? `${namesOf(affected)} had no quorum at some point` : null;
  },
  against: (facts) =>
    facts.samples.some(({ hasQuorum }) => hasQuorum)
      ? 'The cluster never lost its majority for more than a moment.'
      : null,
};
