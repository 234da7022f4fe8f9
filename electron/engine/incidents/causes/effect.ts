/** What clients noticed, and who led meanwhile. */
import {
  clientKey,
  type ClientUsage,
  isConsoleClient,
} from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { isMajority } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { DISK_HANGS_AFTER_MS } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import type { CauseEvidence } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';
import {
  clipPeriods,
  episodesOf,
  itemsDuring,
  maxSumRun,
  mergePeriods,
  overlapMs,
  periodContains,
  periodEndingAt,
  periodMs,
  periodsOverlap,
  periodsWithOverlap,
  splitPeriod,
  toPeriod,
  uncoveredPeriods,
  widenPeriod,
} from '../../../shared/periods.ts';
import {
  anomalyThreshold,
  highest,
  lowerQuartile,
  median,
  total,
  type ValueGetter,
} from '../../../shared/statistics.ts';
import { type ClientEffect, type DetectedCause, type EffectReach, type NamedCause, nodeSeriesKeys } from './cause.ts';
import { trafficInPeriod } from './culprits.ts';
import { baselinePeriodBefore, failedCallCount, risingEpisodes, sustainedEpisodes, totalRateIn } from './experience.ts';
import {
  diskHangOf,
  type IndexedIncidentFacts,
  type NodeIncidentFacts,
  peerReportsAbout,
  samplesIn,
  SAMPLE_SKEW_MS,
  type TimedSample,
  TRAFFIC_WINDOW_MS,
} from './facts.ts';
import { rankEffects } from './ranking.ts';
import { membersDuring } from './tenure.ts';
import { durationText, nodeNamesOf } from './words.ts';

export const SLOW_COMMIT_THRESHOLD_MS = { atLeast: 50, atMost: 250 };
const MIN_STOP_MS = 1000;
/** Clients commonly give up on a write after this long. */
const PATIENCE_MS = 3000;
const RECENT_WRITES_MS = 15_000;
/** Clients have not moved to other nodes while the cluster's writes stay below this share of their earlier rate. */
const RESUMED_RATIO = 0.75;
/** A client with fewer calls may just have finished its work. */
const MIN_REGULAR_CALLS = 5;
const MAX_STEPS = 600;
const SLOWDOWN_RATIO = 4;
/** An incident opens at most this long after the slowdown that it is about. */
const DETECTION_MS = 5000;

export const describeEffect = (facts: IndexedIncidentFacts, effect: ClientEffect) =>
  `${effect.text} ${facts.when(effect)}${effect.again ? ` (${effect.again})` : ''}`;

/** Whether a cause that loses requests outlasted the recorded effect, so that the end of the effect is unknown. */
export const mayHaveLastedLonger = (effect: ClientEffect, reasons: readonly NamedCause[]) =>
  reasons.some(
    ({ cause, toUnixMs }) => cause.losesRequests && toUnixMs > (effect.impact ?? effect).toUnixMs + PATIENCE_MS,
  );

/** The effects on clients in the period or its focus, filtered by `counts`. The worst comes first. */
export function clientEffectsOf(
  facts: IndexedIncidentFacts,
  found: readonly NamedCause[],
  counts: (effect: ClientEffect) => boolean = () => true,
): ClientEffect[] {
  const link = chart(facts, 'writesPerSecond');
  const harms = [
    ...Map.groupBy(found, ({ harm }) => `${harm?.text} ${harm?.reach} ${harm?.mayBeStranger}`).values(),
  ].flatMap((same) =>
    episodesOf(same, 0).flatMap(({ parts: [first], ...period }) =>
      first?.harm ? { ...period, ...first.harm, cause: first.name, link } : [],
    ),
  );
  const all: ClientEffect[] = [...stops(facts), ...harms, ...failures(facts), ...slowness(facts, counts)].filter(
    (effect) => periodsOverlap(effect, facts.asked) && counts(effect),
  );
  const [worst, ...rest] = rankEffects(
    facts,
    all,
    found.filter(({ isRemedy }) => isRemedy),
  );
  if (worst === undefined) return [];
  // An outage does not end when the recovered nodes have a quorum, but when they accept writes.
  const prolongs = ({ isSlowness, areMostWritesSlow, cause }: ClientEffect) =>
    isSlowness ? areMostWritesSlow : !cause || cause === 'recoveryUnfinished';
  const adjoining = episodesOf([worst, ...rest.filter(prolongs)], PATIENCE_MS);
  const impact = toPeriod(adjoining.find(({ parts }) => parts.includes(worst)) ?? worst);
  return [periodMs(impact) - periodMs(worst) > 2 * PATIENCE_MS ? { ...worst, impact } : worst, ...rest];
}

