/** What clients experienced: when it lasted, and which client it happened to. */
import {
  clientName,
  failuresIn,
  isConsole,
  outcomeNames,
} from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { ClientEvent, ClientEventKind } from '../../../../cluster-node/shared/contract/clients/client-events.ts';
import { ranked } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { ClientExperience } from '../../../contract/causes.ts';
import type { Period } from '../../../contract/period.ts';
import { bestRun, contains, during, endingAt, gapsIn, lengthOf, periodOf } from '../../../shared/periods.ts';
import { type Figure, highest, median, total } from '../../../shared/statistics.ts';
import { trafficIn } from './culprits.ts';
import { BEFORE_MS, type IndexedFacts, RETRY_MS, repeatedIn, type Sample, samplesIn } from './facts.ts';
import { mainSource } from './load-source.ts';

/** Less also happens in a healthy cluster, such as when a client restarts. */
const LASTING = { count: 5, ms: 8000, samples: 3 };
const BASELINE_MS = 15_000;
const RISE_RATIO = 4;
const MAX_CLIENTS = 5;

const errorFigures = outcomeNames
  .filter((name) => name !== 'ok' && name !== 'cancelled')
  .map((name) => `${name}Calls` as const);

/** Requests that ended without a result, for whatever reason. An abandoned request is either timed out or cancelled. */
export function failedCalls(sample: Sample): number | null {
  if (sample.okCalls === null) return null;
  const leftEarly = Math.min(
    sample.cancelledCalls ?? 0,
    Math.max(0, (sample.abandonedCalls ?? 0) - (sample.timedOutCalls ?? 0)),
  );
  return total(errorFigures, (name) => sample[name]) + leftEarly + (sample.abandonedLockWaits ?? 0);
}

/** The sum over all nodes, per second. */
export function rateIn({ nodes }: IndexedFacts, period: Period, figure: Figure<Sample>): number {
  return total(nodes, (node) => {
    const samples = during(node.samples, period);
    return (total(samples, figure) * 1000) / Math.max(1, total(samples, lengthOf));
  });
}

export const justBefore = ({ fromUnixMs }: Period) => endingAt(fromUnixMs - 1, BASELINE_MS);

/** Whether requests timed out, however few, although none did just before. */
export function hasNewTimeouts(facts: IndexedFacts): boolean {
  const hasAny = (period: Period) => samplesIn(facts, period).some(({ timedOutCalls }) => timedOutCalls);
  return hasAny(facts.asked) && !hasAny(justBefore(facts.asked));
}

/** The episodes in which the nodes kept counting something. */
export function lastingIn(facts: IndexedFacts, figure: Figure<Sample>, gapMs = RETRY_MS) {
  return repeatedIn(facts, figure, gapMs).filter(
    (one) => one.count >= LASTING.count && lengthOf(one) >= LASTING.ms && one.parts.length >= LASTING.samples,
  );
}

/** For something that also happens in normal operation: the episodes in which it was far more frequent than before. */
export function risesIn(facts: IndexedFacts, figure: Figure<Sample>) {
  const firstUnixMs = Math.min(...facts.nodes.map(({ samples }) => samples[0]?.fromUnixMs ?? Infinity));
  const oldest = endingAt(firstUnixMs + BASELINE_MS, BASELINE_MS);
  const above = (baseline: Period) => {
    const limit =
      RISE_RATIO * (highest(facts.nodes, (node) => rateIn({ ...facts, nodes: [node] }, baseline, figure)) ?? 0);
    const unusual = (sample: Sample) => (((figure(sample) ?? 0) * 1000) / sample.spanMs > limit ? figure(sample) : 0);
    return lastingIn(facts, unusual, RETRY_MS / 2)
      .flatMap((episode) => phasesOf(facts, episode, unusual))
      .filter(
        (rise) =>
          rise.toUnixMs > facts.fromUnixMs &&
          rateIn(facts, rise, figure) > RISE_RATIO * rateIn(facts, baseline, figure),
      );
  };
  // One baseline may have been quiet by chance.
  const isAtypical = (rise: Period) => {
    const length = Math.floor(Math.min(BEFORE_MS, rise.fromUnixMs - firstUnixMs) / BASELINE_MS);
    const earlier = Array.from({ length }, (_, at) => endingAt(rise.fromUnixMs - 1 - at * BASELINE_MS, BASELINE_MS));
    return rateIn(facts, rise, figure) > (RISE_RATIO / 2) * (median(earlier, (one) => rateIn(facts, one, figure)) ?? 0);
  };
  // If the period starts in the middle of the problem, only the start of the record shows what is normal.
  const recent = above(justBefore(facts));
  return recent.length > 0 ? recent : above(oldest).filter(isAtypical);
}

