/**
 * Helpers for the causes on links between nodes. A node that is down or frozen is silent too, so a link is judged only
 * while the records show that both ends were running.
 */
import {
  isLinkRefusal,
  LINK_PROBLEM_REPEAT_MS,
  type LinkProblem,
  isPathProblem,
} from '../../../../cluster-node/shared/contract/cluster/link-problems.ts';
import { LONG_EVENT_LOOP_PAUSE_MS } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import {
  NODE_AT_FAULT_LINK_RATIO,
  nodesCommonToBadLinks,
} from '../../../../cluster-node/shared/judgement/causes/diagnosis.ts';
import {
  areHeartbeatsLate,
  LinkInterruption,
  RESEND_MS,
  SLOW_ROUND_TRIP_MS,
} from '../../../../cluster-node/shared/judgement/detectors/links.ts';
import type { Period } from '../../../contract/basics/period.ts';
import {
  periodContains,
  itemsDuring,
  type Episode,
  episodesOf,
  periodMs,
  periodsOverlap,
  toPeriod,
  overlapMs,
  widenPeriod,
} from '../../../shared/periods.ts';
import { highest, total } from '../../../shared/statistics.ts';
import { alarmsFor } from './endings.ts';
import {
  eventsOf,
  type IndexedIncidentFacts,
  wereCallsCounted,
  longestPauseMs,
  type NodeIncidentFacts,
  type PeerReport,
  wasNodeDown,
} from './facts.ts';
import { durationText } from './words.ts';

/** A silence that outlasts a pause or a restart by this much has a separate cause. */
const LOOKBACK_MS = 10_000;
/** A lossy link can stall for a second or two, so consecutive silences count as separate cuts only from this length on. */
const OWN_CUT_MS = 3000;
/** A link is stuck if one silence takes this share of its episode. */
const STUCK_RATIO = 2 / 3;
/** A queue fills if the round trip grows by this factor in two samples in a row. */
const FILLING_RATIO = 1.2;

/** `pauseMs`: how much of a delay the two processes account for. */
export type LinkReading = PeerReport & { readonly pauseMs: number };

interface Link {
  readonly sender: NodeIncidentFacts;
  readonly receiver: NodeIncidentFacts;
}
export type LinkEpisode = Link & Episode<LinkReading>;

/** Each direction counts as a separate link. */
export function directedLinksOf({
  nodes,
}: IndexedIncidentFacts): (Link & { readonly reports: readonly PeerReport[] })[] {
  return nodes.flatMap((sender) =>
    nodes
      .filter((receiver) => receiver !== sender)
      .map((receiver) => ({ sender, receiver, reports: sender.reports.filter(({ by }) => by === receiver.nodeId) })),
  );
}

/** The times at which `isBad` holds even after the pauses of both ends are allowed for. */
export function badLinkEpisodes(
  { sender, receiver, reports }: ReturnType<typeof directedLinksOf>[number],
  isBad: (report: PeerReport, pauseMs: number) => boolean,
): LinkEpisode[] {
  const readings = reports
    .filter((report) => isBad(report, 0))
    .flatMap((report) => {
      const period = { ...report, fromUnixMs: report.fromUnixMs - Math.min(report.silentMs ?? 0, LOOKBACK_MS) };
      const ranThrough =
        (itemsDuring(sender.samples, report).at(-1)?.toUnixMs ?? 0) >= report.toUnixMs &&
        (sender.samples[0]?.fromUnixMs ?? 0) <= period.fromUnixMs;
      if (!ranThrough || wasNodeDown(sender, period) || wasNodeDown(receiver, period)) return [];
      const pauseMs = longestPauseMs(sender, period) + longestPauseMs(receiver, period);
      // After a long pause of either end, queues drain and say nothing about the link.
      const isTelling = pauseMs < Math.max(LONG_EVENT_LOOP_PAUSE_MS, (report.silentMs ?? 0) / 3);
      return isTelling && isBad(report, pauseMs) ? { ...report, pauseMs } : [];
    });
  // The newest report may end after the sender's record does. Such a report can extend an episode, but cannot begin one.
  const endUnixMs = sender.samples.at(-1)?.toUnixMs ?? 0;
  const newest = reports.findLast(({ fromUnixMs }) => fromUnixMs < endUnixMs);
  const last = readings.at(-1);
  if (
    last &&
    newest &&
    newest.toUnixMs > endUnixMs &&
    periodsOverlap(widenPeriod(last, RESEND_MS), newest) &&
    isBad(newest, 0)
  )
    readings.push({ ...newest, toUnixMs: endUnixMs, pauseMs: last.pauseMs });
  return episodesOf(readings).map((episode) => ({ sender, receiver, ...episode }));
}