const chart = ({ nodes }: IndexedIncidentFacts, metric: Parameters<typeof nodeSeriesKeys>[1]) =>
  ({ kind: 'chart', keys: nodeSeriesKeys(nodes, metric) }) satisfies CauseEvidence['link'];

/** One sample without progress may be chance. */
const isNoticeable = (stop: Period) => periodMs(stop) > 1.5 * MIN_STOP_MS;

function stops(facts: IndexedIncidentFacts): ClientEffect[] {
  const link = chart(facts, 'decidedUpTo');
  const stalls = facts.nodes.flatMap((node) =>
    episodesOf(stalledSamples(node), 100).map((stall) => ({ ...toPeriod(stall), node })),
  );
  const ofAll = stalls.filter(
    (stall) =>
      hasMajorityFlightRecords(facts, stall) &&
      isNoticeable(stall) &&
      decisionsIn(facts, stall).length === 0 &&
      !hadIdleMajority(facts, stall),
  );
  const feltOf = (periodsOf: (node: NodeIncidentFacts) => readonly Period[]) =>
    facts.nodes.flatMap((node) =>
      episodesOf(periodsOf(node), 100)
        .filter(isNoticeable)
        .map((period) => ({ ...untilServedElsewhere(facts, node, period), node }))
        .filter(isNoticeable),
    );
  const cutOff = feltOf(({ samples }) => samples.filter(({ hasQuorum }) => hasQuorum === 0));
  // A down node's clients are refused at once and are free to switch, so commits that stay slow are worse.
  const away = feltOf(({ absences }) => absences).map((one) => {
    const slowestMs = highest(facts.nodes, ({ samples }) => median(itemsDuring(samples, one), commitP99MsOf)) ?? 0;
    const staysSlow = slowestMs >= SLOW_COMMIT_THRESHOLD_MS.atMost;
    return { ...one, reach: staysSlow ? ('requests' as const) : ('clients' as const) };
  });
  const interruptions = new Map(
    facts.nodes.map((node) => {
      const own = [...stalls, ...cutOff].filter((one) => one.node === node);
      const all = episodesOf([...own, ...freezesOf(node)], MIN_STOP_MS);
      return [node, all.filter((one) => isNoticeable(one) && periodsOverlap(one, facts.asked))];
    }),
  );
  const outages = untilServed(facts, episodesOf([...periodsWithoutMajority(facts), ...ofAll], 0));
  return [
    ...outages.map((stop) => ({
      ...toPeriod(stop),
      ...repeatsOf(
        stop,
        outages.filter((one) => periodsOverlap(one, facts.asked)),
      ),
      link,
      text: 'Writes stopped',
      reach: 'everyone' as const,
    })),
    ...[...stalls, ...cutOff, ...away].map(({ node, ...stall }) => ({
      reach: 'node' as const,
      ...stall,
      ...repeatsOf(stall, [
        stall,
        ...(interruptions.get(node) ?? []).filter((one) => !periodsOverlap(one, widenPeriod(stall, PATIENCE_MS))),
      ]),
      link,
      text: `Writes through ${node.name} stopped`,
    })),
  ];
}

/**
 * The part of a node's unavailability that its clients felt. Most clients move to another node within seconds. The node
 * cannot record their attempts, so this looks for them at the other nodes.
 */
