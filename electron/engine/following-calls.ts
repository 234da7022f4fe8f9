/** Syncs the clusters that a call's input names, so that the call answers and plans from current records. */
import { os } from '@orpc/server';
import * as z from 'zod';
import type { ClusterRecordSyncer } from './changes/adoption/follower.ts';
import type { FleetStore } from './state/store/store.ts';

const namesSchema = z
  .object({ clusterId: z.string(), name: z.string(), hostId: z.string(), hostIds: z.array(z.string()) })
  .partial();
const inputSchema = namesSchema.extend({ change: namesSchema.optional().catch(undefined) });

/** Calls that screens poll. They begin no change, so they force no sync: a record as recent as the last samples is enough. */
const REPEATED = new Set(['preview', 'previewMembers', 'offers', 'series', 'list', 'scheduled', 'lastRehearsals']);

export function withClusterRecordSync(store: FleetStore, follower: ClusterRecordSyncer) {
  return os.use(async ({ next, path }, input) => {
    const isForced = !REPEATED.has(path.at(-1) ?? '');
    const { change, ...given } = inputSchema.safeParse(input).data ?? {};
    const { clusterId, name, hostId, hostIds = hostId === undefined ? [] : [hostId] } = { ...change, ...given };
    const named = store.listClusters().filter((one) => one.clusterId === clusterId || one.name === name);
    const concerned =
      (clusterId ?? name) === undefined ? hostIds.flatMap((one) => store.listMembersOnHost(one)) : named;
    await Promise.all(
      [...new Set(concerned.map((one) => one.clusterId))].map((one) => follower.follow(one, { isForced })),
    );
    return next();
  });
}
