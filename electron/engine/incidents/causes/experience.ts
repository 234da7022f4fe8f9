/** What clients experienced: when it lasted, and which client it happened to. */
import {
  applicationNameOf,
  type Client,
  clientName,
  countFailedCalls,
  isConsoleClient,
  callOutcomeNames,
} from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { ClientEvent, ClientEventKind } from '../../../../cluster-node/shared/contract/clients/client-events.ts';
import { OTHER_CLIENTS_ADDRESS, rankRows } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import {
  arePersistent,
  CLIENT_RETRY_GAP_MS,
  MIN_REPEATED_FAILURES,
} from '../../../../cluster-node/shared/judgement/detectors/lasting-failures.ts';
import type { IncidentClientImpact } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';
import {
  maxSumRun,
  periodContains,
  itemsDuring,
  periodEndingAt,
  uncoveredPeriods,
  periodMs,
  toPeriod,
} from '../../../shared/periods.ts';
import { type ValueGetter, highest, median, total } from '../../../shared/statistics.ts';
import { trafficInPeriod } from './culprits.ts';
import {
  BASELINE_PERIOD_MS,
  type IndexedIncidentFacts,
  repeatedEpisodes,
  type TimedSample,
  samplesIn,
} from './facts.ts';
import { mainLoadSource, withUnlistedClients } from './load-source.ts';

const BASELINE_MS = 15_000;
const RISE_RATIO = 4;
const DROPPED_RATIO = 0.75;
const MAX_CLIENTS = 10;

const errorFigures = callOutcomeNames
  .filter((name) => name !== 'ok' && name !== 'cancelled')
  .map((name) => `${name}Calls` as const);

/** Requests that ended without a result, for whatever reason. An abandoned request is either timed out or cancelled. */
export function failedCallCount(sample: TimedSample): number | null {
  if (sample.okCalls === null) return null;
  const leftEarly = Math.min(
    sample.cancelledCalls ?? 0,
    Math.max(0, (sample.abandonedCalls ?? 0) - (sample.timedOutCalls ?? 0)),
  );
  return total(errorFigures, (name) => sample[name]) + leftEarly + (sample.abandonedLockWaits ?? 0);
}

/** The sum over all nodes, per second. */
export function totalRateIn(
  { nodes }: Pick<IndexedIncidentFacts, 'nodes'>,
  period: Period,
  figure: ValueGetter<TimedSample>,
): number {
  return total(nodes, (node) => {
    const samples = itemsDuring(node.samples, period);
    return (total(samples, figure) * 1000) / Math.max(1, total(samples, periodMs));
  });
}

export const baselinePeriodBefore = ({ fromUnixMs }: Period) => periodEndingAt(fromUnixMs - 1, BASELINE_MS);

/** Whether clients were served just before the period, and much less during it. */
export function hasServiceDropped(facts: IndexedIncidentFacts, period: Period): boolean {
  const rateIn = (when: Period) => totalRateIn(facts, when, (one) => one.servedClients && one.okCalls);
  const before = rateIn(baselinePeriodBefore(period));
  return before * (BASELINE_MS / 1000) >= MIN_REPEATED_FAILURES && rateIn(period) < DROPPED_RATIO * before;
}

/** Whether requests timed out, however few, although none did just before. */
export function hasNewTimeouts(facts: IndexedIncidentFacts): boolean {
  const hasAny = (period: Period) => samplesIn(facts, period).some(({ timedOutCalls }) => timedOutCalls);
  return hasAny(facts.asked) && !hasAny(baselinePeriodBefore(facts.asked));
}

/** The episodes in which the nodes kept counting something. */
export function sustainedEpisodes(
  facts: IndexedIncidentFacts,
  figure: ValueGetter<TimedSample>,
  gapMs = CLIENT_RETRY_GAP_MS,
) {
  return repeatedEpisodes(facts, figure, gapMs).filter(
    (one) => arePersistent(one.count, periodMs(one)) && one.parts.length >= MIN_REPEATED_FAILURES,
  );
}

