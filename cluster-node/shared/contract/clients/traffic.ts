/**
 * Who called a node in a period, and for which keys: bounded lists, and how to merge the lists of several periods or
 * nodes.
 */
import * as z from 'zod';
import {
  applicationNameOf,
  type ClientUsage,
  type CountsByName,
  clientKey,
  clientSchema,
  clientUsageSchema,
  countFailedCalls,
  callOutcomeNames,
  sumCounts,
  type ApiUsage,
  apiUsageSchema,
} from './client-calls.ts';
import { type ClientEvent, clientEventKey, clientEventSchema } from './client-events.ts';
import { clientResourceUseSchema, peakResourceUse, sumResourceUse, topResourceUsers } from './resource-use.ts';
import { stringOf } from '../common/string-kinds.ts';

/**
 * A key's first two folders, such as "/registry/pods/". Empty: the key has no folder. null: the call names no key, or
 * the row stands for all prefixes beyond the limit of the list. It is part of a key's name: keep it out of bundles.
 */
const prefixSchema = stringOf('key').nullable();

/** How many rows of each ranking a node lists, and how many it records. */
export const MAX_LISTED_TRAFFIC_ROWS = 20;
export const MAX_RECORDED_TRAFFIC_ROWS = 3;
/** The address of a row that sums the unlisted clients of an application. */
export const OTHER_CLIENTS_ADDRESS = '*';

const requestSchema = z.object({
  /** Time from the end of the request to the end of the period. */
  agoMs: z.number(),
  method: stringOf('safe'),
  prefix: prefixSchema,
  client: clientSchema,
  outcome: z.enum(callOutcomeNames).catch('internal'),
  tookMs: z.number(),
  receivedBytes: z.number(),
  sentBytes: z.number(),
});
export type NotableRequest = z.infer<typeof requestSchema>;

export const trafficListsSchema = z.object({
  /** These three lists hold the top rows by calls, bytes and errors, sorted by calls. */
  clients: z.array(clientUsageSchema),
  methods: z.array(apiUsageSchema.extend({ method: stringOf('safe') })),
  prefixes: z.array(apiUsageSchema.extend({ prefix: prefixSchema })),
  /** Unary calls. Only the worst call is kept for each client, method and prefix. */
  slowest: z.array(requestSchema),
  largest: z.array(requestSchema),
  /** The largest holders of each resource; for a period, their peaks. Missing: not recorded. */
  holdings: z.array(clientResourceUseSchema).optional(),
});

/** How often a client compacted the history, and the highest revision at which it did so. */
const clientCompactionsSchema = clientSchema.extend({ count: z.number(), revision: z.number() });
export type ClientCompactions = z.infer<typeof clientCompactionsSchema>;

/** How often a client was involved in a conflict over a lease or a lock. */
const clientConflictSchema = clientSchema.extend({
  /**
   * `revokedLease`: it revoked a lease of another application. `lostLease`: it tried to renew a lease that had ended.
   * `heldLock`: it held a lock that another client tried to take, waited for, or gave up on.
   */
  kind: z.enum(['revokedLease', 'lostLease', 'heldLock']),
  count: z.number(),
  /** For `heldLock`, the revision that created the holder's key. It identifies one acquisition. */
  revision: z.number().optional(),
  /** For `heldLock`, the prefix of the lock. */
  prefix: prefixSchema.optional(),
});
export type ClientConflict = z.infer<typeof clientConflictSchema>;
export const clientConflictKey = (row: ClientConflict) => `${row.kind} ${row.revision} ${clientKey(row)}`;

/** Covers the `spanMs` that end at `atUnixMs`. */
export const clientTrafficSchema = trafficListsSchema.extend({
  atUnixMs: z.number(),
  spanMs: z.number(),
  /**
   * For each application, the sum of its clients that did not fit into `clients`, under `OTHER_CLIENTS_ADDRESS`. Missing if all
   * fit.
   */
  unlisted: z.array(clientUsageSchema).optional(),
  /** Missing if there were none. */
  compactions: z.array(clientCompactionsSchema).optional(),
  /** Watches and reads that failed on a compacted revision. Missing if there were none. */
  compactedCalls: z.number().optional(),
  /** Missing if there were none. */
  conflicts: z.array(clientConflictSchema).optional(),
  /** Missing if there were none. */
  events: z.array(clientEventSchema).optional(),
});
export type ClientTraffic = z.infer<typeof clientTrafficSchema>;

