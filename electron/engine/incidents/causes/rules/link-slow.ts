/** Round trips took long, and neither process was late enough to account for that. */
import {
  MAX_PEER_SILENCE_MS,
  SLOW_ROUND_TRIP_MS,
} from '../../../../../cluster-node/shared/judgement/detectors/links.ts';
import { itemsDuring, episodesOf, periodMs, periodsOverlap, toPeriod } from '../../../../shared/periods.ts';
import { highest, anomalyThreshold, median, total, lowerQuartile } from '../../../../shared/statistics.ts';
import { type CauseRule, type DetectedCause, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import {
  type IndexedIncidentFacts,
  isFlightRecordUnread,
  longestPauseMs,
  type NodeIncidentFacts,
  type PeerReport,
  wasNodeDown,
} from '../facts.ts';
import { badLinkEpisodes, type LinkEpisode, directedLinksOf, commonNodesOfLinkEpisodes } from '../links.ts';
import { durationText, nodeNamesOf } from '../words.ts';

const SLOW_MS = { atLeast: 30, atMost: SLOW_ROUND_TRIP_MS };
const LASTING_MS = 2500;

const tripMs = ({ roundTripMs }: Pick<PeerReport, 'roundTripMs'>) => roundTripMs;

/** A slow link also keeps the console from reading the sender's record. Late heartbeats prove that the sender runs. */
function seenFromOneEnd({ sender, receiver, reports }: ReturnType<typeof directedLinksOf>[number]): LinkEpisode[] {
  if (sender.present?.shortage) return [];
  const late = reports
    .filter((report) => report.heartbeats && !wasNodeDown(receiver, report))
    .map((report) => ({ ...report, pauseMs: longestPauseMs(receiver, report) }))
    .filter((reading) => (tripMs(reading) ?? 0) - reading.pauseMs >= SLOW_ROUND_TRIP_MS);
  return episodesOf(late, MAX_PEER_SILENCE_MS).map((episode) => {
    const next = itemsDuring(reports, {
      fromUnixMs: episode.toUnixMs,
      toUnixMs: episode.toUnixMs + MAX_PEER_SILENCE_MS,
    });
    const silent = next.findLast(({ heartbeats }) => heartbeats === 0);
    return { ...episode, sender, receiver, toUnixMs: silent?.toUnixMs ?? episode.toUnixMs };
  });
}

/** Without a node's own record, its pauses cannot be distinguished from delays in the network. */
function withoutRecord(nodes: readonly NodeIncidentFacts[]): Partial<DetectedCause> {
  const unread = nodes.filter(isFlightRecordUnread);
  if (unread.length === 0) return {};
  return {
    briefs: [`slow network or host at ${nodeNamesOf(unread)}`],
    remark: `an overloaded host cannot be excluded without the flight record of ${nodeNamesOf(unread)}`,
    details: { isHostUnknown: true },
    adviceFor: unread,
  };
}

function slowLinks(facts: IndexedIncidentFacts) {
  return directedLinksOf(facts).flatMap((link) => {
    if (isFlightRecordUnread(link.sender)) return seenFromOneEnd(link);
    const limitMs = anomalyThreshold(lowerQuartile(link.reports, tripMs), SLOW_MS);
    return badLinkEpisodes(link, (report, pauseMs) => (tripMs(report) ?? 0) - pauseMs >= limitMs);
  });
}

export const linkSlowRule: CauseRule = {
  needsFineSamples: true,
  find: (facts) => {
    const slow = slowLinks(facts);
    return episodesOf(slow, 0)
      .filter((group) => group.parts.some(({ parts }) => total(parts, periodMs) >= LASTING_MS))
      .map((group) => {
        const { nodes, words } = commonNodesOfLinkEpisodes(group.parts);
        const roundTripMs = median(
          group.parts.flatMap(({ parts }) => parts),
          tripMs,
        );
        return {
          ...toPeriod(group),
          nodes,
          strength: { delayMs: (roundTripMs ?? 0) / 2 },
          text: `${words} took ${durationText(roundTripMs)} per round trip`,
          evidence: group.parts.map((link) =>
            chartEvidence(
              link,
              nodeSeriesKeys([link.receiver], 'slowestPeerMs'),
              `${link.receiver.name} measured ${durationText(median(link.parts, tripMs))} to ${link.sender.name} and back, of which pauses explain ${durationText(median(link.parts, ({ pauseMs }) => pauseMs))}.`,
            ),
          ),
          ...withoutRecord(nodes),
        };
      });
  },
  sign: (facts) => {
    const link = slowLinks(facts).find((one) => periodsOverlap(one, facts));
    return link
      ? `a round trip from ${link.receiver.name} to ${link.sender.name} took ${durationText(highest(link.parts, tripMs))}`
      : null;
  },
  against: (facts) => {
    const medians = directedLinksOf(facts).map(({ reports }) => median(itemsDuring(reports, facts), tripMs));
    if (medians.length === 0 || medians.includes(null)) return null;
    return `The median round trip of the slowest link took ${durationText(highest(medians, (ms) => ms))}.`;
  },
};
