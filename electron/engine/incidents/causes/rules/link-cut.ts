/** Both nodes were running, and one of them heard nothing from the other. */
import { LONG_EVENT_LOOP_PAUSE_MS } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { SLOW_ROUND_TRIP_MS } from '../../../../../cluster-node/shared/judgement/detectors/links.ts';
import { itemsDuring, periodEndingAt, periodMs, toPeriod } from '../../../../shared/periods.ts';
import { median } from '../../../../shared/statistics.ts';
import { type CauseRule, journalEvidence, type LinkSilence } from '../cause.ts';
import {
  hasLinkProblems,
  linkInterruptions,
  type LinkEpisode,
  longestSilenceMs,
  commonNodesOfLinkEpisodes,
  peerReportsIn,
  signOfLinkInterruption,
} from '../links.ts';
import { durationText } from '../words.ts';

/** A starved node can leave one of its connections unread for this long. */
const UNREAD_MS = 4000;
/** A new connection, or a burst of data, can delay heartbeats by this many round trips. */
const DELAY_TRIPS = 4;
const SURROUNDING_MS = 10_000;

/** The link was so slow before and after the silence that a few round trips account for it. */
function isOnlyDelayed(link: LinkEpisode): boolean {
  const reports = link.sender.reports.filter(({ by }) => by === link.receiver.nodeId);
  const limitMs = Math.max(SLOW_ROUND_TRIP_MS, longestSilenceMs(link) / DELAY_TRIPS);
  return [link.fromUnixMs, link.toUnixMs + SURROUNDING_MS].every(
    (end) =>
      (median(itemsDuring(reports, periodEndingAt(end, SURROUNDING_MS)), ({ roundTripMs }) => roundTripMs) ?? 0) >=
      limitMs,
  );
}

/** A node that keeps pausing can lose its connections and be too slow to establish new ones. */
const hasStallingEnd = (link: LinkEpisode) =>
  [link.sender, link.receiver].some(
    ({ samples }) =>
      (median(itemsDuring(samples, link), ({ longestPauseMs }) => longestPauseMs) ?? 0) >= LONG_EVENT_LOOP_PAUSE_MS,
  );

/** The link was still silent at the end of the episode's first sample, so that sample shows when the silence began. */
function silenceOf(link: LinkEpisode): LinkSilence {
  const [first] = link.parts;
  const fromUnixMs = first ? first.toUnixMs - (first.silentMs ?? 0) : link.fromUnixMs;
  const toUnixMs = Math.min(link.toUnixMs, fromUnixMs + longestSilenceMs(link));
  return { from: link.sender.memberSlot, to: link.receiver.memberSlot, fromUnixMs, toUnixMs };
}

export const linkCutRule: CauseRule = {
  find: (facts) =>
    linkInterruptions(facts)
      .filter(({ cut, stuck }) => stuck.length === 0 && cut.some((link) => !isOnlyDelayed(link)))
      .map(({ cut, ...period }) => {
        const { nodes, words } = commonNodesOfLinkEpisodes(cut);
        const isOneDirection = !cut.some((a) => cut.some((b) => a.sender === b.receiver && a.receiver === b.sender));
        const directions = formatList([
          ...new Set(cut.map(({ sender, receiver }) => `from ${sender.name} to ${receiver.name}`)),
        ]);
        const mayBeStarvation = periodMs(period) <= UNREAD_MS || cut.every(hasStallingEnd);
        return {
          ...toPeriod(period),
          nodes,
          strength: { silences: cut.map(silenceOf) },
          text: `${words} ${isOneDirection ? 'worked only one way' : 'carried no messages'}`,
          remark: isOneDirection ? `nothing arrived ${directions}` : undefined,
          evidence: cut.map((link) =>
            journalEvidence(
              link,
              link.receiver,
              `${link.receiver.name} received nothing from ${link.sender.name} for ${durationText(longestSilenceMs(link))} while both were running.`,
            ),
          ),
          symptomOf: mayBeStarvation ? ['cpuStarved'] : [],
        };
      }),
  isFoundAsAnother: hasLinkProblems,
  sign: signOfLinkInterruption,
  against: (facts) =>
    peerReportsIn(facts).length === 0 ? null : 'No node recorded a lasting silence of a running peer.',
};
