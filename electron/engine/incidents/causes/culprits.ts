/** Names the client, the keys and the foreign program behind a problem, as far as the nodes have recorded them. */
import {
  type NeighbourProcess,
  describeNeighbourProcess,
} from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { clientName } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  mergeNodesTraffic,
  rankRows,
  type ClientTraffic,
} from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { itemsDuring, periodsOverlap, overlapMs, widenPeriod } from '../../../shared/periods.ts';
import { total } from '../../../shared/statistics.ts';
import { eventsOf, type NodeIncidentFacts } from './facts.ts';

const ROWS = 20;
/** A node identifies the program only after a shortage has begun, which takes up to this long. */
const POLL_MS = 3000;

export function trafficInPeriod(nodes: readonly NodeIncidentFacts[], period: Period): ClientTraffic {
  const windows = nodes.map(({ traffic }) =>
    itemsDuring(traffic, period).filter((window) => overlapMs(window, period) > 0),
  );
  return mergeNodesTraffic(windows, ROWS);
}

type Row = ClientTraffic['clients' | 'methods' | 'prefixes'][number];

/**
 * Returns `who`, such as "api at 10.0.0.7", and `what`, such as ' with KV/Range under "/registry/pods/"'. Omits the
 * client if none has more than half of the traffic, and the method or prefix if none has more than `ratio`.
 */
export function dominantTrafficSource(
  traffic: ClientTraffic,
  by: (row: Row) => number,
  ratio = 0.5,
): { who: string | null; what: string } {
  const above = <One extends Row>(rows: readonly One[], amount: number) =>
    rankRows(rows, by).find((row) => by(row) > amount);
  const client = above(traffic.clients, total(traffic.clients, by) / 2);
  const ofMethods = total(traffic.methods, by);
  const method = above(traffic.methods, ratio * ofMethods)?.method;
  // Requests without a key, such as lease renewals, are missing from the list of prefixes.
  const prefix = above(traffic.prefixes, ratio * Math.max(ofMethods, total(traffic.prefixes, by)))?.prefix;
  return {
    who: client === undefined || client.address === '' ? null : clientName(client),
    what: `${method ? ` with ${method}` : ''}${prefix ? ` under "${prefix}"` : ''}`,
  };
}

/** 'mostly api at 10.0.0.7 with KV/Range under "/registry/pods/"'. */
export function describeMainClient(
  who: string | null,
  traffic: ClientTraffic,
  by: (row: Row) => number,
): string | undefined {
  const { what } = dominantTrafficSource(traffic, by);
  return who === null && what === '' ? undefined : `mostly${who === null ? '' : ` ${who}`}${what}`;
}

/** 'the unit "backup.service" wrote 80 MiB a second'. */
export function describeBusyNeighbour(
  node: NodeIncidentFacts,
  period: Period,
  resource: NeighbourProcess['resource'],
): string | undefined {
  const [most] = eventsOf(node, 'busyNeighbour')
    .flatMap(({ neighbour, ...event }) =>
      neighbour?.resource === resource && periodsOverlap(event, widenPeriod(period, POLL_MS)) ? neighbour : [],
    )
    .sort((a, b) => b.amount - a.amount);
  return most && describeNeighbourProcess(most);
}

/** Joins the remarks that are present into one. */
export const joinRemarks = (...all: readonly (string | undefined)[]) => all.filter(Boolean).join('; ') || undefined;
