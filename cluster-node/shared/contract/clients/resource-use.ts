/** What clients hold at a node: connections, watches, leases and buffered bytes. */
import * as z from 'zod';
import { formatBytes } from '../common/wording.ts';
import { clientKey, clientName, clientSchema, clientIdentityOf } from './client-calls.ts';

export const clientResources = ['connections', 'watches', 'leases', 'bufferedBytes'] as const;
export type ClientResource = (typeof clientResources)[number];

export const clientResourceUseSchema = clientSchema.extend({
  connections: z.number(),
  watches: z.number(),
  /** Granted through any node, so all nodes report the same number. */
  leases: z.number(),
  /** Requests in progress, and responses and events that the client has not read. */
  bufferedBytes: z.number(),
  /** Resources of which the client's application uses a large share of the node's capacity. Missing: none. */
  excessive: z.array(z.enum(clientResources)).optional().catch(undefined),
  /** Connections that were reused or have carried a stream. Missing: unknown. */
  connectionsInUse: z.number().optional(),
  /** The client is a Kubernetes API server. Missing: it is not known to be one. */
  isKubernetes: z.boolean().optional(),
});
export type ClientResourceUse = z.infer<typeof clientResourceUseSchema>;

function combined(rows: readonly ClientResourceUse[], combine: (a: number, b: number) => number): ClientResourceUse[] {
  return [...Map.groupBy(rows, clientKey).values()].map((same) =>
    same.reduce((a, b) => ({
      ...a,
      connections: combine(a.connections, b.connections),
      watches: combine(a.watches, b.watches),
      leases: Math.max(a.leases, b.leases),
      bufferedBytes: combine(a.bufferedBytes, b.bufferedBytes),
      ...(b.connectionsInUse !== undefined && {
        connectionsInUse: combine(a.connectionsInUse ?? 0, b.connectionsInUse),
      }),
      ...(b.isKubernetes && { isKubernetes: true }),
      ...(b.excessive && { excessive: [...new Set([...(a.excessive ?? []), ...b.excessive])] }),
    })),
  );
}

/** Merges rows of one node at different times, keeping the peaks. */
export const peakResourceUse = (rows: readonly ClientResourceUse[]) => combined(rows, Math.max);

/** Merges rows of different nodes. */
export const sumResourceUse = (rows: readonly ClientResourceUse[]) => combined(rows, (a, b) => a + b);

/** The `count` largest holders of each resource. Excessive holders come first, then the largest of each resource. */
export function topResourceUsers(rows: readonly ClientResourceUse[], count: number): ClientResourceUse[] {
  const lists = clientResources.map((resource) =>
    rows.filter((row) => row[resource] > 0).sort((a, b) => b[resource] - a[resource]),
  );
  const serially = Array.from({ length: count }, (_, rank) => lists.flatMap((list) => list[rank] ?? []));
  return [...new Set([...rows.filter(({ excessive }) => excessive).slice(0, count), ...serially.flat()])];
}

/** An application that holds a large part of a resource. */
export interface ExcessiveResourceUse {
  /** Includes the address, unless the application has several addresses. */
  readonly client: string;
  readonly resource: ClientResource;
  readonly amount: number;
  /** Most of the application's connections are known to be unused. */
  readonly isLeak?: boolean;
}

const hasMostlyUnused = ({ connections, connectionsInUse = connections }: ClientResourceUse) =>
  connectionsInUse < connections / 4;

/** `rows` has one row for each client. */
export function findExcessiveResourceUse(rows: readonly ClientResourceUse[]): ExcessiveResourceUse[] {
  return clientResources.flatMap((resource) => {
    const holders = rows.filter(({ excessive }) => excessive?.includes(resource));
    return [...Map.groupBy(holders, clientIdentityOf)].map(([application, same]) => ({
      client: same[0] && same.length === 1 ? clientName(same[0]) : application,
      resource,
      amount: same.reduce((sum, row) => sum + row[resource], 0),
      ...(resource === 'connections' && same.every(hasMostlyUnused) && { isLeak: true }),
    }));
  });
}

/** "114,000 watches" */
export function formatResourceUse({ resource, amount }: Omit<ExcessiveResourceUse, 'client'>): string {
  return resource === 'bufferedBytes'
    ? `${formatBytes(amount)} of pending requests and unread responses`
    : `${amount.toLocaleString('en-US')} ${resource}`;
}
