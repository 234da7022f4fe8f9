/** The event loop had one long stall that lack of CPU time does not explain. */
import { LONG_PAUSE_MS } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { causeOfShortage } from '../../../../../cluster-node/shared/judgement/signs.ts';
import { lengthOf } from '../../../../shared/periods.ts';
import { type Cause, type Found, inChart, nodeSeries } from '../cause.ts';
import { pauseIn } from '../effect.ts';
import { endings } from '../endings.ts';
import { atWorst, type IndexedFacts, type NodeFacts, type Sample } from '../facts.ts';
import { signAbove } from '../signs.ts';
import { duration } from '../words.ts';

const SHORTEST_MS = 300;
const SHORTAGES = [causeOfShortage.memory, causeOfShortage.cpu];

export const paused: Cause = {
  find: (facts) => [
    ...facts.nodes.flatMap((node) => [...pastPauses(node), ...lastingPause(facts, node)]),
    ...endings(facts, 'paused').map((one) => ({ ...one, symptomOf: ['memoryPressure'] as const })),
  ],
  sign: (facts) =>
    signAbove(facts, (sample) => (isForCpu(sample) ? 0 : sample.longestPauseMs), {
      limit: LONG_PAUSE_MS,
      say: (ms) => `paused for ${duration(ms)}`,
    }),
  against: (facts) =>
    atWorst(
      facts,
      (sample) => (isLong(sample) && isForCpu(sample) ? 0 : sample.longestPauseMs),
      (ms) => `Apart from long waits for a CPU, the longest pause of an event loop was ${duration(ms)}.`,
    ),
};

const isLong = (sample: Sample) => lengthOf(pauseIn(sample)) >= SHORTEST_MS;
const isForCpu = (sample: Sample) => (sample.cpuWaitMs ?? 0) >= lengthOf(pauseIn(sample)) / 2;

function pastPauses(node: NodeFacts): Found[] {
  return node.samples
    .filter((sample) => isLong(sample) && !isForCpu(sample))
    .map((sample) => {
      const pause = pauseIn(sample);
      const isBusy = (sample.cpuRunMs ?? 0) + (sample.cpuWaitMs ?? 0) >= lengthOf(pause) * 0.8;
      const cpu = `it ran for ${duration(sample.cpuRunMs)} and waited for a CPU for ${duration(sample.cpuWaitMs)}`;
      return {
        ...pause,
        nodes: [node],
        ...(isBusy ? busy(node) : frozen(node)),
        evidence: [
          inChart(
            sample,
            nodeSeries([node], 'eventLoopLagMs'),
            `${node.name} paused for ${duration(lengthOf(pause))}; within ${duration(sample.spanMs)} ${cpu}.`,
          ),
        ],
      };
    });
}

/** The process is there, but its record has ended and nobody hears from it. */
function lastingPause(facts: IndexedFacts, node: NodeFacts): Found[] {
  const period = node.standstill;
  if (period === null) return [];
  const proof = `The process of ${node.name} exists, but it records nothing and does not respond.`;
  return [
    {
      ...period,
      ...frozen(node),
      nodes: [node],
      time: `${facts.at(period.fromUnixMs)} and has not resumed`,
      evidence: [inChart(period, nodeSeries(facts.nodes, 'decidedUpTo'), proof)],
      details: { isDown: true },
    },
  ];
}

const frozen = ({ name }: NodeFacts) => ({
  text: 'was frozen',
  subject: { name, plural: 'were frozen' },
  symptomOf: SHORTAGES,
});
const busy = (node: NodeFacts) => ({
  text: 'was busy with one task',
  subject: { name: node.name, plural: 'were each busy with one task' },
  details: { isBusy: true },
  symptomOf: [...SHORTAGES, 'snapshot', 'catchUp', 'connectionStorm', 'clientsLoad'] as const,
});