function untilServedElsewhere(facts: IndexedIncidentFacts, node: NodeIncidentFacts, period: Period): Period {
  const before = baselinePeriodBefore(widenPeriod(period, MIN_STOP_MS / 2));
  const own = itemsDuring(node.samples, period);
  if (own.some(failedCallCount) && own.slice(-PATIENCE_MS / 1000).some(failedCallCount)) return toPeriod(period);
  if (!hadWriters(node, period)) return periodEndingAt(period.fromUnixMs, 0);
  const others = facts.nodes.filter((one) => one !== node);
  const elsewhere = new Set(trafficInPeriod(others, period).clients.map(clientKey));
  const isLeftBehind = (client: ClientUsage) =>
    !isConsoleClient(client) && (client.calls.ok ?? 0) >= MIN_REGULAR_CALLS && !elsewhere.has(clientKey(client));
  const isListed = periodMs(period) > 2 * TRAFFIC_WINDOW_MS;
  if (isListed && trafficInPeriod([node], before).clients.some(isLeftBehind)) return toPeriod(period);
  const expected = RESUMED_RATIO * totalRateIn(facts, before, ({ writes }) => writes);
  const shortfall = (step: Period) =>
    expected - totalRateIn({ nodes: others }, widenPeriod(step, -periodMs(step) / 2), ({ writes }) => writes);
  const slump = maxSumRun(splitPeriod(period, Math.max(MIN_STOP_MS, periodMs(period) / MAX_STEPS)), shortfall);
  const isFromStart = slump !== null && slump.fromUnixMs - period.fromUnixMs <= SAMPLE_SKEW_MS;
  return { fromUnixMs: period.fromUnixMs, toUnixMs: isFromStart ? slump.toUnixMs : period.fromUnixMs };
}

/** If every writer waits for one follower, nothing is decided although the leader and a majority could commit. */
function hadIdleMajority(facts: IndexedIncidentFacts, stall: Period): boolean {
  const nodes = membersDuring(facts, stall);
  const inner = widenPeriod(stall, -MIN_STOP_MS / 2);
  const isReady = (sample: TimedSample) =>
    sample.hasQuorum &&
    !sample.isDiskFull &&
    !sample.undecidedSlots &&
    Math.max(sample.longestSyncMs ?? 0, sample.longestPauseMs ?? 0) < MIN_STOP_MS;
  const idle = nodes.filter((node) => {
    const samples = itemsDuring(node.samples, inner);
    const isRecorded =
      samples.length > 0 && uncoveredPeriods(inner, samples).every((gap) => periodMs(gap) < MIN_STOP_MS);
    return isRecorded && samples.every(isReady) && stalledSamples({ ...node, samples }).length === 0;
  });
  const leads = ({ samples, memberSlot }: NodeIncidentFacts) =>
    itemsDuring(samples, inner).every(({ believedLeader }) => believedLeader === memberSlot);
  return isMajority(idle.length, nodes.length) && idle.some(leads);
}

/** A frozen node cannot record the requests that wait for it. */
const freezesOf = (node: NodeIncidentFacts) =>
  node.samples.map(longestPauseIn).filter((pause) => periodMs(pause) >= MIN_STOP_MS && hadWriters(node, pause));

/** Whether every quorum has a node whose record is known, whose disk is known to hang, or whose host is lost. */
function hasMajorityFlightRecords(facts: IndexedIncidentFacts, period: Period): boolean {
  const nodes = membersDuring(facts, period);
  const isKnown = (node: NodeIncidentFacts) =>
    node.problem === null || diskHangOf(node) !== null || node.lostSinceUnixMs <= period.toUnixMs;
  return isMajority(nodes.filter(isKnown).length, nodes.length);
}

/** Merges consecutive periods, even if a slot was decided between them, unless a write was acknowledged within `limitMs`. */
function untilServed({ nodes }: IndexedIncidentFacts, sorted: readonly Period[], limitMs = PATIENCE_MS): Period[] {
  const isServed = (sample: TimedSample) => sample.writes && (sample.commitP50Ms ?? 0) < limitMs;
  const bridges = sorted
    .map((stop, at) => ({ fromUnixMs: stop.toUnixMs, toUnixMs: sorted[at + 1]?.fromUnixMs ?? stop.toUnixMs }))
    .filter((gap) => periodMs(gap) <= RECENT_WRITES_MS && !samplesIn({ nodes }, gap).some(isServed))
    // A gap without writes counts as part of the outage only if requests were waiting. Otherwise the cluster was just idle.
    .filter((gap) =>
      nodes
        .map(({ samples }) => itemsDuring(samples, widenPeriod(gap, -1)))
        .some((inside) => inside.length > 0 && inside.every(isWaitedFor)),
    );
  return episodesOf([...sorted, ...bridges], 0);
}

