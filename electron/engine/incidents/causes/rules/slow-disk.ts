/** Log syncs were slow. The device's own counters show whether the device was the reason. */
import { isCoarseSample } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import {
  DISK_HANGS_AFTER_MS,
  LONG_SYNC_MS,
  SLOW_SYNC_MS,
  STALLED_SYNC_MS,
} from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { MAX_IDLE_MS, SlowDiskDetector } from '../../../../../cluster-node/shared/judgement/detectors/slow-disk.ts';
import { pausesExplainSyncs } from '../../../../../cluster-node/shared/judgement/stalls.ts';
import type { Period } from '../../../../contract/basics/period.ts';
import { type Episode, episodesOf, periodMs, toPeriod } from '../../../../shared/periods.ts';
import { highest, median, total, lowerQuartile } from '../../../../shared/statistics.ts';
import { type CauseRule, type DetectedCause, hostSeriesKeys, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { describeBusyNeighbour, joinRemarks } from '../culprits.ts';
import {
  describeWorstValue,
  diskHangOf,
  peerReportsAbout,
  type IndexedIncidentFacts,
  longestPauseMs,
  type NodeIncidentFacts,
  type TimedSample,
  isNodeOutlier,
} from '../facts.ts';
import { signAboveThreshold } from '../signs.ts';
import { durationText, percentText } from '../words.ts';

/** A shorter episode without a stall is too slight to mention. */
const LASTING_MS = 1500;
/** One sync takes a few requests to the device. */
const REQUESTS_PER_SYNC = 4;
const SATURATED_RATIO = 0.9;
/** If one sync takes this share of an episode, the disk hung. */
const STALLED_RATIO = 0.6;

const typicalMs = (sample: TimedSample) => sample.fsyncP50Ms;

const atLongest = (ms: number) => (ms >= DISK_HANGS_AFTER_MS ? 'hung' : `took up to ${durationText(ms)} per sync`);

export const slowDiskRule: CauseRule = {
  find: (facts) =>
    facts.nodes.flatMap((node) => [
      ...slowEpisodes(node).map((episode) => measured(facts, node, episode)),
      ...unrecorded(node),
    ]),
  sign: (facts) =>
    signAboveThreshold(facts, ({ longestSyncMs }) => longestSyncMs, {
      limit: LONG_SYNC_MS,
      say: (ms) => `waited ${durationText(ms)} for a sync`,
    }) ??
    signAboveThreshold(facts, (sample) => (isCoarseSample(sample) ? sample.longestSyncMs : typicalMs(sample)), {
      limit: SLOW_SYNC_MS,
      say: (ms) => `needed ${durationText(ms)} per sync`,
    }),
  against: (facts) =>
    describeWorstValue(
      facts,
      typicalMs,
      (ms) =>
        `The median sync in any sample took at most ${durationText(ms)}. The longest sync took ${durationText(highest(facts.samples, ({ longestSyncMs }) => longestSyncMs))}.`,
    ),
};

function slowEpisodes({ samples }: NodeIncidentFacts): Episode<TimedSample>[] {
  const detector = new SlowDiskDetector();
  const groups: TimedSample[][] = [];
  const stalled = new Set<TimedSample>();
  for (const sample of samples) {
    const [continues, verdict] = [detector.isInEpisode, detector.take(sample)];
    if (!continues && detector.isInEpisode) groups.push([]);
    if (verdict !== null) groups.at(-1)?.push(sample);
    if (verdict === 'stalled') stalled.add(sample);
  }
  return groups
    .flatMap((group) => episodesOf(group, MAX_IDLE_MS))
    .filter(({ parts }) => total(parts, periodMs) >= LASTING_MS || parts.some((one) => stalled.has(one)));
}

function measured(facts: IndexedIncidentFacts, node: NodeIncidentFacts, episode: Episode<TimedSample>): DetectedCause {
  const longestMs = highest(episode.parts, ({ longestSyncMs }) => longestSyncMs) ?? 0;
  const medianMs = median(episode.parts, typicalMs) ?? 0;
  // The median covers only completed syncs, so check the longest sync too.
  const isSteady = medianMs >= SLOW_SYNC_MS && longestMs < Math.max(DISK_HANGS_AFTER_MS, medianMs * 2);
  const did = isSteady ? `took ${durationText(medianMs)} per sync` : atLongest(longestMs);
  const device = deviceVerdict(episode.parts, isSteady ? medianMs : longestMs);
  const mayBeStarved = pausesExplainSyncs(medianMs, longestPauseMs(node, episode));
  const usually = durationText(lowerQuartile(node.samples, typicalMs));
  return {
    ...toPeriod(episode),
    nodes: [node],
    text: `${node.name}'s disk on ${node.hostName} ${did}`,
    strength:
      isSteady && longestMs < periodMs(episode) * STALLED_RATIO ? { delayMs: medianMs } : { stalledMs: longestMs },
    details: hangDetails(node, isSteady ? medianMs : longestMs),
    remark: joinRemarks(device.remark, describeBusyNeighbour(node, episode, 'disk')),
    evidence: [
      chartEvidence(
        episode,
        nodeSeriesKeys(facts.nodes, 'fsyncP99Ms'),
        `Syncs on ${node.name} took up to ${durationText(longestMs)}, and usually ${usually}.`,
      ),
      chartEvidence(episode, hostSeriesKeys(node, 'ioPressureRatio'), device.proof),
    ],
    symptomOf: [
      ...(mayBeStarved ? (['memoryPressure', 'cpuStarved'] as const) : []),
      ...(isSteady && isNodeOutlier(facts, episode, typicalMs) ? [] : (['snapshot', 'clientsLoad'] as const)),
    ],
  };
}

function hangDetails(node: NodeIncidentFacts, syncMs: number): DetectedCause['details'] {
  if (diskHangOf(node)) return { hangs: node.present?.isCommitting ? 'alone' : 'inOutage' };
  return syncMs >= DISK_HANGS_AFTER_MS ? { hangs: 'earlier' } : {};
}

function deviceVerdict(samples: readonly TimedSample[], syncMs: number): { remark?: string; proof: string } {
  const busy = median(samples, ({ deviceBusyRatio }) => deviceBusyRatio);
  if (busy === null) return { proof: 'It is unknown whether the device was slow: the kernel has no counters for it.' };
  const requestMs = highest(samples, (sample) => Math.max(sample.deviceWriteMs ?? 0, sample.deviceFlushMs ?? 0)) ?? 0;
  const isDevice = requestMs * REQUESTS_PER_SYNC >= syncMs || busy >= SATURATED_RATIO;
  return {
    remark: isDevice ? 'the device was slow' : 'only the sync was slow, not the device',
    proof: `The device took up to ${durationText(requestMs)} per write or flush and was ${percentText(busy)} busy.`,
  };
}

/**
 * A hung disk also blocks the node's own flight record, so this uses what the node reported to its peers and the
 * console.
 */
function unrecorded(node: NodeIncidentFacts): DetectedCause[] {
  const hang = diskHangOf(node);
  const pending =
    hang && !node.samples.some(({ fromUnixMs }) => fromUnixMs > hang.fromUnixMs + STALLED_SYNC_MS)
      ? [{ ...hang, syncMs: periodMs(hang) }]
      : [];
  const reports = peerReportsAbout(node).filter(
    ({ syncMs, isDiskFull }) => (syncMs ?? 0) >= STALLED_SYNC_MS && !isDiskFull,
  );
  const longestOf = (parts: readonly { syncMs: number | null }[]) => highest(parts, ({ syncMs }) => syncMs) ?? 0;
  return episodesOf<Period & { syncMs: number | null }>([...reports, ...pending]).map((episode) => ({
    ...toPeriod(episode),
    nodes: [node],
    text: `${node.name}'s disk on ${node.hostName} ${atLongest(longestOf(episode.parts))}`,
    strength: { stalledMs: periodMs(episode) },
    details: hangDetails(node, longestOf(episode.parts)),
    evidence: [
      chartEvidence(
        episode,
        nodeSeriesKeys([node], 'fsyncP99Ms'),
        `${node.name} reported this at the time. Its flight record for that time is missing.`,
      ),
    ],
  }));
}
