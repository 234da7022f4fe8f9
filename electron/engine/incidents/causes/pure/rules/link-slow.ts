/** Round trips took long, and neither process was late enough to account for that. */
import { type Cause, inChart, nodeSeries } from '../cause.ts';
import type { IndexedFacts, Report } from '../facts.ts';
import { badEpisodes, checkLinks, linksOf, placeOf, SLOW_TRIP_MS } from '../links.ts';
import { during, episodesOf, lengthOf, overlap, periodOf } from '../periods.ts';
import { highest, limitOver, median, total, usual } from '../statistics.ts';
import { duration } from '../words.ts';

const SLOW_MS = { atLeast: 30, atMost: SLOW_TRIP_MS };
const LASTING_MS = 2500;

const tripMs = ({ roundTripMs }: Pick<Report, 'roundTripMs'>) => roundTripMs;

function slowLinks(facts: IndexedFacts) {
  return linksOf(facts).flatMap((link) => {
    const limitMs = limitOver(usual(link.reports, tripMs), SLOW_MS);
    return badEpisodes(link, (report, pauseMs) => (tripMs(report) ?? 0) - pauseMs >= limitMs);
  });
}

export const linkSlow: Cause = {
  title: 'Link slow',
  brief: (nodes) => `slow network at ${nodes}`,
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
          advice: checkLinks(
            facts,
            'Check for traffic that saturates the link, or a changed route. If only the leader is affected, fail over to another node. If the delay causes elections, raise the election timeout.',
          ),
          evidence: group.parts.map((link) =>
            inChart(
              link,
              nodeSeries([link.receiver], 'slowestPeerMs'),
              `${link.receiver.name} measured ${duration(median(link.parts, tripMs))} to ${link.sender.name} and back, of which pauses explain ${duration(median(link.parts, ({ pauseMs }) => pauseMs))}.`,
            ),
          ),
          symptomOf: ['cpuStarved', 'linkCut', 'linkLossy', 'largePacketsLost', 'packetsCorrupted'],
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