const isWaitedFor = (sample: TimedSample) => sample.undecidedSlots || sample.pendingRequests || failedWrites(sample);

function repeatsOf(stop: Period, all: readonly Period[]): Pick<ClientEffect, 'again' | 'totalMs'> {
  const [more, totalMs] = [all.filter((one) => one !== stop).length, total(all, periodMs)];
  if (more === 0) return {};
  return {
    again: `and ${more === 1 ? 'once more' : `${more} more times`}, ${durationText(totalMs)} in total`,
    totalMs,
  };
}

/** Whether the node had writes just before the period. While it is down, it cannot record its clients' attempts. */
function hadWriters({ samples }: NodeIncidentFacts, { fromUnixMs }: Period): boolean {
  return itemsDuring(samples, periodEndingAt(fromUnixMs, RECENT_WRITES_MS)).some(({ writes }) => writes);
}

/** Excludes writes that the quota or an alarm refused, because those causes report them as their own `harm`. */
const failedWrites = (sample: TimedSample) => (sample.isMemoryShort || sample.refusesPuts ? 0 : sample.failedWrites);

/** A write that its client dropped at once is not a failure of the node. */
const hasFailedWrites = (sample: TimedSample) =>
  (failedWrites(sample) ?? 0) > ((sample.callP99Ms ?? 0) < MIN_STOP_MS ? (sample.abandonedCalls ?? 0) : 0);

function failures(facts: IndexedIncidentFacts): ClientEffect[] {
  const link = chart(facts, 'failedCallsPerSecond');
  const named = (text: string, reach: EffectReach, periods: readonly Period[]) =>
    periods.map((period) => ({ ...toPeriod(period), text, reach, link }));
  const timeouts = sustainedEpisodes(facts, ({ timedOutCalls }) => timedOutCalls);
  return [
    ...named('Some writes failed', 'clients', episodesOf(facts.samples.filter(hasFailedWrites))),
    ...named('Some requests timed out', 'requests', timeouts),
    ...named('Some requests got no result', 'unattributed', risingEpisodes(facts, failedCallCount)),
  ];
}

function slowness(facts: IndexedIncidentFacts, counts: (effect: ClientEffect) => boolean): ClientEffect[] {
  const slow = (what: string, metric: 'commitP99Ms' | 'callP99Ms', reach: EffectReach) => {
    const tookMs = (sample: TimedSample) => sample[metric];
    const limitMs = anomalyThreshold(typicalValueIn(facts, tookMs), SLOW_COMMIT_THRESHOLD_MS);
    const isSlow = (sample: TimedSample) => (tookMs(sample) ?? 0) >= limitMs;
    return (
      // A stop records no latency, but does not end a slowdown.
      untilServed(facts, episodesOf(facts.samples.filter(isSlow)), limitMs)
        .filter((episode) => periodsOverlap(episode, facts.asked))
        .map((episode) => ({ ...toPeriod(episode), parts: samplesIn(facts, episode).filter(isSlow) }))
        .sort((a, b) => total(b.parts, tookMs) - total(a.parts, tookMs))
        .map(({ parts, ...period }): ClientEffect => {
          const text = `${what} took up to ${durationText(highest(parts, tookMs))}`;
          const areMostWritesSlow = reach === 'latency' && isSlowdown(facts, period);
          return { ...period, text, reach, isSlowness: true, areMostWritesSlow, link: chart(facts, metric) };
        })
        .find(counts) ?? []
    );
  };
  return [slow('Commits', 'commitP99Ms', 'latency'), slow('Requests', 'callP99Ms', 'unattributed')].flat();
}

/** Whether most writes became much slower than before. A slowdown that predates the incident is another problem. */
function isSlowdown(facts: IndexedIncidentFacts, period: Period): boolean {
  if (facts.asked.fromUnixMs - period.fromUnixMs > DETECTION_MS) return false;
  const tookMs = (sample: TimedSample) => sample.commitP50Ms;
  const beforeMs = median(samplesIn(facts, baselinePeriodBefore(period)), tookMs) ?? 0;
  const limitMs = Math.max(SLOW_COMMIT_THRESHOLD_MS.atMost, SLOWDOWN_RATIO * beforeMs);
  // The samples at the edges include healthy time, which has many more writes.
  const inner = widenPeriod(period, -SAMPLE_SKEW_MS);
  const samples = samplesIn(facts, inner).filter((sample) => periodContains(inner, sample));
  const writesOf = (some: readonly TimedSample[]) => total(some, ({ writes }) => writes);
  return writesOf(samples.filter((sample) => (tookMs(sample) ?? 0) >= limitMs)) > writesOf(samples) / 2;
}

