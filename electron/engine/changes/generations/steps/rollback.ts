/** Rolls back a restore or recovery whose generation has acknowledged no write. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import type { OperationStepResult } from '../../../state/operations/operations.ts';
import { baseGenerationOf, withAbandonBegun, withAbandonEnded } from '../../../state/store/pure/reseed-states.ts';
import type { StoredReseedRequest, StoredMember } from '../../../state/store/records.ts';
import { connectToNodeHost } from '../data-folders/read-folder.ts';
import { mapHostsInParallel } from '../../install/cluster/all-hosts.ts';
import { desiredHostsOf } from '../../install/cluster/planning.ts';
import type { ClusterStep, ClusterStepContext } from '../../install/cluster/rollout.ts';
import { HostApplier, stepNameOnHost } from '../../install/host/host-apply.ts';
import { runOnNode, rollBackNodeGeneration } from './fence.ts';
import { generationIdOfOrder, nodesBeforeReseed } from './attempt.ts';

/**
 * Restores the previous desired state and data, and starts the nodes that were running. An unreachable host remains in
 * the stored request. `sayLeft`: describes the remaining work with a leading space, or returns "".
 */
export function planGenerationRollback(order: StoredReseedRequest): {
  steps: ClusterStep[];
  sayLeft: (work: ClusterStepContext) => string;
} {
  const left: StoredMember[] = [];
  const down: string[] = [];
  const isLeft = ({ nodeId }: { nodeId: string }) => left.some((member) => member.nodeId === nodeId);
  const steps: ClusterStep[] = [
    {
      id: 'restoreRecord',
      title: 'Store and record the cluster from before',
      run: (work) => storeBefore(work, order),
    },
    {
      id: 'restorePreviousData',
      title: 'Restore the previous data',
      effect: 'touchesData',
      says: 'restore the previous data',
      run: (work) =>
        mapHostsInParallel(membersOf(work, order.fenced), async (member) => {
          if (!(await putBack(work, order, member))) left.push(member);
        }),
    },
    {
      id: 'startPreviousNodes',
      title: 'Start the nodes that were running',
      says: 'start the nodes that were running before',
      async run(work) {
        const ran = order.fenced.filter((one) => one.didRun && !isLeft(one));
        await mapHostsInParallel(membersOf(work, ran), (member) =>
          start(work, member).catch(() => void down.push(member.name)),
        );
        work.run.signal.throwIfAborted();
      },
    },
    {
      id: 'endOrder',
      title: 'End the attempt',
      effect: 'none',
      run({ deps: { store }, cluster: { clusterId } }) {
        const ended = withAbandonEnded(
          store.cluster(clusterId),
          order,
          left.map(({ nodeId }) => nodeId),
        );
        store.putUnfinishedChanges(
          clusterId,
          store.listUnfinishedChanges(clusterId).filter((one) => !one.order?.command),
        );
        store.putCluster(ended);
      },
    },
  ];
  const sayLeft = ({ run, cluster }: ClusterStepContext) => {
    const names = left.map(({ name }) => name).toSorted();
    if (names.length > 0) run.recommend([{ kind: 'abandonChange', cluster: cluster.name }]);
    if (down.length > 0) run.recommend([{ kind: 'showStatus', cluster: cluster.name }]);
    return [
      names.length === 0
        ? ''
        : ` ${formatList(names)} cannot start yet: abandon the change again when all hosts respond.`,
      down.length === 0 ? '' : ` ${formatList(down.toSorted())} did not start: see the cluster's status.`,
    ].join('');
  };
  return { steps, sayLeft };
}

function membersOf({ deps }: ClusterStepContext, fenced: StoredReseedRequest['fenced']): StoredMember[] {
  return fenced.flatMap(({ nodeId }) => deps.store.getMember(nodeId) ?? []);
}

async function storeBefore(
  { deps: { store, seeds }, cluster: { clusterId }, claim }: ClusterStepContext,
  order: StoredReseedRequest,
) {
  if (order.abandon === undefined) {
    const cluster = store.cluster(clusterId);
    store.transaction(() => {
      for (const node of nodesBeforeReseed(store, cluster, order)) store.putMember(node);
      store.putCluster(withAbandonBegun(cluster, order));
    });
    await claim.recordProgress();
  }
  await seeds.discardAfter(clusterId, baseGenerationOf(order));
}

/** Returns false if this node's rollback failed. The other nodes are started regardless. */
async function putBack(
  { deps, cluster, claim, log }: ClusterStepContext,
  order: StoredReseedRequest,
  member: StoredMember,
) {
  const { run } = claim;
  const work = async (): Promise<OperationStepResult> => {
    const on = await connectToNodeHost(deps, { cluster, member }, run.signal);
    const input = {
      node: on,
      generationId: generationIdOfOrder(cluster, order),
      earlierIds: order.earlierIds,
      fence: claim.guardOn(on),
      staysFenced: member.former?.hasStoodDown === true,
    };
    const what = `restore the previous data of ${member.name}`;
    await runOnNode(deps, { script: rollBackNodeGeneration, input }, { on, what, signal: run.signal, log });
    return { state: 'succeeded', detail: `in ${on.dataDir}` };
  };
  const { state } = await run.step(stepNameOnHost(deps.hosts.get(member.hostId), 'Restore the previous data'), () =>
    work().catch((error: unknown): OperationStepResult => {
      if (run.signal.aborted || failureOf(error).kind === 'lockLost') throw error;
      return { state: 'skipped', detail: failureOf(error).message };
    }),
  );
  return state === 'succeeded';
}

async function start(
  { deps, cluster: { clusterId }, claim, log }: ClusterStepContext,
  member: StoredMember,
): Promise<void> {
  const [desired] = await desiredHostsOf(deps, deps.store.cluster(clusterId), [member]);
  if (desired) await new HostApplier(deps, desired, { run: claim.run, log, fence: claim.fence }).startAsItIs();
}
