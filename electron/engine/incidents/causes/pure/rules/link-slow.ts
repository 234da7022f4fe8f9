/** Round trips took long, and neither process was late enough to account for that. */
import { type Cause, inChart, nodeSeries } from '../cause.ts';
import type { Report } from '../facts.ts';
import { badEpisodes, checkLinks, linksOf, placeOf, reportsIn, SLOW_TRIP_MS } from '../links.ts';
import { episodesOf, lengthOf, periodOf } from '../periods.ts';
import { limitOver, median, total, usual } from '../statistics.ts';
import { duration } from '../words.ts';

const SLOW_MS = { atLeast: 30, atMost: SLOW_TRIP_MS };
const LASTING_MS = 2500;

const tripMs = ({ roundTripMs }: Pick<Report, 'roundTripMs'>) => roundTripMs;

export const linkSlow: Cause = {
  title: 'Link slow',
  brief: (nodes) => `slow network at ${nodes}`,
  find: (facts) => {
    const slow = linksOf(facts).flatMap((link) => {
      const limitMs = limitOver(usual(link.reports, tripMs), SLOW_MS);
      return badEpisodes(link, (report, pauseMs) => (tripMs(report) ?? 0) - pauseMs >= limitMs);
    });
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
            'Look for traffic that fills the link, or a changed route. If the delay stays, raise the election timeout.',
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
  against: (facts) => {
    const typicalMs = median(reportsIn(facts), tripMs);
    return typicalMs === null ? null : `No link stayed slow; the median round trip took ${duration(typicalMs)}.`;
  },
};