export const commitP99MsOf = (sample: TimedSample) => sample.commitP99Ms;

export function typicalValueIn({ nodes }: IndexedIncidentFacts, figure: ValueGetter<TimedSample>): number | null {
  const recorded = nodes.flatMap(({ samples }) => samples);
  return lowerQuartile(recorded, figure);
}

/** Clients waited, and nothing was decided. */
function stalledSamples({ samples }: NodeIncidentFacts): TimedSample[] {
  return samples.filter((sample, at) => {
    const before = samples[at - 1];
    const isWanted =
      hasFailedWrites(sample) ||
      (sample.pendingRequests && before?.pendingRequests && !sample.reads) ||
      // Pending requests may be reads that still succeed. The leader's proposals are certainly writes.
      (sample.undecidedSlots && before?.undecidedSlots);
    return isWanted && sample.decidedUpTo === before?.decidedUpTo;
  });
}

function decisionsIn(facts: IndexedIncidentFacts, period: Period): TimedSample[] {
  return facts.nodes.flatMap(({ samples }) =>
    itemsDuring(samples, period).filter(
      (sample, at, all) => at > 0 && periodContains(period, sample) && sample.decidedUpTo !== all[at - 1]?.decidedUpTo,
    ),
  );
}

/** The time of a sample's longest pause. The node takes a sample as soon as a long pause is over. */
export const longestPauseIn = (sample: TimedSample) => periodEndingAt(sample.atUnixMs, sample.longestPauseMs ?? 0);

/** The times in which each node was down, frozen, without a working disk or cut off from a quorum. */
function periodsOutOfService(facts: IndexedIncidentFacts): Period[] {
  return facts.nodes.flatMap((node) => {
    const { samples, absences, standstill } = node;
    const unable = samples.filter(({ hasQuorum, isDiskFull }) => hasQuorum === 0 || isDiskFull === 1);
    const pauses = samples.map(longestPauseIn).filter((pause) => periodMs(pause) >= MIN_STOP_MS);
    const full = peerReportsAbout(node).filter(({ isDiskFull }) => isDiskFull);
    const lasting = [standstill ?? [], diskHangOf(node) ?? []].flat();
    const hangs = [
      ...samples.map(({ toUnixMs, longestSyncMs }) => periodEndingAt(toUnixMs, longestSyncMs ?? 0)),
      ...peerReportsAbout(node)
        .filter(({ heartbeats }) => heartbeats)
        .map(({ toUnixMs, syncMs }) => periodEndingAt(toUnixMs, syncMs ?? 0)),
    ].filter((sync) => periodMs(sync) >= DISK_HANGS_AFTER_MS);
    const heard = episodesOf(node.reports.filter(({ heartbeats }) => heartbeats));
    const gone =
      node.problem !== null
        ? peerReportsAbout(node).filter(
            (report) => itemsDuring(heard, report).length === 0 && hasMajorityFlightRecords(facts, report),
          )
        : [];
    return episodesOf([...hangs, ...gone, ...absences, ...unable, ...pauses, ...full, ...lasting], 100);
  });
}

/** Learners and chosen quorum sizes can make the count of nodes wrong. Decisions prove that a quorum was there. */
export function periodsWithoutMajority(facts: IndexedIncidentFacts): Period[] {
  return periodsWithNodesOut(facts, (members) => Math.ceil(members / 2))
    .flatMap((period) => betweenDecisions(facts, period))
    .filter(isNoticeable);
}

/** The times in which a cluster of at least three nodes tolerated no further failure. */
export const periodsWithoutRedundancy = (facts: IndexedIncidentFacts) =>
  periodsWithNodesOut(facts, (members) => Math.ceil(members / 2) - 1 || Infinity).filter(isNoticeable);

const knownOutOfService = new WeakMap<IndexedIncidentFacts, Period[]>();

