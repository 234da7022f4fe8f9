/**
 * Abandons an unfinished restore or recovery. Once the new generation has begun, only the disks of all its nodes can
 * prove that it acknowledged no write, and that proof is final only after those nodes can no longer start.
 */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { generationIdOf } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { continueInsteadAdvice, describeAbandonRefusal } from '../../../monitoring/status/unfinished-order.ts';
import { baseGenerationOf, isUnprovenGeneration, withAbandonBegun } from '../../../state/store/pure/reseed-states.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { advice, asNextStep } from '../../../state/failures/pure/advice.ts';
import {
  memberAddressOf,
  hasAddressChanged,
  type StoredReseedRequest,
  type StoredCluster,
  type StoredMember,
} from '../../../state/store/records.ts';
import { findNodeDisks } from '../data-folders/find-disks.ts';
import { connectToNodeHost } from '../data-folders/read-folder.ts';
import { mapHostsInParallel } from '../../install/cluster/all-hosts.ts';
import { desiredHostsOf } from '../../install/cluster/planning.ts';
import {
  type ClusterStep,
  type ClusterStepContext,
  type ProvisioningDeps,
  CLUSTER_WIDE_STEP,
} from '../../install/cluster/rollout.ts';
import { stepNameOnHost } from '../../install/host/host-apply.ts';
import { inspectHost } from '../../install/host/inspect-host.ts';
import type { HostStep } from '../../install/plan/host-plan.ts';
import { generationInConfig } from '../../install/plan/set-aside.ts';
import { previewStepsOf } from '../../runner/admission.ts';
import type { Change } from '../../runner/change.ts';
import { classifyAttempt, type DiskEvidence, hasBegunGeneration, judgeRerun, nodesBeforeReseed } from './attempt.ts';
import { runOnNode, revertConfigAndStopNode as stopOnHost } from './fence.ts';
import { setClusterLifecycleStep } from './phases.ts';
import { planGenerationRollback } from './rollback.ts';

interface Abandon {
  readonly clusterId: string;
  /** The cluster's stored restore or recovery request. */
  readonly order: StoredReseedRequest;
}

interface AbandonGenerationFacts {
  readonly cluster: StoredCluster;
  readonly members: readonly StoredMember[];
}

/** Fails with `refused` if the attempt has committed or may have. */
export const abandonGenerationChange: Change<Abandon, AbandonGenerationFacts, ProvisioningDeps> = {
  name: 'abandonReseed',
  observe: ({ store }, { clusterId }) => ({ cluster: store.cluster(clusterId), members: store.listMembers(clusterId) }),
  plan({ order }, { cluster, members }) {
    const isBegun = hasBegunGeneration(cluster);
    const back = planGenerationRollback(isBegun ? withAllFenced(order, members) : order);
    const what = order.command.kind === 'recover' ? 'recovery' : 'restore';
    const stop: ClusterStep = {
      id: 'stopNewGeneration',
      title: 'Stop the nodes of the new generation',
      effect: 'stopsVoter',
      says: 'stop the nodes, unless the new data has received a write',
      run: (work) => mapHostsInParallel(members, (member) => stopForGood(work, order, member)),
    };
    const recheck = refuseUnlessUncommitted('Check for writes that arrived before the stop', order);
    return {
      kind: 'membersChange',
      title: `Abandon the unfinished change to ${cluster.name}`,
      cluster,
      // This change always runs inside an operation that excludes other changes.
      touches: { needs: [] },
      unfinished: 'judged',
      lock: 'some',
      steps: [
        ...(order.abandon ? [] : [refuseUnlessUncommitted('Check for new writes', order)]),
        ...(isBegun ? [setClusterLifecycleStep('provisioning'), stop, recheck] : []),
        ...back.steps,
      ],
      outcome: (work) =>
        `The ${what} of ${cluster.name} was abandoned. The nodes have their previous data.${back.sayLeft(work)}`,
    };
  },
};

export function previewAbandonGeneration(cluster: StoredCluster): string[] {
  const { clusterId, order, lifecycle } = cluster;
  if (!order || lifecycle === 'destroying') return [];
  return previewStepsOf(abandonGenerationChange.plan({ clusterId, order }, { cluster, members: [] }));
}

/**
 * Treats all members as fenced: a node whose host was unreachable has fenced itself if it has since contacted the new
 * generation.
 */
function withAllFenced(order: StoredReseedRequest, members: readonly StoredMember[]): StoredReseedRequest {
  const others = members.filter(({ nodeId }) => !order.fenced.some((one) => one.nodeId === nodeId));
  return { ...order, fenced: [...order.fenced, ...others.map(({ nodeId }) => ({ nodeId, didRun: true }))] };
}

function refuseUnlessUncommitted(title: string, order: StoredReseedRequest): ClusterStep {
  const run = ({ deps, cluster, claim: { run: operation }, log }: ClusterStepContext) =>
    operation.step({ ...CLUSTER_WIDE_STEP, step: 'Check for new writes' }, async () => {
      const search = { cluster, since: baseGenerationOf(order) + 1, signal: operation.signal, log };
      const asked = deps.store
        .listNodes(cluster.clusterId)
        .filter(
          ({ hostId, isLeaving }) => deps.hosts.isReachable(hostId) || (hasBegunGeneration(cluster) && !isLeaving),
        );
      const state = classifyAttempt(cluster, await Promise.all(asked.map((one) => findNodeDisks(deps, one, search))));
      if (judgeRerun(cluster, 'abandon', state) === 'discards') return { state: 'succeeded', detail: 'no new writes' };
      throw cannotAbandonError({ cluster, members: deps.store.listMembers(cluster.clusterId) }, order, state);
    });
  return { id: 'checkForWrites', title, effect: 'none', run };
}

export function cannotAbandonError(
  { cluster: { name: cluster }, members }: AbandonGenerationFacts,
  { command }: StoredReseedRequest,
  { seen, unproven }: DiskEvidence,
): FailureError {
  const away = unproven.flatMap(({ host, trouble }) => (trouble?.kind === 'away' ? host : []));
  const causes = unproven.map(({ host, trouble }) => `${host}: ${trouble?.text ?? 'its data is gone or replaced'}`);
  const doubt = seen === 'unknown' && causes.length > 0 ? ` Not every disk can be checked (${causes.join('; ')}).` : '';
  const message = `${describeAbandonRefusal(cluster, seen === 'committed')}${doubt} No data was changed.`;
  const canContinue = command.kind === 'recover' || isMajority(members.length - unproven.length, members.length);
  const goOn = canContinue
    ? continueInsteadAdvice(cluster, command)
    : advice('Recover the cluster from the remaining nodes.', { kind: 'recoverCluster', cluster });
  const wait = advice(`To abandon the change, bring ${formatList(away)} back first.`, {
    kind: 'checkHosts',
    hosts: away,
  });
  const nextStep = seen === 'unknown' && away.length > 0 ? asNextStep(wait, goOn) : asNextStep(goOn);
  return new FailureError({ kind: 'refused', message, ...nextStep });
}

/**
 * Restores the node's old configuration, with which it rejects the new generation's data. Resuming writes the new
 * configuration again.
 */
async function stopForGood(work: ClusterStepContext, order: StoredReseedRequest, member: StoredMember): Promise<void> {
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
    await runOnNode(deps, { script: stopOnHost, input }, { ...reading, on, what: `stop ${member.name}` });
    return { state: 'succeeded', detail: `${member.name} is stopped` };
  });
}