/** Separates the core of an episode from much weaker times around it, so that noise does not prolong a problem. */
function phasesOf(facts: IndexedFacts, episode: Period, figure: Figure<Sample>) {
  const samples = samplesIn(facts, episode).sort((a, b) => a.toUnixMs - b.toUnixMs);
  const weakRate = total(samples, figure) / total(samples, lengthOf) / RISE_RATIO;
  const core = bestRun(samples, (sample) => (figure(sample) ?? 0) - weakRate * sample.spanMs) ?? episode;
  return [core, ...gapsIn(episode, [core])].flatMap((phase) =>
    lastingIn(facts, (sample) => (contains(phase, sample) ? figure(sample) : 0)),
  );
}

/** Without `kinds`, all of them. */
export function clientEventsIn({ nodes }: IndexedFacts, period: Period, ...kinds: ClientEventKind[]) {
  return nodes
    .flatMap(({ traffic }) => during(traffic, period))
    .flatMap((window) => (window.events ?? []).map((row) => ({ ...row, ...periodOf(window) })))
    .filter((row) => kinds.length === 0 || kinds.some((kind) => kind === row.kind));
}

export const countOf = ({ count }: { readonly count: number }) => count;

/** The client and the prefix that have more than half of the events. */
export function mainParty(rows: readonly ClientEvent[]) {
  const client = mainSource(rows, countOf)?.name ?? null;
  const byPrefix = [...Map.groupBy(rows, (row) => row.prefix)];
  const [prefix] = byPrefix.find(([, same]) => total(same, countOf) > total(rows, countOf) / 2) ?? [];
  return { client, prefix, who: client ?? 'clients', under: prefix ? ` under "${prefix}"` : '' };
}

/** `text`, if every node counted these events and there were none. */
export const ifNone = ({ samples }: IndexedFacts, kinds: readonly (keyof Sample)[], text: string) =>
  samples.every((sample) => kinds.every((kind) => sample[kind] === 0)) ? text : null;

/** The clients that fared worst over the whole period. */
export function experiencesIn(facts: IndexedFacts, period: Period): ClientExperience[] {
  const { clients, events = [] } = trafficIn(facts.nodes, period);
  const isCounted = facts.samples.some(({ abandonedCalls }) => abandonedCalls !== null);
  const names = new Set([...clients, ...events].filter((one) => !isConsole(one)).map(clientName));
  const rows = [...names].map((client) => {
    const { calls = {} } = clients.find((one) => clientName(one) === client) ?? {};
    const sum = (...kinds: ClientEventKind[]) =>
      isCounted
        ? total(events, (one) =>
            clientName(one) === client && kinds.some((kind) => kind === one.kind) ? one.count : 0,
          )
        : null;
    const counts = {
      failed: failuresIn(calls),
      rejected: (calls.rejected ?? 0) + (calls.limited ?? 0),
      abandoned: sum('abandonedCalls', 'abandonedLockWaits'),
      failedComparisons: sum('failedComparisons'),
      busyLocks: sum('busyLocks'),
      lockWaitSeconds: sum('lockWaitSeconds'),
    };
    return { row: { client, ...counts }, count: total(Object.values(counts), (count) => count) };
  });
  return ranked(rows.filter(countOf), countOf)
    .slice(0, MAX_CLIENTS)
    .map(({ row }) => row);
}