/** The number of members changes whenever a node joins or leaves. */
function periodsWithNodesOut(facts: IndexedIncidentFacts, countOf: (members: number) => number): Period[] {
  const out = knownOutOfService.get(facts) ?? periodsOutOfService(facts);
  knownOutOfService.set(facts, out);
  const changes = facts.nodes.flatMap(({ tenure }) => [tenure.fromUnixMs, tenure.toUnixMs]).filter(Number.isFinite);
  const starts = [-Infinity, ...changes.sort((a, b) => a - b)];
  return mergePeriods(
    starts.flatMap((fromUnixMs, at) => {
      const steady = { fromUnixMs, toUnixMs: starts[at + 1] ?? Infinity };
      const members = facts.nodes.filter(({ tenure }) => periodContains(tenure, steady));
      return clipPeriods(periodsWithOverlap(countOf(members.length), out), steady);
    }),
  );
}

/** One late decision must not hide the long stop around it. */
function betweenDecisions(facts: IndexedIncidentFacts, period: Period): Period[] {
  const decisions = episodesOf(decisionsIn(facts, widenPeriod(period, -MIN_STOP_MS / 2)), 0);
  if (decisions.length === 0) return [period];
  return [period.fromUnixMs, ...decisions.map(({ toUnixMs }) => toUnixMs)]
    .map((fromUnixMs, at) => ({ fromUnixMs, toUnixMs: decisions[at]?.fromUnixMs ?? period.toUnixMs }))
    .filter(
      (quiet) => periodMs(quiet) >= PATIENCE_MS && samplesIn(facts, widenPeriod(quiet, -MIN_STOP_MS)).some(isWaitedFor),
    );
}

/** The last sample before the period that names a leader. A frozen or cut-off node records none. */
export function lastLedSampleBefore(facts: IndexedIncidentFacts, { fromUnixMs }: Period): TimedSample | undefined {
  return samplesIn(facts, periodEndingAt(fromUnixMs, RECENT_WRITES_MS))
    .filter(({ believedLeader, toUnixMs }) => believedLeader && toUnixMs <= fromUnixMs)
    .sort((a, b) => (a.leaderBallot ?? 0) - (b.leaderBallot ?? 0) || a.toUnixMs - b.toUnixMs)
    .at(-1);
}

/** The leaders from the period's start to its end, in chronological order. */
export function leadersIn(facts: IndexedIncidentFacts, period: Period): NodeIncidentFacts[] {
  const wide = widenPeriod(period, MIN_STOP_MS);
  return [lastLedSampleBefore(facts, wide) ?? [], samplesIn(facts, wide)]
    .flat()
    .sort((a, b) => (a.leaderBallot ?? 0) - (b.leaderBallot ?? 0))
    .flatMap(({ believedLeader }) => facts.nodes.find(({ memberSlot }) => memberSlot === believedLeader) ?? [])
    .filter((node, at, all) => node !== all[at - 1]);
}

interface Lead {
  readonly leaders: readonly NodeIncidentFacts[];
  /** What was wrong at that time. */
  readonly reasons: readonly DetectedCause[];
  /** The sentence has already said who the first leader was. */
  readonly isNamed: boolean;
}

/** A clause on who led. null: there is nothing to add. */
export function describeLeadership(facts: IndexedIncidentFacts, { leaders, reasons, isNamed }: Lead): string | null {
  const [first, second] = leaders;
  if (first === undefined) return null;
  if (leaders.length > 2) return `the leader changed ${leaders.length - 1} times`;
  if (second !== undefined) return `${second.name} took over leadership${isNamed ? '' : ` from ${first.name}`}`;
  if (isNamed) return null;
  const own = reasons.filter(({ nodes }) => nodes.length === 1);
  // Count only nodes that were in trouble at the same time. A rolling restart does not cost the majority.
  const [troubled = new Set<NodeIncidentFacts>()] = own
    .map((one) => new Set(own.flatMap((other) => (other === one || overlapMs(one, other) > 0 ? other.nodes : []))))
    .sort((a, b) => b.size - a.size);
  const members = membersDuring(facts, own[0] ?? facts);
  if (own.some(({ nodes }) => nodes[0] === first) || troubled.size < members.length / 2)
    return `${first.name} was the leader`;
  return `${first.name} was the leader and had to wait, because it had no majority without ${nodeNamesOf([...troubled])}`;
}
