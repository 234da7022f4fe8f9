/** The disk was full. The flight record cannot be written then either, so reports from the node's peers count too. */
import { FULL_DISK_RATIO } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { during, endingAt, episodesOf, overlap, periodOf } from '../../../../shared/periods.ts';
import { type Cause, type Found, hostSeries, inChart, inJournal } from '../cause.ts';
import { neighbourOf, remarks } from '../culprits.ts';
import { endings } from '../endings.ts';
import { atWorst, type NodeFacts, type Sample } from '../facts.ts';
import { signAbove, signOnHost } from '../signs.ts';
import { percent } from '../words.ts';

const NO_SPACE_RATIO = 0.995;
/** The writes that fill a disk also slow it down, so growth of this size within this time is part of the cause. */
const FILLING = { ratio: 0.01, ms: 60_000 };
/** Growth before a pause of this length had another reason. */
const PAUSE_MS = 15_000;

export const diskFull: Cause = {
  find: (facts) => [
    ...endings(facts, 'diskFull'),
    ...facts.nodes.flatMap((node) =>
      episodesOf([...node.samples, ...node.reports].filter(({ isDiskFull }) => isDiskFull)).map((episode) => ({
        ...periodOf(episode),
        nodes: [node],
        text: `${node.name}'s disk on ${node.hostName} was full`,
        evidence: [
          inJournal(episode, node, `${node.name} had no space for its log and stopped voting.`),
          inChart(episode, hostSeries(node, 'diskUsedRatio'), `Used space on the data disk on ${node.hostName}.`),
        ],
      })),
    ),
    ...facts.nodes.flatMap(filledUp),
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

const usedRatio = ({ diskUsedRatio }: Sample) => diskUsedRatio ?? 0;

function sinceLastPause(samples: readonly Sample[]): Sample[] {
  const last = samples.findLastIndex((sample) => {
    const earlier = samples.findLast(({ toUnixMs }) => toUnixMs <= sample.toUnixMs - PAUSE_MS);
    const ratio = usedRatio(sample);
    return earlier && ratio > 0 && ratio < Math.min(NO_SPACE_RATIO - FILLING.ratio, usedRatio(earlier) + FILLING.ratio);
  });
  return samples.slice(Math.max(0, last));
}

/** The disk ran out of space, but the log could still write to the space that it had allocated. */
function filledUp(node: NodeFacts): Found[] {
  const { samples, reports, name, hostName } = node;
  return episodesOf(samples.filter((sample) => usedRatio(sample) >= NO_SPACE_RATIO)).flatMap((episode) => {
    const [first, ...later] = sinceLastPause(during(samples, endingAt(episode.fromUnixMs + 1, FILLING.ms)));
    if (!first?.diskUsedRatio || usedRatio(first) >= NO_SPACE_RATIO) return [];
    const { fromUnixMs } = later.find((sample) => usedRatio(sample) >= usedRatio(first) + FILLING.ratio) ?? episode;
    // The flight record stops until there is space again.
    const next = samples.find(({ toUnixMs }) => toUnixMs > episode.toUnixMs);
    const period = { fromUnixMs, toUnixMs: next?.fromUnixMs ?? node.readAtUnixMs };
    if ([...samples, ...reports].some((one) => one.isDiskFull && overlap(one, period))) return [];
    const growth = `rose from ${percent(first.diskUsedRatio)} to ${percent(1)}`;
    return {
      ...period,
      nodes: [node],
      text: `${name}'s disk on ${hostName} filled up`,
      remark: remarks(`its usage ${growth}`, neighbourOf(node, period, 'disk')),
      evidence: [
        inChart(period, hostSeries(node, 'diskUsedRatio'), `Used space on the data disk on ${hostName} ${growth}.`),
      ],
    };
  });
}
