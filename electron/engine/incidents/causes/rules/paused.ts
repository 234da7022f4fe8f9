/** The event loop had one long stall that lack of CPU time does not explain. */
import { LONG_EVENT_LOOP_PAUSE_MS } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { pauseKindOf } from '../../../../../cluster-node/shared/judgement/detectors/freeze.ts';
import { causeOfShortage } from '../../../../../cluster-node/shared/judgement/detectors/shortage.ts';
import { periodMs, toPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, type DetectedCause, chartEvidence, nodeSeriesKeys, journalEvidence } from '../cause.ts';
import { longestPauseIn } from '../effect.ts';
import { findExitCauses } from '../endings.ts';
import { describeWorstValue, type IndexedIncidentFacts, type NodeIncidentFacts, type TimedSample } from '../facts.ts';
import { signAboveThreshold } from '../signs.ts';
import { durationText } from '../words.ts';

const MIN_MS = 300;
const SHORTAGES = [causeOfShortage.memory, causeOfShortage.cpu];

export const processPausedRule: CauseRule = {
  find: (facts) => [
    ...facts.nodes.flatMap((node) => [...pastPauses(node), ...finalPauses(node), ...lastingPause(facts, node)]),
    ...findExitCauses(facts, 'paused').map((one) => ({ ...one, symptomOf: ['memoryPressure'] as const })),
  ],
  sign: (facts) =>
    signAboveThreshold(facts, (sample) => (isForCpu(sample) ? 0 : sample.longestPauseMs), {
      limit: LONG_EVENT_LOOP_PAUSE_MS,
      say: (ms) => `paused for ${durationText(ms)}`,
    }),
  against: (facts) =>
    describeWorstValue(
      facts,
      (sample) => (isLong(sample) && isForCpu(sample) ? 0 : sample.longestPauseMs),
      (ms) => `Apart from long waits for a CPU, the longest pause of an event loop was ${durationText(ms)}.`,
    ),
};

const isLong = (sample: TimedSample) => periodMs(longestPauseIn(sample)) >= MIN_MS;
const isForCpu = (sample: TimedSample) => pauseKindOf(sample) === 'waitingForCpu';

function pastPauses(node: NodeIncidentFacts): DetectedCause[] {
  return node.samples
    .filter((sample) => isLong(sample) && !isForCpu(sample))
    .map((sample) => {
      const pause = longestPauseIn(sample);
      const cpu = `it ran for ${durationText(sample.cpuRunMs)} and waited for a CPU for ${durationText(sample.cpuWaitMs)}`;
      return {
        ...pause,
        nodes: [node],
        ...(pauseKindOf(sample) === 'busy' ? busy(node) : frozen(node)),
        evidence: [
          chartEvidence(
            sample,
            nodeSeriesKeys([node], 'eventLoopLagMs'),
            `${node.name} paused for ${durationText(periodMs(pause))}; within ${durationText(sample.spanMs)} ${cpu}.`,
          ),
        ],
      };
    });
}

/** The process never resumed, so it recorded no pause. */
function finalPauses(node: NodeIncidentFacts): DetectedCause[] {
  const proof = `The process of ${node.name} still existed, but recorded nothing and did not respond until it was ended.`;
  return node.absences
    .filter(({ way }) => way === 'paused')
    .map((freeze) => ({
      ...toPeriod(freeze),
      ...frozen(node),
      nodes: [node],
      evidence: [journalEvidence(freeze, node, proof)],
    }));
}

/** The process is there, but its record has ended and nobody hears from it. */
function lastingPause(facts: IndexedIncidentFacts, node: NodeIncidentFacts): DetectedCause[] {
  const period = node.standstill;
  if (period === null) return [];
  const proof = `The process of ${node.name} exists, but it records nothing and does not respond.`;
  return [
    {
      ...period,
      ...frozen(node),
      nodes: [node],
      time: `${facts.at(period.fromUnixMs)} and has not resumed`,
      evidence: [chartEvidence(period, nodeSeriesKeys(facts.nodes, 'decidedUpTo'), proof)],
      details: { isDown: true },
    },
  ];
}

const frozen = ({ name }: NodeIncidentFacts) => ({
  text: 'was frozen',
  subject: { name, plural: 'were frozen' },
  symptomOf: SHORTAGES,
  hasJointAdvice: true,
});
const busy = (node: NodeIncidentFacts) => ({
  text: 'was busy with one task',
  subject: { name: node.name, plural: 'were each busy with one task' },
  details: { isBusy: true },
  symptomOf: [...SHORTAGES, 'snapshot', 'catchUp', 'connectionStorm', 'clientsLoad'] as const,
});
