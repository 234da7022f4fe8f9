/** The process died for lack of memory, or the node refused puts to prevent that. */
import { type Cause, inChart, nodeSeries } from '../cause.ts';
import { endings } from '../endings.ts';
import { atWorst } from '../facts.ts';
import { episodesOf, periodOf } from '../periods.ts';
import { percent } from '../words.ts';

export const outOfMemory: Cause = {
  title: 'Out of memory',
  find: (facts) => [
    ...endings(facts, 'outOfMemory'),
    ...facts.nodes.flatMap((node) =>
      episodesOf(node.samples.filter(({ isMemoryShort }) => isMemoryShort)).map((episode) => ({
        ...periodOf(episode),
        nodes: [node],
        text: `${node.name} was short of memory and refused puts ${facts.when(episode)}`,
        evidence: [
          inChart(
            episode,
            nodeSeries([node], 'residentBytes'),
            `The keys and their history filled the memory of ${node.name}.`,
          ),
        ],
      })),
    ),
  ],
  against: (facts) =>
    atWorst(
      facts,
      ({ memoryUsedRatio }) => memoryUsedRatio,
      (ratio) => `No node ran short of memory; the fullest host used ${percent(ratio)}.`,
    ),
};
