/**
 * The clients that a cluster serves today, and what they rely on. Every change that could refuse clients judges by this.
 * A running node knows them since its start. The traffic lists, which hold only the busiest clients, cover the time before.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Client,
  clientKey,
  clientName,
  isConsoleClient,
  sumCounts,
} from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  type CertificateInUse,
  type ClientNeeds,
  type KeyUse,
  RECENT_CLIENT_MS,
  rightsNeededFor,
  type ServedClient,
} from '../../../../cluster-node/shared/contract/clients/needs.ts';
import {
  type ClientTraffic,
  MAX_LISTED_TRAFFIC_ROWS,
} from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import { formatList, pluralize } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { StoredMember } from '../../state/store/records.ts';
import type { ClusterStatus } from '../status/cluster-status.ts';
import { type ClientListsDeps, fetchLastMinuteTraffic, fetchRecordedTraffic } from './client-lists.ts';

/** A node that hangs must not hold up a change. */
const PATIENCE_MS = 5000;
const LOGIN = 'Auth/Authenticate';
const WATCH = 'Watch/Watch';
const RENEWAL = 'Lease/LeaseKeepAlive';
const WRITES = new Set(['KV/Put', 'KV/DeleteRange', 'KV/Txn']);
/** The shortest encoding of an entry in a transaction's lists. */
const MIN_TXN_OP_BYTES = 5;
const OPEN_TO_ALL = new Set([
  LOGIN,
  'Auth/AuthStatus',
  'Maintenance/Status',
  'Maintenance/Alarm',
  'Cluster/MemberList',
  'Health/Check',
]);
const MAX_NAMED = 3;

export interface RecentClient extends ServedClient {
  /** As far as the traffic lists have counted them. */
  readonly calls: number;
  /** The nodes that have served it. */
  readonly nodeIds: readonly string[];
}

export interface RecentClients {
  readonly clients: readonly RecentClient[];
  /** null: a running node does not tell, or no node runs. */
  readonly certificates: readonly CertificateInUse[] | null;
  /** Addresses. null: as for `certificates`. */
  readonly metricsClients: readonly string[] | null;
  /** The nodes that answer now. */
  readonly runningNodeIds: readonly string[];
  /** False: clients that work today may be missing. */
  readonly isComplete: boolean;
  /** Sentences about gaps, including harmless ones. */
  readonly doubts: readonly string[];
}

/** What one node knows. null: it could not be read. */
export interface NodeClients {
  readonly nodeId: string;
  /** It serves clients, by its own report or by its peers' reports. */
  readonly isWorking: boolean;
  readonly needs: ClientNeeds | null;
  readonly lastMinute: ClientTraffic | null;
  readonly recorded: readonly ClientTraffic[] | null;
  readonly notKnown: readonly string[];
}

/** Throws FailureError `notFound`. */
export async function fetchRecentClients(deps: ClientListsDeps, status: ClusterStatus): Promise<RecentClients> {
  const { clusterId } = status.cluster;
  const working = new Set([...status.working, ...status.vouchedFor]);
  const members = deps.store.listMembers(deps.store.cluster(clusterId).clusterId);
  const toUnixMs = deps.clock();
  const [records, live] = await Promise.all([
    fetchRecordedTraffic(deps, members, { clusterId, fromUnixMs: toUnixMs - RECENT_CLIENT_MS, toUnixMs }),
    Promise.all(members.map((member) => askNode(deps, member))),
  ]);
  const recordOf = (name: string) => records.find((one) => one.name === name)?.traffic ?? null;
  return recentClientsOf(
    live.map(({ name, memberSlot, ...node }) => ({
      ...node,
      isWorking: working.has(memberSlot),
      recorded: recordOf(name),
    })),
    toUnixMs,
  );
}

async function askNode(deps: ClientListsDeps, member: StoredMember) {
  const { name, hostId, nodeId, memberSlot } = member;
  const asked = deps.agents.call(hostId, 'clientNeeds', { nodeId }).catch(() => null);
  const [needs, { traffic, notKnown }] = await Promise.all([
    Promise.race([asked, sleep(PATIENCE_MS, null, { ref: false })]),
    fetchLastMinuteTraffic(deps, member),
  ]);
  return {
    name,
    nodeId,
    memberSlot,
    needs,
    lastMinute: traffic?.[0] ?? null,
    notKnown: needs === null ? notKnown : [],
  };
}

