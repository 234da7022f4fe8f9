/** Rolls back a restore or recovery whose generation has acknowledged no write. `abandon.ts` lists these steps. */
import { generationIdOf } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import type { OperationStepResult } from '../../../state/operations/operations.ts';
import {
  baseGenerationOf,
  isUnprovenGeneration,
  withAbandonBegun,
  withAbandonEnded,
} from '../../../state/store/pure/reseed-states.ts';
import {
  hasAddressChanged,
  memberAddressOf,
  type StoredReseedRequest,
  type StoredMember,
} from '../../../state/store/records.ts';
import { connectToNodeHost } from '../data-folders/read-folder.ts';
import { mapHostsInParallel } from '../../install/cluster/all-hosts.ts';
import { desiredHostsOf } from '../../install/cluster/planning.ts';
import type { ClusterStepContext } from '../../install/cluster/rollout.ts';
import { HostApplier, stepNameOnHost } from '../../install/host/host-apply.ts';
import { inspectHost } from '../../install/host/inspect-host.ts';
import type { HostStep } from '../../install/plan/host-plan.ts';
import { generationInConfig } from '../../install/plan/set-aside.ts';
import { revertConfigAndStopNode, rollBackNodeGeneration, runOnNode } from './fence.ts';
import { generationIdOfOrder, nodesBeforeReseed } from './attempt.ts';

/** What the steps of one abandonment share. */
export interface Rollback {
  readonly order: StoredReseedRequest;
  /** The nodes whose data could not be put back. They remain in the stored request. */
  readonly left: StoredMember[];
  /** The nodes that did not start. */
  readonly down: StoredMember[];
}

/**
 * Restores the node's old configuration, with which it rejects the new generation's data. Resuming writes the new
 * configuration again.
 */
export async function stopForGood(
  work: ClusterStepContext,
  order: StoredReseedRequest,
  member: StoredMember,
): Promise<void> {
  const { deps, cluster, claim, log } = work;
  const reading = { signal: claim.run.signal, log };
  // Settings that were only saved must not stay behind on the nodes that the change has reached.
  const before = { ...withAbandonBegun(cluster, order), ...cluster.lastApplied };
  const members = nodesBeforeReseed(deps.store, cluster, order).filter(({ isLeaving }) => !isLeaving);
  await work.run.step({ ...stepNameOnHost(deps.hosts.get(member.hostId), 'Stop node'), verb: 'stop' }, async () => {
    const on = await connectToNodeHost(deps, { cluster, member }, reading.signal);
    const { config } = on.place.node(member.nodeId);
    const desired = (await desiredHostsOf(deps, before, members)).find((one) => one.member.nodeId === member.nodeId);
    // A former member that the recovery has brought back has no configuration to return to.
    let configure: HostStep[] | null = null;
    if (desired) {
      const moved = members.filter(hasAddressChanged).map(memberAddressOf);
      const { steps, observed } = await inspectHost(deps, { ...desired, moved }, reading);
      if ((generationInConfig(observed.contents.get(config)) ?? 1) <= baseGenerationOf(order))
        return { state: 'unchanged', detail: `${member.name} does not have the new data` };
      configure = steps.filter(({ resource }) => resource.kind === 'file' && resource.path === config);
    }
    const { generation = { number: 1, startedAtUnixMs: cluster.createdAtUnixMs } } = before;
    const votedIn =
      desired && !isUnprovenGeneration(before) ? { ...generation, id: generationIdOf(before) } : undefined;
    const input = { node: on, steps: configure, votedIn, fence: claim.fence(on.place) };
    await runOnNode(deps, { script: revertConfigAndStopNode, input }, { ...reading, on, what: `stop ${member.name}` });
    deps.nodes.observations.takeStop(member.nodeId, deps.clock());
    return { state: 'succeeded', detail: `${member.name} is stopped` };
  });
}

export async function storeBefore(
  { deps: { store, seeds }, cluster: { clusterId }, claim }: ClusterStepContext,
  { order }: Rollback,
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

/** If this fails for a node, the other nodes are started regardless. */
export async function putDataBack({ deps, cluster, claim, run, log }: ClusterStepContext, { order, left }: Rollback) {
  const putBack = async (member: StoredMember): Promise<OperationStepResult> => {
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
  const members = order.fenced.flatMap(({ nodeId }) => deps.store.getMember(nodeId) ?? []);
  await mapHostsInParallel(members, (member) =>
    run.step(stepNameOnHost(deps.hosts.get(member.hostId), 'Restore the previous data'), () =>
      putBack(member).catch((error: unknown): OperationStepResult => {
        if (run.signal.aborted || failureOf(error).kind === 'lockLost') throw error;
        left.push(member);
        return { state: 'skipped', detail: failureOf(error).message };
      }),
    ),
  );
}

export async function startPreviousNodes(
  { deps, cluster, claim, run, log }: ClusterStepContext,
  { order, left, down }: Rollback,
) {
  const start = async (member: StoredMember) => {
    const [desired] = await desiredHostsOf(deps, deps.store.cluster(cluster.clusterId), [member]);
    if (desired) await new HostApplier(deps, desired, { run, log, fence: claim.fence }).startAsItIs();
  };
  const members = order.fenced
    .filter(({ nodeId, didRun }) => didRun && !left.some((member) => member.nodeId === nodeId))
    .flatMap(({ nodeId }) => deps.store.getMember(nodeId) ?? []);
  await mapHostsInParallel(members, (member) => start(member).catch(() => void down.push(member)));
  run.signal.throwIfAborted();
}

export function endAttempt({ deps: { store }, cluster: { clusterId } }: ClusterStepContext, { order, left }: Rollback) {
  const others = store.listUnfinishedChanges(clusterId).filter((one) => !one.order?.command);
  const leftIds = left.map(({ nodeId }) => nodeId);
  store.putUnfinishedChanges(clusterId, others);
  store.putCluster(withAbandonEnded(store.cluster(clusterId), order, leftIds));
}