export const longestSilenceMs = ({ parts }: LinkEpisode) => highest(parts, ({ silentMs }) => silentMs) ?? 0;

/** What `receiver` recorded about why it has no connection with `sender`. */
export type LinkProblemPeriod = Link & Period & { readonly flaw: LinkProblem; readonly text: string };

export function linkProblemsOf({ nodes }: IndexedIncidentFacts): LinkProblemPeriod[] {
  return nodes.flatMap((receiver) =>
    [
      ...eventsOf(receiver, 'linkFlawed'),
      ...alarmsFor(receiver, 'peerRefused').map((alarm) => ({ ...alarm, flaw: 'data' as const })),
    ].flatMap(({ memberSlot, flaw, text, ...period }) => {
      const sender = nodes.find((node) => node.memberSlot === memberSlot);
      return sender && flaw && (isLinkRefusal(flaw) || isPathProblem(flaw))
        ? { ...toPeriod(period), sender, receiver, flaw, text }
        : [];
    }),
  );
}

/** Whether both links are between the same two nodes, in either direction. */
export const isSameLink = (a: Link, b: Link) =>
  (a.sender === b.sender && a.receiver === b.receiver) || (a.sender === b.receiver && a.receiver === b.sender);

/** The times in which a link carried nothing because one end refused the other. */
export function linkRefusalsOf(
  facts: IndexedIncidentFacts,
): (LinkEpisode & { readonly flaws: readonly LinkProblemPeriod[] })[] {
  const all = linkProblemsOf(facts).filter(({ flaw }) => isLinkRefusal(flaw));
  return directedLinksOf(facts).flatMap(({ reports, ...link }) => {
    const known = all.filter((flaw) => isSameLink(flaw, link));
    const suspect = episodesOf(known.map((flaw) => widenPeriod(flaw, LINK_PROBLEM_REPEAT_MS)));
    const silent = reports.filter(
      (report) =>
        report.heartbeats === 0 &&
        itemsDuring(suspect, report).length > 0 &&
        itemsDuring(link.sender.absences, report).length === 0,
    );
    return episodesOf(silent.map((report) => ({ ...report, pauseMs: 0 }))).flatMap((episode) => {
      const flaws = known.filter((flaw) => periodsOverlap(flaw, widenPeriod(episode, OWN_CUT_MS)));
      return flaws.length === 0 ? [] : { ...link, ...episode, flaws };
    });
  });
}

/**
 * Whether the links were congested: round trips climbed and stayed long. Like a wrong MTU or random loss, a full queue
 * drops packets and stalls handshakes. But with those two, the packets that do arrive are often as fast as usual.
 */
function isCongested(group: Episode<LinkEpisode>): boolean {
  const trips = group.parts.map(({ sender, receiver }) =>
    sender.reports
      .filter((report) => report.by === receiver.nodeId && periodContains(group, report))
      .flatMap(({ roundTripMs }) => roundTripMs ?? []),
  );
  const rises = (ms: readonly number[], at: number) =>
    (ms[at] ?? 0) >= Math.max(SLOW_ROUND_TRIP_MS, (ms[at - 1] ?? Number.POSITIVE_INFINITY) * FILLING_RATIO);
  // The first and the last sample extend beyond the episode.
  const inner = trips.flatMap((ms) => ms.slice(1, -1));
  return (
    trips.some((ms) => ms.some((_, at) => rises(ms, at) && rises(ms, at + 1))) &&
    inner.filter((ms) => ms >= SLOW_ROUND_TRIP_MS).length >= inner.length * NODE_AT_FAULT_LINK_RATIO
  );
}

/**
 * Periods with missing heartbeats that no refusal, name problem or congestion explains, each with all affected links.
 * `cut`: the links that carried nothing. `stuck`: evidence that only large packets were lost.
 */
export function linkInterruptions(facts: IndexedIncidentFacts) {
  return knownInterruptions.getOrInsertComputed(facts, findInterruptions);
}

const knownInterruptions = new WeakMap<IndexedIncidentFacts, ReturnType<typeof findInterruptions>>();

/** Runs the detector over an episode. */
export function interruptionOf({ parts }: LinkEpisode): LinkInterruption {
  const link = new LinkInterruption();
  for (const part of parts) link.add(part, [part.fromUnixMs, part.toUnixMs]);
  return link;
}

