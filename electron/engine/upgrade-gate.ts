/**
 * Every call passes here. It is refused if it concerns a cluster that needs an upgrade, unless its `beforeUpgrade`
 * allows it. So no other code has to work with the nodes of such a cluster.
 */
import { os } from '@orpc/server';
import * as z from 'zod';
import type { CallRules } from '../contract/model/call.ts';
import type { ClusterRecordSyncer } from './changes/sharing/adoption/follower.ts';
import { FailureError } from './state/failures/failure.ts';
import type { FleetStore } from './state/store/store.ts';
import { upgradeNeedOf } from './state/store/upgrade-need.ts';
import { subjectOfCall } from './following-calls.ts';
import { rulesOfCall } from './role-gate.ts';

const namesSchema = z
  .object({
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
  return os.middleware(async ({ next, path, procedure }, input: unknown) => {
    const gated = gatedClusterIds(store, subjectOfCall(path, input), rulesOfCall(procedure, input));
    for (const clusterId of gated.filter(needOf)) {
      // Another console may have upgraded the cluster.
      await follower.follow(clusterId, { isForced: true });
      const need = needOf(clusterId);
      if (need !== null) throw new FailureError(need);
    }
    return next();
  });
}

function gatedClusterIds(store: Store, subject: unknown, { beforeUpgrade }: CallRules): string[] {
  if (beforeUpgrade === 'allowed') return [];
  const { change, on, of, period, source, ...given } = inputSchema.safeParse(subject).data ?? {};
  const {
    clusterId,
    nodeId,
    hostId,
    hostIds = hostId ? [hostId] : [],
  } = { ...source, ...change, ...on, ...of, ...period, ...given };
  if (beforeUpgrade === 'refusedOnItsHosts')
    return hostIds.flatMap((one) => store.listMembersOnHost(one).map((node) => node.clusterId));
  return [clusterId ?? store.getMember(nodeId ?? '')?.clusterId ?? []].flat();
}