/** The current keys with their values, without history. Largest first. */
export const prefixSizesSchema = z.array(z.object({ prefix: prefixSchema, keys: z.number(), bytes: z.number() }));
export type PrefixSizes = z.infer<typeof prefixSizesSchema>;

type Bytes = Pick<ApiUsage, 'receivedBytes' | 'sentBytes'>;
export const totalTrafficBytes = ({ receivedBytes, sentBytes }: Bytes) => receivedBytes + sentBytes;

/** Failed and rejected calls, and refused handshakes. */
export function countClientErrors({
  calls,
  refusedHandshakes,
}: ApiUsage & Partial<Pick<ClientUsage, 'refusedHandshakes'>>): number {
  return countFailedCalls(calls) + (calls.rejected ?? 0) + (calls.limited ?? 0) + sumCounts(refusedHandshakes ?? {});
}

export const trafficRankings = {
  calls: ({ calls }: ApiUsage) => sumCounts(calls),
  bytes: totalTrafficBytes,
  errors: countClientErrors,
};

export function rankRows<Row>(rows: readonly Row[], by: (row: Row) => number): Row[] {
  return rows.toSorted((a, b) => by(b) - by(a));
}

/** The first `most` rows of each ranking. */
export function topRowsOfEachRanking<Row extends ApiUsage>(rows: readonly Row[], most: number): Row[] {
  const first = (by: (row: Row) => number) => rankRows(rows, by).slice(0, most).filter(by);
  return rankRows([...new Set(Object.values(trafficRankings).flatMap(first))], trafficRankings.calls);
}

export function addCounts<Name extends string>(a: CountsByName<Name>, b: CountsByName<Name>): CountsByName<Name> {
  const sum = { ...a };
  for (const name of Object.keys(b) as Name[]) sum[name] = (sum[name] ?? 0) + (b[name] ?? 0);
  return sum;
}

export function addApiUsage<Row extends ApiUsage>(a: Row, b: ApiUsage): Row {
  return {
    ...a,
    calls: addCounts(a.calls, b.calls),
    receivedBytes: a.receivedBytes + b.receivedBytes,
    sentBytes: a.sentBytes + b.sentBytes,
  };
}

function addClients(earlier: ClientUsage, later: ClientUsage): ClientUsage {
  return {
    ...addApiUsage(earlier, later),
    refusedHandshakes: addCounts(earlier.refusedHandshakes, later.refusedHandshakes),
    lastFailure: later.lastFailure ?? earlier.lastFailure,
  };
}

function merged<Row>(rows: readonly Row[], keyOf: (row: Row) => string | null, add: (a: Row, b: Row) => Row): Row[] {
  return [...Map.groupBy(rows, keyOf).values()].map((same) => same.reduce(add));
}

/** Merges the rows of each client. `rows` must be oldest first. */
export function mergeClientUsage(rows: readonly ClientUsage[]): ClientUsage[] {
  return merged(rows, clientKey, addClients);
}

/** One row for each client, the most frequent first. */
export function mergeClientCompactions(rows: readonly ClientCompactions[]): ClientCompactions[] {
  const add = (a: ClientCompactions, b: ClientCompactions) => ({
    ...a,
    count: a.count + b.count,
    revision: Math.max(a.revision, b.revision),
  });
  return rankRows(merged(rows, clientKey, add), ({ count }) => count);
}

export const mergeClientConflicts = (rows: readonly ClientConflict[], most = Infinity) =>
  mergeKinds(rows, clientConflictKey, most);

/** Keeps the `most` most frequent rows of each kind. */
function mergeKinds<Row extends ClientConflict | ClientEvent>(
  rows: readonly Row[],
  keyOf: (row: Row) => string,
  most: number,
): Row[] {
  const sums = merged(rows, keyOf, (a, b) => ({ ...a, count: a.count + b.count }));
  const byKind = Map.groupBy(sums, ({ kind }) => kind);
  return [...byKind.values()].flatMap((same) => rankRows(same, ({ count }) => count).slice(0, most));
}

