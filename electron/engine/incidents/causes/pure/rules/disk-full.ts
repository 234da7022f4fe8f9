/** The disk was full. The flight record cannot be written then either, so reports from the node's peers count too. */
import { FULL_DISK_RATIO } from '../../../../../../cluster-node/shared/contract/common/conditions.ts';
import { advice } from '../../../../state/failures/pure/advice.ts';
import { type Cause, hostSeries, inChart, inJournal } from '../cause.ts';
import { endings } from '../endings.ts';
import { atWorst, type NodeFacts } from '../facts.ts';
import { episodesOf, periodOf } from '../periods.ts';
import { signAbove, signOnHost } from '../signs.ts';
import { percent } from '../words.ts';

const mend = ({ hostName }: NodeFacts) =>
  advice(`Free up space on the data disk of ${hostName}, but do not delete anything in the data directory.`, {
    kind: 'readRunbook',
    runbook: 'disk-full',
  });

export const diskFull: Cause = {
  title: 'Disk full',
  brief: (nodes) => `full disk on ${nodes}`,
  find: (facts) => [
    ...endings(facts, { cause: 'diskFull', mend }),
    ...facts.nodes.flatMap((node) =>
      episodesOf([...node.samples, ...node.reports].filter(({ isDiskFull }) => isDiskFull)).map((episode) => ({
        ...periodOf(episode),
        nodes: [node],
        text: `${node.name}'s disk on ${node.hostName} was full`,
        advice: mend(node),
        evidence: [
          inJournal(episode, node, `${node.name} had no space for its log and stopped voting.`),
          inChart(episode, hostSeries(node, 'diskUsedRatio'), `Used space on the data disk on ${node.hostName}.`),
        ],
      })),
    ),
  ],
  sign: (facts) =>
    signAbove(facts, ({ diskUsedRatio }) => diskUsedRatio, {
      limit: FULL_DISK_RATIO,
      say: (ratio) => `had a disk that was ${percent(ratio)} full`,
    }) ?? signOnHost(facts, ['space']),
  against: (facts) =>
    atWorst(
      facts,
      ({ diskUsedRatio }) => diskUsedRatio,
      (ratio) => `Every log had enough space; the fullest disk was ${percent(ratio)} used.`,
    ),
};
