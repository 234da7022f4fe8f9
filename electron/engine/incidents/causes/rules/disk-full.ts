/** The disk was full. The flight record cannot be written then either, so reports from the node's peers count too. */
import { FULL_DISK_RATIO } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { itemsDuring, periodEndingAt, episodesOf, periodsOverlap, toPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, type DetectedCause, hostSeriesKeys, chartEvidence, journalEvidence } from '../cause.ts';
import { describeBusyNeighbour, joinRemarks } from '../culprits.ts';
import { findAlarmCauses, findExitCauses } from '../endings.ts';
import { describeWorstValue, type IndexedIncidentFacts, type NodeIncidentFacts, type TimedSample } from '../facts.ts';
import { signAboveThreshold, signOfHostProblem } from '../signs.ts';
import { percentText } from '../words.ts';

const NO_SPACE_RATIO = 0.995;
/** The writes that fill a disk also slow it down, so growth of this size within this time is part of the cause. */
const FILLING = { ratio: 0.01, ms: 60_000 };
/** If disk usage stopped growing for this long, the earlier growth had another cause. */
const PAUSE_MS = 15_000;

export const diskFullRule: CauseRule = {
  find: (facts) =>
    withOtherAlarms(facts, [
      ...findExitCauses(facts, 'diskFull'),
      ...facts.nodes.flatMap((node) =>
        episodesOf([...node.samples, ...node.reports].filter(({ isDiskFull }) => isDiskFull)).map((episode) => ({
          ...toPeriod(episode),
          nodes: [node],
          text: `${node.name}'s disk on ${node.hostName} was full`,
          evidence: [
            journalEvidence(episode, node, `${node.name} had no space for its log and stopped voting.`),
            chartEvidence(
              episode,
              hostSeriesKeys(node, 'diskUsedRatio'),
              `Used space on the data disk on ${node.hostName}.`,
            ),
          ],
        })),
      ),
      ...facts.nodes.flatMap(filledUp),
    ]),
  sign: (facts) =>
    signAboveThreshold(facts, ({ diskUsedRatio }) => diskUsedRatio, {
      limit: FULL_DISK_RATIO,
      say: (ratio) => `had a disk that was ${percentText(ratio)} full`,
    }) ?? signOfHostProblem(facts, ['space']),
  against: (facts) =>
    describeWorstValue(
      facts,
      ({ diskUsedRatio }) => diskUsedRatio,
      (ratio) => `No node recorded a full disk; the fullest was ${percentText(ratio)} used.`,
    ),
};

/** Adds the files that found no space although the log still had some, such as a snapshot. */
function withOtherAlarms(facts: IndexedIncidentFacts, found: readonly DetectedCause[]): DetectedCause[] {
  const isKnown = (alarm: DetectedCause) =>
    found.some((one) => one.nodes[0] === alarm.nodes[0] && periodsOverlap(one, alarm));
  return [...found, ...findAlarmCauses(facts, 'diskFull').filter((alarm) => !isKnown(alarm))];
}

const usedRatio = ({ diskUsedRatio }: TimedSample) => diskUsedRatio ?? 0;

function sinceLastPause(samples: readonly TimedSample[]): TimedSample[] {
  const last = samples.findLastIndex((sample) => {
    const earlier = samples.findLast(({ toUnixMs }) => toUnixMs <= sample.toUnixMs - PAUSE_MS);
    const ratio = usedRatio(sample);
    return earlier && ratio > 0 && ratio < Math.min(NO_SPACE_RATIO - FILLING.ratio, usedRatio(earlier) + FILLING.ratio);
  });
  return samples.slice(Math.max(0, last));
}

/** The disk ran out of space, but the log could still write to the space that it had allocated. */
function filledUp(node: NodeIncidentFacts): DetectedCause[] {
  const { samples, reports, name, hostName } = node;
  return episodesOf(samples.filter((sample) => usedRatio(sample) >= NO_SPACE_RATIO)).flatMap((episode) => {
    const [first, ...later] = sinceLastPause(itemsDuring(samples, periodEndingAt(episode.fromUnixMs + 1, FILLING.ms)));
    if (!first?.diskUsedRatio || usedRatio(first) >= NO_SPACE_RATIO) return [];
    const { fromUnixMs } = later.find((sample) => usedRatio(sample) >= usedRatio(first) + FILLING.ratio) ?? episode;
    // The flight record stops until there is space again.
    const next = samples.find(({ toUnixMs }) => toUnixMs > episode.toUnixMs);
    const period = { fromUnixMs, toUnixMs: next?.fromUnixMs ?? node.readAtUnixMs };
    if ([...samples, ...reports].some((one) => one.isDiskFull && periodsOverlap(one, period))) return [];
    const growth = `rose from ${percentText(first.diskUsedRatio)} to ${percentText(1)}`;
    return {
      ...period,
      nodes: [node],
      text: `${name}'s disk on ${hostName} filled up`,
      remark: joinRemarks(`its usage ${growth}`, describeBusyNeighbour(node, period, 'disk')),
      evidence: [
        chartEvidence(
          period,
          hostSeriesKeys(node, 'diskUsedRatio'),
          `Used space on the data disk on ${hostName} ${growth}.`,
        ),
      ],
    };
  });
}