/** For something that also happens in normal operation: the episodes in which it was far more frequent than before. */
export function risingEpisodes(facts: IndexedIncidentFacts, figure: ValueGetter<TimedSample>) {
  const firstUnixMs = Math.min(...facts.nodes.map(({ samples }) => samples[0]?.fromUnixMs ?? Infinity));
  const oldest = periodEndingAt(firstUnixMs + BASELINE_MS, BASELINE_MS);
  const above = (baseline: Period) => {
    const limit = RISE_RATIO * (highest(facts.nodes, (node) => totalRateIn({ nodes: [node] }, baseline, figure)) ?? 0);
    const unusual = (sample: TimedSample) =>
      ((figure(sample) ?? 0) * 1000) / sample.spanMs > limit ? figure(sample) : 0;
    return sustainedEpisodes(facts, unusual, CLIENT_RETRY_GAP_MS / 2)
      .flatMap((episode) => phasesOf(facts, episode, unusual))
      .filter(
        (rise) =>
          rise.toUnixMs > facts.fromUnixMs &&
          totalRateIn(facts, rise, figure) > RISE_RATIO * totalRateIn(facts, baseline, figure),
      );
  };
  // A single baseline period may have been quiet by chance, so also compare with the median of several.
  const isAtypical = (rise: Period) => {
    const length = Math.floor(Math.min(BASELINE_PERIOD_MS, rise.fromUnixMs - firstUnixMs) / BASELINE_MS);
    const earlier = Array.from({ length }, (_, at) =>
      periodEndingAt(rise.fromUnixMs - 1 - at * BASELINE_MS, BASELINE_MS),
    );
    return (
      totalRateIn(facts, rise, figure) >
      (RISE_RATIO / 2) * (median(earlier, (one) => totalRateIn(facts, one, figure)) ?? 0)
    );
  };
  // If the period starts in the middle of the problem, only the start of the record shows what is normal.
  const recent = above(baselinePeriodBefore(facts));
  return recent.length > 0 ? recent : above(oldest).filter(isAtypical);
}

/** Separates the core of an episode from much weaker times around it, so that noise does not prolong a problem. */
function phasesOf(facts: IndexedIncidentFacts, episode: Period, figure: ValueGetter<TimedSample>) {
  const samples = samplesIn(facts, episode).sort((a, b) => a.toUnixMs - b.toUnixMs);
  const weakRate = total(samples, figure) / total(samples, periodMs) / RISE_RATIO;
  const core = maxSumRun(samples, (sample) => (figure(sample) ?? 0) - weakRate * sample.spanMs) ?? episode;
  return [core, ...uncoveredPeriods(episode, [core])].flatMap((phase) =>
    sustainedEpisodes(facts, (sample) => (periodContains(phase, sample) ? figure(sample) : 0)),
  );
}

/** Returns the client events in the period. Without `kinds`, those of every kind. */
export function clientEventsIn({ nodes }: IndexedIncidentFacts, period: Period, ...kinds: ClientEventKind[]) {
  return nodes
    .flatMap(({ traffic }) => itemsDuring(traffic, period))
    .flatMap((window) => (window.events ?? []).map((row) => ({ ...row, ...toPeriod(window) })))
    .filter((row) => kinds.length === 0 || kinds.some((kind) => kind === row.kind));
}

export const eventCountOf = ({ count }: { readonly count: number }) => count;

/** The client and the prefix that have more than half of the events. `othersCount`: the events that are not those of `who`. */
export function dominantClient(rows: readonly ClientEvent[]) {
  const source = mainLoadSource(rows, eventCountOf);
  const client = source?.name ?? null;
  const othersCount = total(rows, eventCountOf) - total(source?.rows ?? rows, eventCountOf);
  const byPrefix = [...Map.groupBy(rows, (row) => row.prefix)];
  const [prefix] = byPrefix.find(([, same]) => total(same, eventCountOf) > total(rows, eventCountOf) / 2) ?? [];
  return { client, othersCount, prefix, who: client ?? 'clients', under: prefix ? ` under "${prefix}"` : '' };
}

