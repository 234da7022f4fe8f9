/**
 * Helpers for the causes on links between nodes. A node that is down or frozen is silent too, so a link is judged only
 * while the records show that both ends were running.
 */
import {
  isRefusal,
  LINK_FLAW_AGAIN_MS,
  type LinkFlaw,
} from '../../../../cluster-node/shared/contract/cluster/link-flaws.ts';
import { LONG_PAUSE_MS } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import { COMMON_RATIO, commonEnds } from '../../../../cluster-node/shared/judgement/causes/diagnosis.ts';
import type { Period } from '../../../contract/period.ts';
import {
  contains,
  during,
  type Episode,
  episodesOf,
  lengthOf,
  overlap,
  periodOf,
  sharedMs,
  widened,
} from '../../../shared/periods.ts';
import { highest, total } from '../../../shared/statistics.ts';
import { alarmsFor } from './endings.ts';
import {
  eventsOf,
  type IndexedFacts,
  isCurrent,
  longestPauseMs,
  type NodeFacts,
  type Report,
  wasAway,
} from './facts.ts';
import { duration } from './words.ts';

/** A silence that outlasts a pause or a restart by this much has a separate cause. */
const LOOK_BACK_MS = 10_000;
/** TCP retransmits a lost segment after 200 ms at the earliest. */
const RESEND_MS = 150;
/** A lossy link can stall for a second or two. Only longer silences count as cuts if they follow each other. */
const OWN_CUT_MS = 3000;
/** A link is stuck if one silence takes this share of its episode. */
const STUCK_RATIO = 2 / 3;
/** A round trip of this length is slow on any link. */
export const SLOW_TRIP_MS = 250;
/** A queue fills if the round trip grows by this factor in two samples in a row. */
const FILLING_RATIO = 1.2;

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
      // After a long pause of either end, queues drain and say nothing about the link.
      const isTelling = pauseMs < Math.max(LONG_PAUSE_MS, (report.silentMs ?? 0) / 3);
      return isTelling && isBad(report, pauseMs) ? { ...report, pauseMs } : [];
    });
  // The newest report may end after the sender's record. It cannot begin an episode, but shows that one has not ended.
  const endUnixMs = sender.samples.at(-1)?.toUnixMs ?? 0;
  const newest = reports.findLast(({ fromUnixMs }) => fromUnixMs < endUnixMs);
  const last = readings.at(-1);
  if (last && newest && newest.toUnixMs > endUnixMs && overlap(widened(last, RESEND_MS), newest) && isBad(newest, 0))
    readings.push({ ...newest, toUnixMs: endUnixMs, pauseMs: last.pauseMs });
  return episodesOf(readings).map((episode) => ({ sender, receiver, ...episode }));
}

export const longestSilenceMs = ({ parts }: LinkEpisode) => highest(parts, ({ silentMs }) => silentMs) ?? 0;

/** What `receiver` recorded about why it has no connection with `sender`. */
export type Flaw = Link & Period & { readonly flaw: LinkFlaw; readonly text: string };

export function flawsOf({ nodes }: IndexedFacts): Flaw[] {
  return nodes.flatMap((receiver) =>
    [
      ...eventsOf(receiver, 'linkFlawed'),
      ...alarmsFor(receiver, 'peerRefused').map((alarm) => ({ ...alarm, flaw: 'data' as const })),
    ].flatMap(({ memberSlot, flaw, text, ...period }) => {
      const sender = nodes.find((node) => node.memberSlot === memberSlot);
      return sender && flaw ? { ...periodOf(period), sender, receiver, flaw, text } : [];
    }),
  );
}

/** Whether both are between the same two nodes, in either direction. */
export const isSameLink = (a: Link, b: Link) =>
  (a.sender === b.sender && a.receiver === b.receiver) || (a.sender === b.receiver && a.receiver === b.sender);

/** The times in which a link carried nothing because one end refused the other. */
export function refusalsOf(facts: IndexedFacts): (LinkEpisode & { readonly flaws: readonly Flaw[] })[] {
  const all = flawsOf(facts).filter(({ flaw }) => isRefusal(flaw));
  return linksOf(facts).flatMap(({ reports, ...link }) => {
    const known = all.filter((flaw) => isSameLink(flaw, link));
    const suspect = episodesOf(known.map((flaw) => widened(flaw, LINK_FLAW_AGAIN_MS)));
    const silent = reports.filter(
      (report) =>
        report.heartbeats === 0 &&
        during(suspect, report).length > 0 &&
        during(link.sender.absences, report).length === 0,
    );
    return episodesOf(silent.map((report) => ({ ...report, pauseMs: 0 }))).flatMap((episode) => {
      const flaws = known.filter((flaw) => overlap(flaw, widened(episode, OWN_CUT_MS)));
      return flaws.length === 0 ? [] : { ...link, ...episode, flaws };
    });
  });
}

/**
 * Whether the links had more to carry than they could: round trips climbed, and stayed long. A full queue also drops
 * packets and stalls handshakes. But with a wrong MTU or random loss, what passes at all is often as fast as ever.
 */
