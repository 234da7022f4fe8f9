/**
 * Every call passes here. It is refused if it concerns a cluster that needs an upgrade, unless it is listed below. So no
 * other code has to work with the nodes of such a cluster.
 */
import { os } from '@orpc/server';
import * as z from 'zod';
import type { ClusterRecordSyncer } from './changes/sharing/adoption/follower.ts';
import { FailureError } from './state/failures/failure.ts';
import type { FleetStore } from './state/store/store.ts';
import { upgradeNeedOf } from './state/store/upgrade-need.ts';
import { subjectOfCall } from './following-calls.ts';

/** Groups of calls, or single calls. They hand the cluster to another console, or read this console's own history. */
export const CALLS_BEFORE_UPGRADE = new Set([
  ...'clusters.shared clusters.exportKeys clusters.noteKeysSaved changes.offers probes.settle'.split(' '),
  ...'events history incidents causes drills.reports backups.list restores.lastRehearsals'.split(' '),
]);
/** An apply upgrades the cluster. */
const CHANGES_BEFORE_UPGRADE = new Set(['clusterApply', 'clusterDestroy']);
/** Their `hostId` or `hostIds` go down with all their nodes. */
const STOPPING_HOSTS = new Set(['maintenanceEnter', 'hostReboot']);

const namesSchema = z
  .object({
    kind: z.string(),
    clusterId: z.string().nullable(),
    nodeId: z.string().nullable(),
    hostId: z.string().nullable(),
    hostIds: z.array(z.string()),
  })
  .partial();
const nested = namesSchema.optional().catch(undefined);
const inputSchema = namesSchema.extend({ change: nested, on: nested, of: nested, period: nested, source: nested });

type Store = Pick<FleetStore, 'getCluster' | 'getMember' | 'listMembersOnHost' | 'listUnfinishedChanges'>;

export function withUpgradeGate(store: Store, follower: Pick<ClusterRecordSyncer, 'follow'>) {
  const needOf = (clusterId: string) => {
    const cluster = store.getCluster(clusterId);
    return cluster && upgradeNeedOf(store, cluster);
  };
  return os.middleware(async ({ next, path }, input: unknown) => {
    for (const clusterId of gatedClusterIds(store, path, input).filter(needOf)) {
      // Another console may have upgraded the cluster.
      await follower.follow(clusterId, { isForced: true });
      const need = needOf(clusterId);
      if (need !== null) throw new FailureError(need);
    }
    return next();
  });
}

function gatedClusterIds(store: Store, path: readonly string[], input: unknown): string[] {
  const call = path.join('.');
  if (CALLS_BEFORE_UPGRADE.has(call) || CALLS_BEFORE_UPGRADE.has(path[0] ?? '')) return [];
  const { change, on, of, period, source, ...given } = inputSchema.safeParse(subjectOfCall(path, input)).data ?? {};
  const {
    kind = '',
    clusterId,
    nodeId,
    hostId,
    hostIds = hostId ? [hostId] : [],
  } = { ...source, ...change, ...on, ...of, ...period, ...given };
  if (CHANGES_BEFORE_UPGRADE.has(kind)) return [];
  if (STOPPING_HOSTS.has(kind))
    return hostIds.flatMap((one) => store.listMembersOnHost(one).map((node) => node.clusterId));
  return [clusterId ?? store.getMember(nodeId ?? '')?.clusterId ?? []].flat();
}