/** `text`, if every node counted these events and there were none. */
export const textIfNoClientEvents = (
  { samples }: IndexedIncidentFacts,
  kinds: readonly (keyof TimedSample)[],
  text: string,
) => (samples.every((sample) => kinds.every((kind) => sample[kind] === 0)) ? text : null);

/** A row that sums an application's unlisted clients gets the name of its only known client, or else of the application. */
function createClientNamer({ nodes }: IndexedIncidentFacts): (client: Client) => string {
  const listed = nodes.flatMap(({ traffic }) => traffic.flatMap(({ clients }) => clients));
  const byApplication = Map.groupBy(listed, applicationNameOf);
  return (client) => {
    if (client.address !== OTHER_CLIENTS_ADDRESS) return clientName(client);
    const application = applicationNameOf(client);
    const [only = application, ...more] = new Set(byApplication.get(application)?.map(clientName));
    return more.length === 0 ? only : `other clients of ${application}`;
  };
}

/** The clients that fared worst over the whole period. One name can have several rows, such as with and without a user. */
export function clientExperiencesIn(facts: IndexedIncidentFacts, period: Period): IncidentClientImpact[] {
  const { clients, events = [] } = withUnlistedClients(trafficInPeriod(facts.nodes, period));
  const nameOf = createClientNamer(facts);
  const isCounted = facts.samples.some(({ abandonedCalls }) => abandonedCalls !== null);
  const names = new Set([...clients, ...events].filter((one) => !isConsoleClient(one)).map(nameOf));
  const rows = [...names].map((client) => {
    const own = clients.filter((one) => nameOf(one) === client);
    const sum = (...kinds: ClientEventKind[]) =>
      isCounted
        ? total(events, (one) =>
            clientName(one) === client && kinds.some((kind) => kind === one.kind) ? one.count : 0,
          )
        : null;
    const counts = {
      failed: total(own, ({ calls }) => countFailedCalls(calls)),
      rejected: total(own, ({ calls }) => (calls.rejected ?? 0) + (calls.limited ?? 0)),
      abandoned: sum('abandonedCalls', 'abandonedLockWaits'),
      failedComparisons: sum('failedComparisons'),
      busyLocks: sum('busyLocks'),
      lockWaitSeconds: sum('lockWaitSeconds'),
    };
    return { row: { client, ...counts }, count: total(Object.values(counts), (count) => count) };
  });
  return rankRows(rows.filter(eventCountOf), eventCountOf)
    .slice(0, MAX_CLIENTS)
    .map(({ row }) => row);
}

/** What the records say about the clients of an effect for which `clientExperiencesIn` names none. */
export function describeUnnamedClients(facts: IndexedIncidentFacts, effect: Period): string {
  const { clients, events = [] } = trafficInPeriod(facts.nodes, effect);
  const failing = [
    ...clients.filter(({ calls }) => countFailedCalls(calls) > 0),
    ...events.filter(({ kind }) => kind === 'abandonedCalls'),
  ];
  if (failing.some(isConsoleClient))
    return "Synod's own requests failed, such as those of a drill or a backup. No failure of another client was recorded.";
  const touching = samplesIn(facts, effect);
  if (total(touching, failedCallCount) > 0) return 'Requests failed, but the records do not name their clients.';
  // The samples at the edges include healthy time.
  const samples = touching.filter((sample) => sample.okCalls !== null && periodContains(effect, sample));
  if (samples.length === 0) return 'It is unknown which clients were affected.';
  return total(samples, ({ okCalls }) => okCalls) > 0
    ? 'No failed request was recorded in that time. Clients that reached no node are unknown.'
    : 'No request was recorded in that time. Clients that reached no node are unknown.';
}
