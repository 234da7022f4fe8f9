/** Builds the context for all cluster changes, and supplies the runner's dependencies from higher-level folders. */

import type { HostContext } from '../../hosts/registry/context.ts';
import type { UnfinishedWork } from '../../monitoring/status/unfinished.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import { saveKnownClusterRecord } from '../../state/store/known-records.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { abandonGenerationChange } from '../generations/steps/abandon.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { ApplyContext } from '../install/host/context.ts';
import { restoreOrphanedNodes } from '../members/returned-host.ts';
import type { ChangeOutcome, ChangeRunnerContext } from '../runner/change.ts';
import { markChangesAbandoned } from '../runner/progress.ts';
import { runChangeInOperation } from '../runner/runner.ts';
import { ExclusiveClusterAccess } from '../sharing/record/claim.ts';
import { OperationLock } from '../sharing/record/operation-lock.ts';
import { refuseWhileLocked } from '../sharing/record/shared-record.ts';

export function createProvisioningDeps(
  deps: ApplyContext &
    Pick<ProvisioningDeps, 'followRecord' | 'measureRequests'> &
    Pick<ChangeRunnerContext, 'updateStandbys'>,
): ProvisioningDeps {
  return {
    ...deps,
    newClaim: (request, at) => new ExclusiveClusterAccess(deps, request, at),
    newLock: (title, at) => new OperationLock(deps, { title, mayVanish: false }, at),
    refuseWhileHeld: (cluster) => refuseWhileLocked(deps, cluster),
  };
}

/** A host that was forgotten may answer again, and still have nodes. */
export function monitorReturningHosts({ store, hosts }: HostContext): void {
  hosts.onChange((hostId) => {
    if (!hosts.isReachable(hostId)) return;
    // This console has destroyed these clusters meanwhile, so mark any record on the host as outdated.
    for (const clusterId of restoreOrphanedNodes(store, hosts.get(hostId)))
      saveKnownClusterRecord(store, clusterId, { sequence: Number.MAX_SAFE_INTEGER, digest: '' });
  });
}

/**
 * A restore or recovery is rolled back on the hosts as part of `run`, and returns an outcome. Abandoning any other
 * change only modifies the desired state.
 */
export async function abandonChanges(
  deps: ProvisioningDeps,
  { clusterId, given }: { clusterId: string; given: readonly UnfinishedWork[] },
  run: OperationRun,
): Promise<ChangeOutcome | null> {
  const { store, keysOf } = deps;
  const has = (wanted: UnfinishedWork['kind']) => given.some(({ kind, ifAbandoned }) => kind === wanted && ifAbandoned);
  const { order } = store.cluster(clusterId);
  if (order && has('reseed'))
    return runChangeInOperation(deps, abandonGenerationChange, { order: { clusterId, order }, run });
  const members = store.listMembers(clusterId);
  const nodeIds = members.map(({ nodeId }) => nodeId);
  if (has('certificates')) await keysOf(clusterId).giveUpRotation(nodeIds, () => deps.audit.vouch(clusterId));
  store.transaction(() => {
    for (const member of members)
      if (given.some(({ nodeId }) => nodeId === member.nodeId))
        store.putMember({ ...member, isLeaving: true, isAbandoned: true });
    const before = store.cluster(clusterId);
    const cluster: StoredCluster = {
      ...before,
      ...(has('settings') && { ...before.lastApplied, lastApplied: undefined }),
      ...(has('certificates') && { lifecycle: 'incomplete' }),
      ...(has('destruction') && { lifecycle: before.beforeDestroy ?? 'incomplete', beforeDestroy: undefined }),
    };
    store.putCluster(cluster);
    markChangesAbandoned(deps, cluster, given);
  });
  return null;
}
