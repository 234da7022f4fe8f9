/**
 * What becomes of changes that did not finish. An apply removes the nodes that were abandoned, and ends
 * half a move on the side that has all the data.
 */
import type { ClusterPlan } from '../../../contract/clusters.ts';
import type { HostPlan } from '../../../contract/plan.ts';
import { follow } from '../../changes/follow.ts';
import type { CommandLog } from '../../audit/command-log.ts';
import type { ClusterKeys } from '../../certificates/cluster-keys.ts';
import type { StoredCluster, StoredMember } from '../../store/records.ts';
import type { FleetStore } from '../../store/store.ts';
import { failureOf } from '../../failures/failure.ts';
import type { ClusterContext } from '../apply/context.ts';
import { startedMembers } from '../rollout/phases.ts';
import type { Rollout } from '../rollout/rollout.ts';
import { clean, leave } from './leave.ts';
import { asOnHost, finishMove, undoMove, wishOf } from './move-folders.ts';
import { sayFolder } from './consequences.ts';
import { putMember } from './work.ts';

const WORKS_WITHIN_MS = 20_000;

/** The previous engine may have been killed while it was provisioning. Marks these clusters, so that they can be resumed. */
export function markInterrupted(store: FleetStore): void {
  for (const cluster of store.listClusters())
    if (cluster.lifecycle === 'provisioning') store.putCluster({ ...cluster, lifecycle: 'incomplete' });
}

/** Stores what is no longer wanted: these nodes and the settings that were not applied, or the replacement of certificates. */
export async function abandonIn(
  { store, keys }: { store: FleetStore; keys: ClusterKeys },
  clusterId: string,
  what: readonly string[] | 'certificates',
): Promise<void> {
  if (what === 'certificates') {
    await keys.giveUpRotation(store.listMembers(clusterId).map(({ nodeId }) => nodeId));
    store.putCluster({ ...store.cluster(clusterId), lifecycle: 'incomplete' });
    return;
  }
  store.transaction(() => {
    for (const member of store.listMembers(clusterId))
      if (what.includes(member.nodeId)) store.putMember({ ...member, isLeaving: true, isAbandoned: true });
    const { lastApplied, ...cluster } = store.cluster(clusterId);
    store.putCluster({ ...cluster, ...lastApplied });
  });
}

const abandonedIn = (store: FleetStore, clusterId: string) =>
  store.listLeaving(clusterId).filter(({ isAbandoned }) => isAbandoned);
const movingIn = (store: FleetStore, clusterId: string) =>
  store.listMembers(clusterId).filter(({ moving }) => moving !== null);

/** The plan with one more step for each leftover. */
export function withLeftovers(plan: ClusterPlan, parts: ClusterContext, { clusterId }: StoredCluster): ClusterPlan {
  if (plan.refusals.length > 0) return plan;
  const left = [...movingIn(parts.store, clusterId), ...abandonedIn(parts.store, clusterId)];
  const hosts = new Map(plan.hosts.map((host) => [host.hostId, host]));
  for (const member of left) {
    const { hostId, name } = parts.hosts.get(member.hostId);
    const known = hosts.get(hostId) ?? { hostId, host: name, steps: [], hints: [] };
    hosts.set(hostId, { ...known, steps: [...known.steps, stepFor(member)] });
  }
  return { ...plan, hosts: [...hosts.values()], changes: plan.changes + left.length };
}

function stepFor({ name, moving, isAbandoned }: StoredMember): HostPlan['steps'][number] {
  const step = { phase: 'Unfinished change', kind: 'node', target: name, diff: null };
  if (isAbandoned || moving === null)
    return { ...step, change: 'remove', why: 'it was abandoned: it leaves the cluster, and its data are deleted' };
  const [kept, dropped] = moving.isCopied ? [moving.to, moving.from] : [moving.from, moving.to];
  const unless = moving.isCopied ? '' : ', unless the node already uses it';
  const why = `its move did not finish: the data stay in ${sayFolder(kept)}, the copy in ${sayFolder(dropped)} is deleted${unless}`;
  return { ...step, change: 'update', why };
}

interface Leftovers {
  readonly count: (rollout: Rollout) => number;
  readonly beforeStart: (rollout: Rollout) => Promise<void>;
  readonly afterQuorum: (rollout: Rollout) => Promise<void>;
}

export function leftoversOf(log: CommandLog): Leftovers {
  const workOf = ({ parts, cluster, claim, run }: Rollout) => ({ parts, cluster, claim, run, log });
  return {
    count: ({ parts: { store }, cluster: { clusterId } }) =>
      movingIn(store, clusterId).length + abandonedIn(store, clusterId).length,
    async beforeStart(rollout) {
      for (const one of rollout.hosts.filter(({ wish }) => wish.member.moving?.isCopied === false)) {
        const work = workOf(rollout);
        const member = await asOnHost(work, one.wish.member);
        if (member.moving?.isCopied) {
          putMember(work, member);
          one.aimAt(await wishOf(work, member));
        } else await undoMove(work, member);
        await one.lookAgain();
      }
    },
    async afterQuorum(rollout) {
      const { parts, cluster, run } = rollout;
      const work = workOf(rollout);
      const wait = { clusterId: cluster.clusterId, timeoutMs: WORKS_WITHIN_MS, signal: run.signal };
      // The old copy stays until the node has shown that it works with the new one. The others may be a quorum earlier.
      for (const member of startedMembers(rollout).filter(({ moving }) => moving?.isCopied)) {
        const works = await follow(parts.nodes, wait, ({ working }) => working.includes(member.memberSlot) || null);
        if (works) await finishMove(work, member);
      }
      for (const member of abandonedIn(parts.store, cluster.clusterId)) {
        await leave(work, member);
        // From here on it is a removed node like any other, so a host that never answers holds up no further apply.
        const { isAbandoned: _, ...removed } = member;
        await clean(work, removed).catch((error: unknown) => {
          if (run.signal.aborted) throw error;
          parts.store.putMember(removed);
          run.recommend(failureOf(error).remedies);
        });
      }
    },
  };
}
