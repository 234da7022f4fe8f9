/**
 * Cleans up after unfinished changes. An apply removes abandoned nodes, and resolves an interrupted move in favour of
 * the folder that has all the data.
 */
import type { ClusterPlan } from '../../../contract/changes/clusters.ts';
import type { HostPlan } from '../../../contract/changes/plan.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import type { StoredCluster, StoredMember } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { shouldServe, startedMembers } from '../install/cluster/phases.ts';
import { type RolloutStep } from '../install/cluster/rollout.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { waitWhileProgressing } from '../runner/progress-monitor.ts';
import { describeDataFolder } from './consequences.ts';
import { cleanUpMember, leaveCluster } from './leave.ts';
import { withObservedDataMove, desiredHostOf, finishDataMove, undoDataMove } from './move-folders.ts';
import { putMember } from './work.ts';

const abandonedIn = (store: FleetStore, clusterId: string) =>
  store.listLeaving(clusterId).filter(({ isAbandoned }) => isAbandoned);

/** The nodes that are half moved or abandoned. */
export function leftoverMembers(store: FleetStore, clusterId: string): StoredMember[] {
  return [...store.listMembers(clusterId).filter(({ moving }) => moving !== null), ...abandonedIn(store, clusterId)];
}

/** The preview's lines for `revertUnfinishedDataMoves` and `removeLeftoverMembers`. */
export function describeLeftoverMembers(leftovers: readonly StoredMember[]): Record<'putBack' | 'remove', string[]> {
  const isUndone = ({ isAbandoned, moving }: StoredMember) => !isAbandoned && !moving?.isCopied;
  return {
    putBack: leftovers
      .filter(isUndone)
      .map(({ name }) => `undo the unfinished move of ${name}, unless it already uses the copy`),
    remove: leftovers
      .filter((one) => !isUndone(one))
      .map(({ name, isAbandoned }) =>
        isAbandoned
          ? `remove the abandoned node ${name} with its data`
          : `delete the old data of the moved node ${name}`,
      ),
  };
}

/** The plan with one more step for each leftover. */
export function withLeftoverMemberSteps(
  plan: ClusterPlan,
  deps: ClusterContext,
  { clusterId }: StoredCluster,
): ClusterPlan {
  const left = leftoverMembers(deps.store, clusterId);
  const hosts = new Map(plan.hosts.map((host) => [host.hostId, host]));
  for (const member of left) {
    const { hostId, name } = deps.hosts.get(member.hostId);
    const known = hosts.get(hostId) ?? { hostId, host: name, steps: [], hints: [] };
    hosts.set(hostId, { ...known, steps: [...known.steps, stepFor(member)] });
  }
  return { ...plan, hosts: [...hosts.values()], changes: plan.changes + left.length };
}

function stepFor({ name, moving, isAbandoned }: StoredMember): HostPlan['steps'][number] {
  const step = { phase: 'Unfinished change', kind: 'node', target: name, diff: null };
  if (isAbandoned || moving === null)
    return { ...step, change: 'remove', why: 'it was abandoned: it leaves the cluster, and its data is deleted' };
  const [kept, dropped] = moving.isCopied ? [moving.to, moving.from] : [moving.from, moving.to];
  const unless = moving.isCopied ? '' : ', unless the node already uses it';
  const why = `its move did not finish: the data stays in ${describeDataFolder(kept)}, and the copy in ${describeDataFolder(dropped)} is deleted${unless}`;
  return { ...step, change: 'update', why };
}

export const countLeftoverMembers: RolloutStep = {
  id: 'countLeftovers',
  title: 'Count the leftovers',
  effect: 'none',
  run: (rollout) => (rollout.changes += leftoverMembers(rollout.deps.store, rollout.cluster.clusterId).length),
};

export const revertUnfinishedDataMoves: RolloutStep = {
  id: 'revertMoves',
  title: 'Put half moved data back',
  effect: 'touchesData',
  async run(work) {
    for (const one of work.hosts.filter(({ desired }) => desired.member.moving?.isCopied === false)) {
      const member = await withObservedDataMove(work, one.desired.member);
      if (member.moving?.isCopied) {
        putMember(work, member);
        one.aimAt(await desiredHostOf(work, member));
      } else await undoDataMove(work, member);
      await one.recheck();
    }
  },
};

export const removeLeftoverMembers: RolloutStep = {
  id: 'removeAbandonedNodes',
  title: 'Remove abandoned nodes and old copies',
  effect: 'touchesData',
  applies: shouldServe,
  async run(work) {
    const { deps, cluster, run } = work;
    const wait = { clusterId: cluster.clusterId, timeoutMs: progressTimeoutsMs.start, signal: run.signal };
    // Keep the old copy until this node works with the new copy. A quorum is no proof: the other nodes may form it.
    for (const member of startedMembers(work).filter(({ moving }) => moving?.isCopied)) {
      const works = await waitWhileProgressing(
        deps.nodes,
        wait,
        ({ working }) => working.includes(member.memberSlot) || null,
      );
      if (works) await finishDataMove(work, member);
    }
    for (const member of abandonedIn(deps.store, cluster.clusterId)) {
      await leaveCluster(work, member);
      // Treat it as an ordinary removed node from now on, so that a dead host does not block later applies.
      const { isAbandoned: _, ...removed } = member;
      await cleanUpMember(work, removed).catch((error: unknown) => {
        if (run.signal.aborted) throw error;
        deps.store.putMember(removed);
        run.recommend(failureOf(error).remedies);
      });
    }
  },
};
