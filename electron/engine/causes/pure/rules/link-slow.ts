/** Round trips took long, and neither process was late enough to account for that. */
import { type Cause, inChart, nodeSeries } from '../cause.ts';
import { badEpisodes, linksOf, placeOf, reportsIn } from '../links.ts';
import type { Report } from '../facts.ts';
import { episodesOf, lengthOf, spanOf } from '../periods.ts';
import { limitOver, median, total, usual } from '../statistics.ts';
import { duration } from '../words.ts';

const SLOW_MS = { atLeast: 30, atMost: 250 };
const LASTING_MS = 2500;

const tripMs = ({ roundTripMs }: Pick<Report, 'roundTripMs'>) => roundTripMs;

export const linkSlow: Cause = {
  title: 'Link slow',
  find: (scene) => {
    const slow = linksOf(scene).flatMap((link) => {
      const limitMs = limitOver(usual(link.reports, tripMs), SLOW_MS);
      return badEpisodes(link, (report, pauseMs) => (tripMs(report) ?? 0) - pauseMs >= limitMs);
    });
    return episodesOf(slow, 0)
      .filter((group) => group.parts.some(({ parts }) => total(parts, lengthOf) >= LASTING_MS))
      .map((group) => {
        const { nodes, words } = placeOf(group.parts);
        return {
          ...spanOf(group),
          nodes,
          text: `${words} took ${duration(
            median(
              group.parts.flatMap(({ parts }) => parts),
              tripMs,
            ),
          )} per round trip ${scene.when(group)}`,
          evidence: group.parts.map((link) =>
            inChart(
              link,
              nodeSeries([link.receiver], 'slowestPeerMs'),
              `${link.receiver.name} measured ${duration(median(link.parts, tripMs))} to ${link.sender.name} and back, of which pauses explain ${duration(median(link.parts, ({ pauseMs }) => pauseMs))}.`,
            ),
          ),
          symptomOf: ['cpuStarved', 'linkCut', 'linkLossy'],
        };
      });
  },
  against: (scene) => {
    const typicalMs = median(reportsIn(scene), tripMs);
    return typicalMs === null ? null : `No link stayed slow; the median round trip took ${duration(typicalMs)}.`;
  },
};
