/** Round trips took long, and neither process was late enough to account for that. */
import { MAX_SILENCE_MS } from '../../../../../cluster-node/shared/judgement/evidence.ts';
import { during, episodesOf, lengthOf, overlap, periodOf } from '../../../../shared/periods.ts';
import { highest, limitOver, median, total, usual } from '../../../../shared/statistics.ts';
import { type Cause, type Found, inChart, nodeSeries } from '../cause.ts';
import { type IndexedFacts, isUnread, longestPauseMs, type NodeFacts, type Report, wasAway } from '../facts.ts';
import { badEpisodes, type LinkEpisode, linksOf, placeOf, SLOW_TRIP_MS } from '../links.ts';
import { duration, namesOf } from '../words.ts';

const SLOW_MS = { atLeast: 30, atMost: SLOW_TRIP_MS };
const LASTING_MS = 2500;

const tripMs = ({ roundTripMs }: Pick<Report, 'roundTripMs'>) => roundTripMs;

/** A slow link also keeps the console from reading the sender's record. Late heartbeats prove that the sender runs. */
function seenFromOneEnd({ sender, receiver, reports }: ReturnType<typeof linksOf>[number]): LinkEpisode[] {
  if (sender.present?.shortage) return [];
  const late = reports
    .filter((report) => report.heartbeats && !wasAway(receiver, report))
    .map((report) => ({ ...report, pauseMs: longestPauseMs(receiver, report) }))
    .filter((reading) => (tripMs(reading) ?? 0) - reading.pauseMs >= SLOW_TRIP_MS);
  return episodesOf(late, MAX_SILENCE_MS).map((episode) => {
    const next = during(reports, { fromUnixMs: episode.toUnixMs, toUnixMs: episode.toUnixMs + MAX_SILENCE_MS });
    const silent = next.findLast(({ heartbeats }) => heartbeats === 0);
    return { ...episode, sender, receiver, toUnixMs: silent?.toUnixMs ?? episode.toUnixMs };
  });
}

/** Without a node's own record, its pauses cannot be distinguished from delays in the network. */
function withoutRecord(nodes: readonly NodeFacts[]): Partial<Found> {
  const unread = nodes.filter(isUnread);
  if (unread.length === 0) return {};
  return {
    briefs: [`slow network or host at ${namesOf(unread)}`],
    remark: `an overloaded host cannot be excluded without the flight record of ${namesOf(unread)}`,
    details: { isHostUnknown: true },
    adviceFor: unread,
  };
}

function slowLinks(facts: IndexedFacts) {
  return linksOf(facts).flatMap((link) => {
    if (isUnread(link.sender)) return seenFromOneEnd(link);
    const limitMs = limitOver(usual(link.reports, tripMs), SLOW_MS);
    return badEpisodes(link, (report, pauseMs) => (tripMs(report) ?? 0) - pauseMs >= limitMs);
  });
}

export const linkSlow: Cause = {
  needsFineSamples: true,
  find: (facts) => {
    const slow = slowLinks(facts);
    return episodesOf(slow, 0)
      .filter((group) => group.parts.some(({ parts }) => total(parts, lengthOf) >= LASTING_MS))
      .map((group) => {
        const { nodes, words } = placeOf(group.parts);
        const roundTripMs = median(
          group.parts.flatMap(({ parts }) => parts),
          tripMs,
        );
        return {
          ...periodOf(group),
          nodes,
          strength: { delayMs: (roundTripMs ?? 0) / 2 },
          text: `${words} took ${duration(roundTripMs)} per round trip`,
          evidence: group.parts.map((link) =>
            inChart(
              link,
              nodeSeries([link.receiver], 'slowestPeerMs'),
              `${link.receiver.name} measured ${duration(median(link.parts, tripMs))} to ${link.sender.name} and back, of which pauses explain ${duration(median(link.parts, ({ pauseMs }) => pauseMs))}.`,
            ),
          ),
          ...withoutRecord(nodes),
        };
      });
  },
  sign: (facts) => {
    const link = slowLinks(facts).find((one) => overlap(one, facts));
    return link
      ? `a round trip from ${link.receiver.name} to ${link.sender.name} took ${duration(highest(link.parts, tripMs))}`
      : null;
  },
  against: (facts) => {
    const medians = linksOf(facts).map(({ reports }) => median(during(reports, facts), tripMs));
    if (medians.length === 0 || medians.includes(null)) return null;
    return `No link was slower than usual; the median round trip of the slowest link took ${duration(highest(medians, (ms) => ms))}.`;
  },
};
