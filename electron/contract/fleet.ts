/** All hosts, clusters and recent operations. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { call, ownData } from './model/call.ts';
import { jsonDiffSchema } from './basics/json-diff.ts';
import { clusterViewSchema, hostViewSchema, operationSchema } from './model/model.ts';

export const fleetSnapshotSchema = z.object({
  atUnixMs: z.number(),
  engineVersion: z.string(),
  hosts: z.array(hostViewSchema),
  clusters: z.array(clusterViewSchema),
  /** Running operations and the last 20 that ended, newest first. */
  operations: z.array(operationSchema),
});
export type FleetSnapshot = z.infer<typeof fleetSnapshotSchema>;

export const fleetCalls = {
  /**
   * The result of `get`, now and after each change, at most every `intervalMs` (default: 250, and less during the
   * first seconds). Read it with `fromJsonDiffs`.
   */
  changes: call({ role: 'viewer', ...ownData })
    .input(z.object({ intervalMs: z.number().int().min(250).max(60_000).optional() }).nullish())
    .output(eventIterator(jsonDiffSchema)),
  /**
   * `follow`: first ask the hosts of this cluster (name or id) for a newer record. null: ask for all clusters.
   * `fromMemory`: the ids of the clusters for which no host has answered.
   */
  get: call({ role: 'viewer', ...ownData })
    .input(z.object({ follow: z.string().nullish() }).nullish())
    .output(fleetSnapshotSchema.extend({ fromMemory: z.array(z.string()).optional() })),
};
