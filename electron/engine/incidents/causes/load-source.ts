/** Finds the client behind a load, and the limit that ends it. */
import {
  type Client,
  clientKey,
  clientName,
  clientIdentityOf,
  isConsoleClient,
  clientSelectorsOf,
  type ApiUsage,
} from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  OTHER_CLIENTS_ADDRESS,
  trafficRankings,
  type ClientTraffic,
} from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { ClientDemand } from '../../../../cluster-node/shared/judgement/causes/description.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { periodEndingAt, periodMs } from '../../../shared/periods.ts';
import { total } from '../../../shared/statistics.ts';
import type { DetectedCause } from './cause.ts';
import { trafficInPeriod } from './culprits.ts';
import {
  type IndexedIncidentFacts,
  type NodeIncidentFacts,
  repeatedEpisodes,
  type TimedSample,
  TRAFFIC_WINDOW_MS,
} from './facts.ts';

/** What a client sent in this time before a load is its usual traffic. */
const BASELINE_MS = 60_000;
/** An increase below this share of all traffic is normal variation. */
const MIN_RISE_RATIO = 0.1;
const MAX_ADVISED_RATE = 100;
/** A client that transfers this much may overload a node with few requests. */
export const HEAVY_CLIENT_BYTES_PER_SECOND = 2e6;

type Row = ClientTraffic['clients'][number];

export interface LoadSource<One extends Client = Row> {
  /** The name that selects this client in a limit. */
  readonly name: string;
  readonly rows: readonly One[];
}

/**
 * The application that has more than half of the total. It is named with its address if one address has nearly all.
 * Nodes record only the busiest clients, so `whole` gives the total including the others.
 */
export function mainLoadSource<One extends Client>(
  rows: readonly One[],
  by: (row: One) => number,
  whole = 0,
): LoadSource<One> | null {
  const named = rows.filter(({ address }) => address !== '');
  for (const [application, same] of Map.groupBy(named, clientIdentityOf)) {
    if (total(same, by) <= Math.max(whole, total(rows, by)) / 2) continue;
    const main = same.find((row) => row.address !== OTHER_CLIENTS_ADDRESS && by(row) >= 0.8 * total(same, by));
    return main ? { name: clientName(main), rows: [main] } : { name: application, rows: same };
  }
  return null;
}

/** Compares each client's increase, so that a client that has always been busy is not blamed. */
export function loadSourceOfRise(
  nodes: readonly NodeIncidentFacts[],
  period: Period,
  by: (row: ApiUsage) => number,
  minRiseRatio = MIN_RISE_RATIO,
): LoadSource | null {
  // End the baseline one window early, because the last traffic list before the load may already include some of it.
  const before = withUnlistedClients(
    trafficInPeriod(nodes, periodEndingAt(period.fromUnixMs - TRAFFIC_WINDOW_MS, BASELINE_MS)),
  );
  const now = withUnlistedClients(trafficInPeriod(nodes, period));
  const rise = riseOf(before, now, by);
  if (total(now.clients, rise) < minRiseRatio * total(now.clients, by)) return null;
  const usualTotal = before.spanMs > 0 ? (total(before.methods, by) * now.spanMs) / before.spanMs : 0;
  const source = mainLoadSource(now.clients, rise, total(now.methods, by) - usualTotal);
  return source && !isRetrying(source) ? source : null;
}

/** Traffic that only moves between the addresses of one application is not an increase. */
function riseOf(before: ClientTraffic, now: ClientTraffic, by: (row: ApiUsage) => number): (row: Row) => number {
  const scaled = (row: Row) => (by(row) * now.spanMs) / before.spanMs;
  const usual = new Map(before.clients.map((row) => [clientKey(row), scaled(row)]));
  const gain = (row: Row) => Math.max(0, by(row) - (usual.get(clientKey(row)) ?? 0));
  const [earlier, later] = [Map.groupBy(before.clients, clientIdentityOf), Map.groupBy(now.clients, clientIdentityOf)];
  return (row) => {
    const rows = later.get(clientIdentityOf(row)) ?? [];
    const net = total(rows, by) - total(earlier.get(clientIdentityOf(row)) ?? [], scaled);
    return net > 0 && gain(row) > 0 ? (gain(row) * net) / total(rows, gain) : 0;
  };
}

/** Adds the totals of the clients that are not listed individually. */
export function withUnlistedClients(traffic: ClientTraffic): ClientTraffic {
  return { ...traffic, clients: [...traffic.clients, ...(traffic.unlisted ?? [])] };
}

