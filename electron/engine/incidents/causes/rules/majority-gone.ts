/** Too few nodes could vote together. Other causes say why each one could not. */
import { itemsDuring } from '../../../../shared/periods.ts';
import { type CauseRule, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { periodsWithoutMajority } from '../effect.ts';
import { wasNodeDown } from '../facts.ts';
import { membersDuring } from '../tenure.ts';
import { nodeNamesOf } from '../words.ts';

export const majorityGoneRule: CauseRule = {
  explainsNothing: true,
  find: (facts) =>
    periodsWithoutMajority(facts).map((period) => ({
      ...period,
      nodes: [],
      text: 'the cluster had no majority',
      evidence: [
        chartEvidence(
          period,
          nodeSeriesKeys(facts.nodes, 'believedLeader'),
          `At least half of the ${membersDuring(facts, period).length} nodes were down, paused, without a working disk or cut off.`,
        ),
      ],
    })),
  sign: (facts) => {
    const affected = facts.nodes.filter(
      (node) =>
        wasNodeDown(node, facts) || itemsDuring(node.samples, facts).some(({ hasQuorum }) => (hasQuorum ?? 1) < 1),
    );
    return 2 * affected.length >= facts.nodes.length ? `${nodeNamesOf(affected)} had no quorum at some point` : null;
  },
  against: (facts) =>
    facts.samples.some(({ hasQuorum }) => hasQuorum)
      ? 'The records show no lasting time in which half of the nodes were down, paused or cut off.'
      : null,
};