function isCongested(group: Episode<LinkEpisode>): boolean {
  const trips = group.parts.map(({ sender, receiver }) =>
    sender.reports
      .filter((report) => report.by === receiver.nodeId && contains(group, report))
      .flatMap(({ roundTripMs }) => roundTripMs ?? []),
  );
  const rises = (ms: readonly number[], at: number) =>
    (ms[at] ?? 0) >= Math.max(SLOW_TRIP_MS, (ms[at - 1] ?? Number.POSITIVE_INFINITY) * FILLING_RATIO);
  // The first and the last sample are partly of the time before and after.
  const inner = trips.flatMap((ms) => ms.slice(1, -1));
  return (
    trips.some((ms) => ms.some((_, at) => rises(ms, at) && rises(ms, at + 1))) &&
    inner.filter((ms) => ms >= SLOW_TRIP_MS).length >= inner.length * COMMON_RATIO
  );
}

/**
 * Periods with missing heartbeats that no refusal, name or congestion explains, each with all links that were affected.
 * `cut`: the links that carried nothing. `stuck`: what shows that only large packets were lost.
 */
export function interruptions(facts: IndexedFacts) {
  const found = knownInterruptions.get(facts) ?? findInterruptions(facts);
  knownInterruptions.set(facts, found);
  return found;
}

const knownInterruptions = new WeakMap<IndexedFacts, ReturnType<typeof findInterruptions>>();

/** After a silence of this length, a heartbeat is late. */
export const lateAfterMs = ({ heartbeatMs }: IndexedFacts) => heartbeatMs + Math.max(heartbeatMs, RESEND_MS);

function findInterruptions(facts: IndexedFacts) {
  const limitMs = lateAfterMs(facts);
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
  const refusals = refusalsOf(facts);
  const isRefused = (episode: LinkEpisode) => refusals.some((one) => isSameLink(one, episode) && overlap(one, episode));
  const isUnresolved = (link: LinkEpisode) =>
    alarmsFor(link.sender, 'nameUnresolved').some(
      (alarm) =>
        alarm.memberSlot === link.receiver.memberSlot &&
        sharedMs(widened(alarm, OWN_CUT_MS), link) > lengthOf(link) / 2,
    );
  const large = flawsOf(facts).filter(({ flaw }) => flaw === 'largePackets');
  return episodesOf(
    linksOf(facts).flatMap((link) =>
      badEpisodes(link, isBad)
        .flatMap(apart)
        .filter((episode) => !isRefused(episode) && !isUnresolved(episode)),
    ),
    0,
  ).flatMap((group) => {
    const cut = group.parts.filter(isCut);
    // Random loss also stalls a handshake, but its links keep recovering. With a wrong MTU, they stay silent.
    const silent = group.parts.filter((link) => isCut(link) || longestSilenceMs(link) >= lengthOf(link) * STUCK_RATIO);
    const stuck = large.filter((flaw) => silent.some((link) => isSameLink(flaw, link) && overlap(flaw, link)));
    if (weight(cut) >= weight(group.parts) * COMMON_RATIO) return { ...group, stuck, cut };
    return isCongested(group) ? [] : { ...group, stuck, cut: [] };
  });
}

export const placeOf = (episodes: readonly (Link & Period)[]) =>
  commonEnds(episodes.map((link) => ({ ends: [link.sender, link.receiver], weight: lengthOf(link) })));

export const hasCuts = (facts: IndexedFacts) =>
  interruptions(facts).some((group) => group.cut.length > 0 && overlap(group, facts));

export const hasFlaws = (facts: IndexedFacts) =>
  [...flawsOf(facts), ...facts.nodes.flatMap((node) => alarmsFor(node, 'nameUnresolved'))].some((flaw) =>
    overlap(flaw, facts),
  );

/** `text`, unless a link was silent and its nodes are of an earlier release, which does not record why. */
export function ifLinksAreKnown(facts: IndexedFacts, text: string): string | null {
  return isCurrent(facts) || reportsIn(facts).every(({ heartbeats }) => heartbeats) ? text : null;
}

/** The longest time in the period without a heartbeat between two running nodes, if heartbeats were late or lost. */
export function signOfInterruption(facts: IndexedFacts): string | null {
  const [worst] = interruptions(facts)
    .flatMap(({ parts }) => parts)
    .filter((link) => overlap(link, facts))
    .sort((a, b) => longestSilenceMs(b) - longestSilenceMs(a));
  return worst
    ? `${worst.receiver.name} missed heartbeats from ${worst.sender.name} for ${duration(longestSilenceMs(worst))}`
    : null;
}

export function signOfFlaw(facts: IndexedFacts, isMeant: (flaw: LinkFlaw) => boolean): string | null {
  const found = flawsOf(facts).find((one) => isMeant(one.flaw) && overlap(widened(one, LINK_FLAW_AGAIN_MS), facts));
  return found ? `${found.receiver.name} reported "${found.text}"` : null;
}

/** What all nodes measured of each other within the period. */
export const reportsIn = (facts: IndexedFacts) => facts.samples.flatMap(({ peers }) => peers);