function findInterruptions(facts: IndexedIncidentFacts) {
  const isBad = (report: PeerReport, pauseMs: number) => areHeartbeatsLate(report, pauseMs, facts);
  const isCut = (episode: LinkEpisode) => interruptionOf(episode).isCut(facts);
  // Cuts that are only a second apart merge into one episode and would look like packet loss, so split them again.
  const apart = (episode: LinkEpisode) => {
    const periods = episodesOf(episode.parts, RESEND_MS).map((period) => ({ ...episode, ...period }));
    return periods.every((period) => isCut(period) && longestSilenceMs(period) >= OWN_CUT_MS) ? periods : [episode];
  };
  const weight = (episodes: readonly LinkEpisode[]) => total(episodes, periodMs);
  const refusals = linkRefusalsOf(facts);
  const isRefused = (episode: LinkEpisode) =>
    refusals.some((one) => isSameLink(one, episode) && periodsOverlap(one, episode));
  const isUnresolved = (link: LinkEpisode) =>
    alarmsFor(link.sender, 'nameUnresolved').some(
      (alarm) =>
        alarm.memberSlot === link.receiver.memberSlot &&
        overlapMs(widenPeriod(alarm, OWN_CUT_MS), link) > periodMs(link) / 2,
    );
  const large = linkProblemsOf(facts).filter(({ flaw }) => flaw === 'largePackets');
  return episodesOf(
    directedLinksOf(facts).flatMap((link) =>
      badLinkEpisodes(link, isBad)
        .flatMap(apart)
        .filter((episode) => !isRefused(episode) && !isUnresolved(episode)),
    ),
    0,
  ).flatMap((group) => {
    const cut = group.parts.filter(isCut);
    // Random loss also stalls a handshake, but its links keep recovering. With a wrong MTU, they stay silent.
    const silent = group.parts.filter((link) => isCut(link) || longestSilenceMs(link) >= periodMs(link) * STUCK_RATIO);
    const stuck = large.filter((flaw) => silent.some((link) => isSameLink(flaw, link) && periodsOverlap(flaw, link)));
    if (weight(cut) >= weight(group.parts) * NODE_AT_FAULT_LINK_RATIO) return { ...group, stuck, cut };
    return isCongested(group) ? [] : { ...group, stuck, cut: [] };
  });
}

export const commonNodesOfLinkEpisodes = (episodes: readonly (Link & Period)[]) =>
  nodesCommonToBadLinks(episodes.map((link) => ({ ends: [link.sender, link.receiver], weight: periodMs(link) })));

export const hasLinkCuts = (facts: IndexedIncidentFacts) =>
  linkInterruptions(facts).some((group) => group.cut.length > 0 && periodsOverlap(group, facts));

export const hasLinkProblems = (facts: IndexedIncidentFacts) =>
  [...linkProblemsOf(facts), ...facts.nodes.flatMap((node) => alarmsFor(node, 'nameUnresolved'))].some((flaw) =>
    periodsOverlap(flaw, facts),
  );

/** `text`, unless a link was silent and its nodes did not measure why. */
export function textIfLinksKnown(facts: IndexedIncidentFacts, text: string): string | null {
  return wereCallsCounted(facts) || peerReportsIn(facts).every(({ heartbeats }) => heartbeats) ? text : null;
}

/** The longest time in the period without a heartbeat between two running nodes, if heartbeats were late or lost. */
export function signOfLinkInterruption(facts: IndexedIncidentFacts): string | null {
  const [worst] = linkInterruptions(facts)
    .flatMap(({ parts }) => parts)
    .filter((link) => periodsOverlap(link, facts))
    .sort((a, b) => longestSilenceMs(b) - longestSilenceMs(a));
  return worst
    ? `${worst.receiver.name} missed heartbeats from ${worst.sender.name} for ${durationText(longestSilenceMs(worst))}`
    : null;
}

export function signOfLinkProblem(facts: IndexedIncidentFacts, isMeant: (flaw: LinkProblem) => boolean): string | null {
  const found = linkProblemsOf(facts).find(
    (one) => isMeant(one.flaw) && periodsOverlap(widenPeriod(one, LINK_PROBLEM_REPEAT_MS), facts),
  );
  return found ? `${found.receiver.name} reported "${found.text}"` : null;
}

/** What all nodes measured of each other within the period. */
export const peerReportsIn = (facts: IndexedIncidentFacts) => facts.samples.flatMap(({ peers }) => peers);
