/** The event loop was repeatedly late although the process did little work: it was not getting CPU time. */
import { BUSY_CPU_RATIO } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import {
  CpuShortageDetector,
  deniedCpuMs,
  MAX_UNSTARVED_MS,
  waitsForCpu,
} from '../../../../../cluster-node/shared/judgement/detectors/shortage.ts';
import { type Episode, episodesOf, periodMs, toPeriod } from '../../../../shared/periods.ts';
import { type ValueGetter, median, total } from '../../../../shared/statistics.ts';
import { type CauseRule, type DetectedCause, hostSeriesKeys, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { describeBusyNeighbour, joinRemarks } from '../culprits.ts';
import {
  describeWorstValue,
  type IndexedIncidentFacts,
  longestPauseMs,
  type NodeIncidentFacts,
  type TimedSample,
  isNodeOutlier,
  wasNodeDown,
} from '../facts.ts';
import { clientBytes, HEAVY_CLIENT_BYTES_PER_SECOND } from '../load-source.ts';
import { signAboveThreshold } from '../signs.ts';
import { durationText, percentText } from '../words.ts';

const STOLEN_RATIO = 0.2;

export const cpuStarvedRule: CauseRule = {
  needsFineSamples: true,
  find: (facts) =>
    facts.nodes.flatMap((node) =>
      starvedEpisodes(node)
        .map((episode) => starvation(facts, node, episode))
        .concat(lastingStarvation(facts, node)),
    ),
  sign: (facts) =>
    signAboveThreshold(facts, (sample) => Number(waitsForCpu(sample)), {
      limit: 1,
      say: () => 'had to wait for a CPU',
    }) ??
    signAboveThreshold(facts, ({ stolenRatio }) => stolenRatio, {
      limit: STOLEN_RATIO,
      say: (ratio) => `lost ${percentText(ratio)} of its CPUs to the hypervisor`,
    }) ??
    signAboveThreshold(facts, ({ cpuRatio }) => cpuRatio, {
      limit: BUSY_CPU_RATIO,
      say: (ratio) => `ran on a host that was ${percentText(ratio)} busy`,
    }),
  against: (facts) =>
    describeWorstValue(
      facts,
      deniedCpuMs,
      (ms) =>
        `No node recorded a lack of CPU for several seconds. The longest wait within a sample was ${durationText(ms)}.`,
    ),
};

function starvedEpisodes(node: NodeIncidentFacts): Episode<TimedSample>[] {
  const detector = new CpuShortageDetector();
  const short = new Set<TimedSample>();
  const starved = node.samples.filter((sample) => {
    const isStarved = detector.take(sample);
    if (detector.isShort) short.add(sample);
    return isStarved && !wasNodeDown(node, sample);
  });
  return episodesOf(starved, MAX_UNSTARVED_MS).filter(({ parts }) => parts.some((sample) => short.has(sample)));
}

/** The node gets too little CPU time to record anything, but its host reports why. */
function lastingStarvation(facts: IndexedIncidentFacts, node: NodeIncidentFacts): DetectedCause[] {
  const { standstill, present, name, hostName } = node;
  if (standstill === null || present?.shortage !== 'cpu') return [];
  const proof = `${name} records nothing, and its control group is waiting for a CPU.`;
  return [
    {
      ...standstill,
      nodes: [node],
      text: `${name} on ${hostName} was starved of CPU`,
      evidence: [chartEvidence(standstill, nodeSeriesKeys(facts.nodes, 'decidedUpTo'), proof)],
    },
  ];
}

function starvation(
  facts: IndexedIncidentFacts,
  node: NodeIncidentFacts,
  episode: Episode<TimedSample>,
): DetectedCause {
  const share = (figure: ValueGetter<TimedSample>) =>
    percentText(Math.min(1, total(episode.parts, figure) / periodMs(episode)));
  const stolen = median(episode.parts, ({ stolenRatio }) => stolenRatio);
  const busy = median(episode.parts, ({ cpuRatio }) => cpuRatio);
  // A node under heavy load needs more CPU than the others, so it also waits more.
  const ownLoad =
    (median(episode.parts, clientBytes) ?? 0) >= HEAVY_CLIENT_BYTES_PER_SECOND ? (['clientsLoad'] as const) : [];
  const isStolen = (stolen ?? 0) >= STOLEN_RATIO;
  return {
    ...toPeriod(episode),
    nodes: [node],
    text: `${node.name} on ${node.hostName} was starved of CPU`,
    strength: {
      cpuRatio: 1 - total(episode.parts, ({ lateMs }) => lateMs) / periodMs(episode),
      stalledMs: longestPauseMs(node, episode),
    },
    remark: joinRemarks(
      `it waited for a CPU ${share(deniedCpuMs)} of the time`,
      isStolen ? `the hypervisor took ${percentText(stolen)} of the CPUs` : describeBusyNeighbour(node, episode, 'cpu'),
    ),
    evidence: [
      chartEvidence(
        episode,
        nodeSeriesKeys(facts.nodes, 'eventLoopLagMs'),
        `The event loop of ${node.name} was late for ${share(({ lateMs }) => lateMs)} of the time and ran for ${share(({ cpuRunMs }) => cpuRunMs)}.`,
      ),
      chartEvidence(
        episode,
        hostSeriesKeys(node, 'cpuRatio'),
        `The CPUs of ${node.hostName} were ${percentText(busy)} busy and ${percentText(stolen)} stolen.`,
      ),
    ],
    details: { isHostShort: isStolen },
    hasJointAdvice: !isStolen,
    symptomOf: [
      ...(isStolen ? [] : (['connectionStorm'] as const)),
      ...(isNodeOutlier(facts, episode, deniedCpuMs) ? ownLoad : (['snapshot', 'clientsLoad'] as const)),
    ],
  };
}
