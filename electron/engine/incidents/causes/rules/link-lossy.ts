/** Heartbeats were lost, or repeatedly delayed as by TCP retransmissions. */
import {
  areHeartbeatsLate,
  LASTING_LOSS_MS,
  LinkInterruption,
  MAX_PEER_SILENCE_MS,
  MIN_LOST_HEARTBEATS,
  isSlowRoundTrip,
  retransmitsOfLoss,
} from '../../../../../cluster-node/shared/judgement/detectors/links.ts';
import { itemsDuring, episodesOf, toPeriod, widenPeriod } from '../../../../shared/periods.ts';
import { median, total, lowerQuartile, lowest } from '../../../../shared/statistics.ts';
import { type CauseRule, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { type IndexedIncidentFacts, isFlightRecordUnread, longestPauseMs, wasNodeDown } from '../facts.ts';
import {
  hasLinkCuts,
  hasLinkProblems,
  linkInterruptions,
  type LinkEpisode,
  interruptionOf,
  directedLinksOf,
  longestSilenceMs,
  commonNodesOfLinkEpisodes,
  peerReportsIn,
  signOfLinkInterruption,
} from '../links.ts';
import { signOfHostProblem } from '../signs.ts';
import { durationText, nodeNamesOf } from '../words.ts';

const lostOn = ({ parts }: LinkEpisode) => total(parts, ({ lostHeartbeats }) => lostHeartbeats);
const recordedEnd = ({ sender, receiver }: LinkEpisode) => (isFlightRecordUnread(sender) ? receiver : sender);
const resentOn = (link: LinkEpisode) => total(itemsDuring(recordedEnd(link).samples, link), retransmitsOfLoss);
const isLossy = (link: LinkEpisode) => interruptionOf(link).isLossy(resentOn(link));

/** TCP sends lost packets again, so their share is unknown unless heartbeats were lost for good. */
function lossOn(links: readonly LinkEpisode[]): { lossRatio?: number } {
  const lost = total(links, lostOn);
  const arrived = total(links, ({ parts }) => total(parts, ({ heartbeats }) => heartbeats));
  return lost < MIN_LOST_HEARTBEATS ? {} : { lossRatio: lost / (lost + arrived) };
}

/** Packet loss also keeps the console from reading the sender's record. */
function seenFromOneEnd(facts: IndexedIncidentFacts): LinkEpisode[] {
  return directedLinksOf(facts).flatMap(({ sender, receiver, reports }) => {
    if (!isFlightRecordUnread(sender) || sender.present?.shortage) return [];
    const usualRetransmits = lowerQuartile(receiver.samples, ({ tcpRetransmits }) => tcpRetransmits) ?? 0;
    const late = reports
      .filter((report) => (report.silentMs ?? 0) <= MAX_PEER_SILENCE_MS && !wasNodeDown(receiver, report))
      .map((report) => ({ ...report, pauseMs: longestPauseMs(receiver, report) }))
      .filter((report) => areHeartbeatsLate(report, report.pauseMs, facts));
    return episodesOf(late, LASTING_LOSS_MS).flatMap((episode) => {
      const link = new LinkInterruption(usualRetransmits);
      for (const part of episode.parts)
        link.add(
          part,
          [part.fromUnixMs, part.toUnixMs],
          median(itemsDuring(receiver.samples, part), retransmitsOfLoss) ?? 0,
        );
      return link.provesLoss ? { ...episode, sender, receiver } : [];
    });
  });
}

/** On a slow link, connections time out and take their heartbeats with them. With random loss, some round trips stay short. */
function isOnlySlow(facts: IndexedIncidentFacts, link: LinkEpisode): boolean {
  const reports = link.sender.reports.filter(({ by }) => by === link.receiver.nodeId);
  return isSlowRoundTrip(
    lowest(itemsDuring(reports, widenPeriod(link, -1000)), ({ roundTripMs }) => roundTripMs) ?? 0,
    facts,
  );
}

function lossyGroups(facts: IndexedIncidentFacts) {
  return [
    ...linkInterruptions(facts).filter(
      ({ cut, stuck, parts }) =>
        cut.length + stuck.length === 0 && parts.some((link) => isLossy(link) && !isOnlySlow(facts, link)),
    ),
    ...episodesOf(seenFromOneEnd(facts), 0),
  ];
}

export const linkLossyRule: CauseRule = {
  losesRequests: true,
  find: (facts) =>
    lossyGroups(facts).map((group) => {
      const { nodes, words } = commonNodesOfLinkEpisodes(group.parts);
      const unread = nodeNamesOf(nodes.filter(isFlightRecordUnread));
      const evidence = group.parts.map((link) => {
        const { sender, receiver } = link;
        const missed = `${receiver.name} waited up to ${durationText(longestSilenceMs(link))} for heartbeats from ${sender.name} and missed ${lostOn(link)}`;
        return chartEvidence(
          link,
          nodeSeriesKeys([sender, receiver], 'slowestPeerMs'),
          `${missed}; ${recordedEnd(link).hostName} retransmitted ${total(itemsDuring(recordedEnd(link).samples, link), (one) => one.tcpRetransmits)} TCP segments.`,
        );
      });
      return {
        ...toPeriod(group),
        nodes,
        strength: lossOn(group.parts),
        text: `${words} lost packets`,
        remark: unread ? `pauses of the host cannot be excluded without the flight record of ${unread}` : undefined,
        evidence,
      };
    }),
  isFoundAsAnother: (facts) => hasLinkProblems(facts) || hasLinkCuts(facts),
  sign: (facts) => signOfLinkInterruption(facts) ?? signOfHostProblem(facts, ['network']),
  against: (facts) =>
    peerReportsIn(facts).length === 0 ? null : 'No node recorded a lasting loss of heartbeats from a running peer.',
};
