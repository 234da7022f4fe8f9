/**
 * Helpers for the causes on links between nodes. A node that is down or frozen is silent too, so a link is judged only
 * while the records show that both ends were running.
 */

import { listed } from '../../../../cluster-node/contract/wording.ts';
import { type IndexedFacts, longestPauseMs, type NodeFacts, type Report, wasAway } from './facts.ts';
import { during, type Episode, episodesOf, lengthOf } from './periods.ts';
import { highest, total } from './statistics.ts';

/** After a longer pause of either end, queues drain and say nothing about the link. */
const MOST_PAUSE_MS = 250;
/** A silence that outlasts a pause or a restart by this much has a separate cause. */
const LOOK_BACK_MS = 10_000;
/** TCP retransmits a lost segment after 200 ms at the earliest. */
const RESEND_MS = 150;
/** A lossy link can stall for a second or two. Only longer silences count as cuts if they follow each other. */
const OWN_CUT_MS = 3000;
/** A node is at fault if this share of the problems is on its links. */
const COMMON_RATIO = 0.85;

/** `pauseMs`: how much of a delay the two processes account for. */
export type Reading = Report & { readonly pauseMs: number };

interface Link {
  readonly sender: NodeFacts;
  readonly receiver: NodeFacts;
}
export type LinkEpisode = Link & Episode<Reading>;

/** Each direction counts as a separate link. */
export function linksOf({ nodes }: IndexedFacts): (Link & { readonly reports: readonly Report[] })[] {
  return nodes.flatMap((sender) =>
    nodes
      .filter((receiver) => receiver !== sender)
      .map((receiver) => ({ sender, receiver, reports: sender.reports.filter(({ by }) => by === receiver.nodeId) })),
  );
}

/** The times at which `isBad` holds even after the pauses of both ends are allowed for. */
export function badEpisodes(
  { sender, receiver, reports }: ReturnType<typeof linksOf>[number],
  isBad: (report: Report, pauseMs: number) => boolean,
): LinkEpisode[] {
  const readings = reports
    .filter((report) => isBad(report, 0))
    .flatMap((report) => {
      const period = { ...report, fromUnixMs: report.fromUnixMs - Math.min(report.silentMs ?? 0, LOOK_BACK_MS) };
      const ranThrough =
        (during(sender.samples, report).at(-1)?.toUnixMs ?? 0) >= report.toUnixMs &&
        (sender.samples[0]?.fromUnixMs ?? 0) <= period.fromUnixMs;
      if (!ranThrough || wasAway(sender, period) || wasAway(receiver, period)) return [];
      const pauseMs = longestPauseMs(sender, period) + longestPauseMs(receiver, period);
      const isTelling = pauseMs < Math.max(MOST_PAUSE_MS, (report.silentMs ?? 0) / 3);
      return isTelling && isBad(report, pauseMs) ? { ...report, pauseMs } : [];
    });
  return episodesOf(readings).map((episode) => ({ sender, receiver, ...episode }));
}

export const longestSilenceMs = ({ parts }: LinkEpisode) => highest(parts, ({ silentMs }) => silentMs) ?? 0;

/** Periods with missing heartbeats, each with all links that were affected. `cut`: the links that carried nothing. */
export function interruptions(facts: IndexedFacts) {
  const limitMs = facts.heartbeatMs + Math.max(facts.heartbeatMs, RESEND_MS);
  const isBad = (report: Report, pauseMs: number) =>
    (report.silentMs ?? 0) - pauseMs >= limitMs || (report.lostHeartbeats ?? 0) > 0;
  // A cut is a single silence that spans the episode, apart from its first and last sample.
  const isCut = (episode: LinkEpisode) =>
    longestSilenceMs(episode) >=
    Math.max(2 * facts.electionTimeoutMs, lengthOf(episode) - 2 * (highest(episode.parts, lengthOf) ?? 0));
  // Cuts that are only a second apart merge into one episode and would look like packet loss, so split them again.
  const apart = (episode: LinkEpisode) => {
    const pieces = episodesOf(episode.parts, RESEND_MS).map((piece) => ({ ...episode, ...piece }));
    return pieces.every((piece) => isCut(piece) && longestSilenceMs(piece) >= OWN_CUT_MS) ? pieces : [episode];
  };
  const weight = (episodes: readonly LinkEpisode[]) => total(episodes, lengthOf);
  return episodesOf(
    linksOf(facts).flatMap((link) => badEpisodes(link, isBad).flatMap(apart)),
    0,
  ).map((group) => {
    const cut = group.parts.filter(isCut);
    return { ...group, cut: weight(cut) >= weight(group.parts) * COMMON_RATIO ? cut : [] };
  });
}

/**
 * The node that the links have in common. If there is none, it is unknown which end is at fault, so all ends are named.
 */
export function placeOf(episodes: readonly LinkEpisode[]): { nodes: NodeFacts[]; words: string } {
  const ends = [...new Set(episodes.flatMap(({ sender, receiver }) => [sender, receiver]))].sort(
    (a, b) => a.memberSlot - b.memberSlot,
  );
  const weightAt = (node: NodeFacts) =>
    total(
      episodes.filter(({ sender, receiver }) => sender === node || receiver === node),
      lengthOf,
    );
  const common = ends.filter((node) => weightAt(node) >= total(episodes, lengthOf) * COMMON_RATIO);
  const nodes = common.length > 0 ? common : ends;
  const names = listed(nodes.map(({ name }) => name));
  if (nodes.length === 1) return { nodes, words: `the links of ${names}` };
  return { nodes, words: `the ${nodes.length === 2 ? 'link' : 'links'} between ${names}` };
}

/** What all nodes measured of each other within the period. */
export const reportsIn = (facts: IndexedFacts) => facts.samples.flatMap(({ peers }) => peers);
