/** Too few nodes could vote together. Other causes say why each one could not. */
import { type Cause, inChart, nodeSeries } from '../cause.ts';
import { withoutMajority } from '../effect.ts';

export const majorityGone: Cause = {
  title: 'Majority gone',
  explainsNothing: true,
  find: (scene) =>
    withoutMajority(scene).map((span) => ({
      ...span,
      nodes: [],
      text: `the cluster had no majority ${scene.when(span)}`,
      evidence: [
        inChart(
          span,
          nodeSeries(scene.nodes, 'believedLeader'),
          `At least half of the ${scene.nodes.length} nodes were down, paused, out of disk space or cut off.`,
        ),
      ],
    })),
  against: (scene) =>
    scene.samples.some(({ hasQuorum }) => hasQuorum)
      ? 'The cluster never lost its majority for more than a moment.'
      : null,
};