function worstOf(requests: readonly NotableRequest[], by: (request: NotableRequest) => number): NotableRequest[] {
  const kindOf = ({ client, method, prefix }: NotableRequest) => JSON.stringify([clientKey(client), method, prefix]);
  return merged(rankRows(requests, by), kindOf, (worst) => worst);
}

/**
 * Lists the top clients, and sums the others by application. An application with many addresses can cause most of the
 * load although few of its clients are listed.
 */
function topClients(parts: readonly ClientTraffic[], most: number): Pick<ClientTraffic, 'clients' | 'unlisted'> {
  const all = mergeClientUsage(parts.flatMap(({ clients }) => clients));
  const listed = new Set(topRowsOfEachRanking(all, most));
  const rest = all.flatMap((row) =>
    listed.has(row) || !applicationNameOf(row) ? [] : { ...row, address: OTHER_CLIENTS_ADDRESS },
  );
  const unlisted = topRowsOfEachRanking(
    mergeClientUsage([...parts.flatMap((part) => part.unlisted ?? []), ...rest]),
    most,
  );
  return { clients: [...listed], ...(unlisted.length > 0 && { unlisted }) };
}

/** Adds up periods of one node. Each ranking keeps `most` rows. */
export function mergeTrafficPeriods(parts: readonly ClientTraffic[], most: number): ClientTraffic {
  const inOrder = parts.toSorted((a, b) => a.atUnixMs - b.atUnixMs);
  const atUnixMs = inOrder.at(-1)?.atUnixMs ?? 0;
  const fromUnixMs = parts.reduce((first, part) => Math.min(first, part.atUnixMs - part.spanMs), atUnixMs);
  const requests = (list: 'slowest' | 'largest') =>
    parts.flatMap((part) => part[list].map((one) => ({ ...one, agoMs: one.agoMs + atUnixMs - part.atUnixMs })));
  const methods = parts.flatMap((part) => part.methods);
  const prefixes = parts.flatMap((part) => part.prefixes);
  const compactions = mergeClientCompactions(parts.flatMap((part) => part.compactions ?? [])).slice(0, most);
  const conflicts = parts.flatMap((part) => part.conflicts ?? []);
  const events = parts.flatMap((part) => part.events ?? []);
  const compactedCalls = parts.reduce((sum, part) => sum + (part.compactedCalls ?? 0), 0);
  return {
    atUnixMs,
    spanMs: atUnixMs - fromUnixMs,
    ...topClients(inOrder, most),
    methods: topRowsOfEachRanking(
      merged(methods, ({ method }) => method, addApiUsage),
      most,
    ),
    prefixes: topRowsOfEachRanking(
      merged(prefixes, ({ prefix }) => prefix, addApiUsage),
      most,
    ),
    slowest: worstOf(requests('slowest'), ({ tookMs }) => tookMs).slice(0, most),
    largest: worstOf(requests('largest'), totalTrafficBytes).slice(0, most),
    ...(compactions.length > 0 && { compactions }),
    ...(conflicts.length > 0 && { conflicts: mergeClientConflicts(conflicts, most) }),
    ...(events.length > 0 && { events: mergeKinds(events, clientEventKey, most) }),
    ...(compactedCalls > 0 && { compactedCalls }),
    ...(parts.some(({ holdings }) => holdings) && {
      holdings: topResourceUsers(peakResourceUse(holdingsIn(parts)), most),
    }),
  };
}

const holdingsIn = (parts: readonly ClientTraffic[]) => parts.flatMap(({ holdings = [] }) => holdings);

/** Adds up several nodes, each with its periods. */
export function mergeNodesTraffic(nodes: readonly (readonly ClientTraffic[])[], most: number): ClientTraffic {
  const all = mergeTrafficPeriods(nodes.flat(), most);
  const peaks = nodes.flatMap((parts) => peakResourceUse(holdingsIn(parts)));
  return all.holdings ? { ...all, holdings: topResourceUsers(sumResourceUse(peaks), most) } : all;
}