/** Whether most of the client's requests failed because the cluster was unavailable, so its load is an effect. */
function isRetrying({ rows }: LoadSource): boolean {
  return total(rows, ({ calls }) => calls.unavailable ?? 0) > total(rows, admittedCalls) / 2;
}

export const clientBytes = ({ receivedBytes, sentBytes, spanMs }: TimedSample) =>
  (((receivedBytes ?? 0) + (sentBytes ?? 0)) * 1000) / spanMs;
export const bytesReceived = ({ receivedBytes }: { readonly receivedBytes: number }) => receivedBytes;

/** Requests that a limit refuses are not load. */
export const admittedCalls = (row: ApiUsage) => trafficRankings.calls(row) - (row.calls.limited ?? 0);

export function loadSourceOfClient(client: Client, { clients }: ClientTraffic): LoadSource {
  return { name: clientName(client), rows: clients.filter((row) => clientKey(row) === clientKey(client)) };
}

export const requestRate = ({ rows }: LoadSource, period: Period) =>
  (total(rows, trafficRankings.calls) * 1000) / periodMs(period);

const METHOD_FIXES = new Map([
  ['Auth/Authenticate', 'make it reuse its token and wait before it retries'],
  ['Maintenance/Snapshot', 'make it take snapshots less often and one at a time, and wait before it retries'],
]);

/** What to change in a client, if most of the traffic uses a method to which the general advice does not apply. */
export function adviceForDominantMethod({ methods }: ClientTraffic, by: (row: ApiUsage) => number): string | undefined {
  const main = methods.find((row) => by(row) > total(methods, by) / 2);
  const fix = main && METHOD_FIXES.get(main.method);
  const hasWrongPassword =
    main?.method === 'Auth/Authenticate' && (main.calls.unauthenticated ?? 0) > (main.calls.ok ?? 0);
  return hasWrongPassword ? `check its password, and ${fix}` : fix;
}

/** The times in which an operator's limit delayed or refused requests, and whose. */
export function rateLimitedPeriods(facts: IndexedIncidentFacts) {
  const countIn = (sample: TimedSample) => (sample.limitedCalls ?? 0) + (sample.delayedCalls ?? 0);
  return repeatedEpisodes(facts, countIn).map((episode) => {
    const { clients, events = [] } = trafficInPeriod(facts.nodes, episode);
    const source =
      mainLoadSource(clients, ({ calls }) => calls.limited ?? 0) ??
      mainLoadSource(events, (row) => (row.kind === 'delayedCalls' ? row.count : 0));
    return { ...episode, source };
  });
}

/** Adds what the records know about the cluster and its clients. */
export function causeDetailsOf(facts: IndexedIncidentFacts, found: DetectedCause): DetectedCause['details'] {
  const { details } = found;
  if (!details?.demand) return details;
  const holdings = facts.nodes.flatMap(({ traffic }) => traffic.flatMap((window) => window.holdings ?? []));
  const apiServers = holdings.filter(({ isKubernetes }) => isKubernetes);
  const { client = '' } = details.demand;
  const isEndedByLimit =
    !facts.goesOn(found) &&
    rateLimitedPeriods(facts).some(
      ({ fromUnixMs, source }) =>
        fromUnixMs > found.fromUnixMs &&
        Math.abs(fromUnixMs - found.toUnixMs) <= 2 * TRAFFIC_WINDOW_MS &&
        source?.rows.some((row) => clientSelectorsOf(row).includes(client)),
    );
  return { ...details, demand: { ...details.demand, settings: facts.settings, apiServers, isEndedByLimit } };
}

/** The advised rate is a tenth of the rate at which the client was served. */
export function clientDemandOf(source: LoadSource | null, period: Period, fix: ClientDemand['fix']): ClientDemand {
  if (source === null) return { resource: 'requests', fix };
  const servedRate = (total(source.rows, ({ calls }) => calls.ok ?? 0) * 1000) / periodMs(period);
  // If the client sends only a few costly requests, a rate limit does not help, so advise blocking it (rate 0).
  const rate =
    requestRate(source, period) < 5 ? 0 : Math.min(MAX_ADVISED_RATE, Math.max(1, Math.round(servedRate / 10)));
  return { resource: 'requests', client: source.name, isConsole: source.rows.some(isConsoleClient), rate, fix };
}