/** Pure. */
export function recentClientsOf(nodes: readonly NodeClients[], nowUnixMs: number): RecentClients {
  const running = nodes.filter(({ needs, lastMinute: lists }) => needs ?? lists);
  const told = running.flatMap(({ needs }) => needs ?? []);
  const isTold = told.length > 0 && told.length === running.length;
  const isCut = running.some(({ needs, lastMinute: lists }) => needs?.isCut ?? (lists !== null && isFull(lists)));
  // A client stays with one node, so the others know nothing about the clients of a node that the console cannot reach.
  const isAnyUnread = nodes.some((node) => node.isWorking && !running.includes(node));
  const lists = nodes.map(({ recorded: all, lastMinute: last }) => ({ all: all ?? [], last: last ? [last] : [] }));
  const callsIn = (periods: readonly ClientTraffic[]) =>
    Map.groupBy(
      periods.flatMap(({ clients }) => clients),
      clientKey,
    );
  const counts = [callsIn(lists.flatMap(({ all }) => all)), callsIn(lists.flatMap(({ last }) => last))];
  const knownWatchers = new Set(
    told
      .flatMap(({ clients }) => clients)
      .filter(({ uses }) => uses.some(({ method, prefix }) => method === WATCH && prefix !== null))
      .map(({ client }) => clientKey(client)),
  );
  const rows = nodes.flatMap((node) =>
    servedBy(node, nowUnixMs, knownWatchers).map((row) => ({ ...row, nodeId: node.nodeId })),
  );
  const clients = [...Map.groupBy(rows, ({ client }) => clientKey(client))].map(([key, same]): RecentClient => {
    const [{ client }] = same as [ServedClient & { nodeId: string }];
    const uses = new Map(same.flatMap((row) => row.uses).map((use) => [`${use.method} ${use.prefix}`, use]));
    const sums = counts.map((byClient) =>
      (byClient.get(key) ?? []).reduce((sum, row) => sum + sumCounts(row.calls), 0),
    );
    return {
      client,
      isConnected: same.some(({ isConnected }) => isConnected),
      uses: withRenewedKeys([...uses.values()]),
      requestBytes: same.reduce((most, row) => Math.max(most, row.requestBytes), 0),
      txnOps: same.reduce((most, row) => Math.max(most, row.txnOps), 0),
      calls: Math.max(...sums),
      hasLoggedIn: same.some(({ hasLoggedIn }) => hasLoggedIn),
      nodeIds: [...new Set(same.map(({ nodeId }) => nodeId))],
    };
  });
  return {
    clients,
    certificates: isTold ? told.flatMap(({ certificates }) => certificates) : null,
    metricsClients: isTold ? [...new Set(told.flatMap(({ metricsClient }) => metricsClient ?? []))] : null,
    runningNodeIds: running.map(({ nodeId }) => nodeId),
    isComplete: !isCut && !isAnyUnread && (running.length > 0 || nodes.some((node) => node.recorded !== null)),
    doubts: [
      ...nodes.flatMap(({ notKnown }) => notKnown).map((text) => `The list of clients may be incomplete: ${text}`),
      ...(isCut ? ['The nodes list only some of their clients, so there may be more.'] : []),
    ],
  };
}

/** A renewal needs the permission to write the lease's keys, which the client may have written before the nodes started. */
function withRenewedKeys(uses: KeyUse[]): KeyUse[] {
  const knowsWrites = uses.some((use) => use.prefix !== null && rightsNeededFor(use).includes('write'));
  const renews = uses.some(({ method }) => method === RENEWAL);
  return renews && !knowsWrites ? [...uses, { method: 'KV/Put', prefix: '' }] : uses;
}

const isFull = ({ clients, holdings = [] }: ClientTraffic) =>
  Math.max(clients.length, holdings.length) >= MAX_LISTED_TRAFFIC_ROWS;

/** `knownWatchers`: the keys of the clients whose watches a node has listed. */
function servedBy(
  { needs, lastMinute: last, recorded: all }: NodeClients,
  nowUnixMs: number,
  knownWatchers: ReadonlySet<string>,
): ServedClient[] {
  const earlier = (all ?? []).filter(({ atUnixMs }) => atUnixMs <= nowUnixMs - (needs?.spanMs ?? 0));
  const present = needs?.clients ?? (last ? servedIn(last, { isPresent: true, knownWatchers }) : []);
  return [...present, ...earlier.flatMap((period) => servedIn(period, { isPresent: false, knownWatchers }))];
}

function servedIn(
  period: ClientTraffic,
  { isPresent, knownWatchers }: { isPresent: boolean; knownWatchers: ReadonlySet<string> },
): ServedClient[] {
  const { clients, unlisted = [], holdings = [], slowest, largest } = period;
  const served = [...clients, ...unlisted].filter(({ calls }) => (calls.ok ?? 0) > 0);
  const watching = holdings.filter(({ watches }) => watches > 0);
  const open = new Set(holdings.filter(({ connections }) => isPresent && connections > 0).map(clientKey));
  const requests = [...slowest, ...largest].filter(
    ({ method, outcome }) => outcome === 'ok' && !OPEN_TO_ALL.has(method),
  );
  const logins = new Set(
    slowest
      .filter(({ method, outcome }) => method === LOGIN && outcome === 'ok')
      .map(({ client }) => clientKey(client)),
  );
  const byClient = Map.groupBy(requests, ({ client }) => clientKey(client));
  return [...served, ...watching, ...requests.map(({ client }) => client)]
    .filter((row) => row.address !== '' && !isConsoleClient(row))
    .map(({ address, certificate, user }) => {
      const client = { address, certificate, user };
      const own = byClient.get(clientKey(client)) ?? [];
      const bytesOf = (counts: (method: string) => boolean) =>
        Math.max(0, ...own.filter(({ method }) => counts(method)).map(({ receivedBytes }) => receivedBytes));
      // The lists do not say which keys a client watches.
      const mayWatchAnyKey =
        !knownWatchers.has(clientKey(client)) && watching.some((row) => clientKey(row) === clientKey(client));
      return {
        client,
        isConnected: open.has(clientKey(client)),
        hasLoggedIn: logins.has(clientKey(client)),
        uses: [
          ...own.map(({ method, prefix }) => ({ method, prefix })),
          ...(mayWatchAnyKey ? [{ method: WATCH, prefix: '' }] : []),
        ],
        requestBytes: bytesOf((method) => WRITES.has(method)),
        // The lists have no number of operations, so this is the most that fit into the request.
        txnOps: Math.floor(bytesOf((method) => method === 'KV/Txn') / MIN_TXN_OP_BYTES),
      };
    });
}

/** Such as "api at 10.0.0.7, job at 10.0.0.8, web at 10.0.0.9 and 2 more clients". */
export function listClients(clients: readonly Client[]): string {
  const names = [...new Set(clients.map(clientName))];
  const more = names.length - MAX_NAMED;
  return formatList([...names.slice(0, MAX_NAMED), ...(more > 0 ? [pluralize(more, 'more client')] : [])]);
}
