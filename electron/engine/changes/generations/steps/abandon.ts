/**
 * Abandons an unfinished restore or recovery. Once the new generation has begun, only the disks of all its nodes can
 * prove that it acknowledged no write, and that proof is final only after those nodes can no longer start.
 */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import {
  isUnprovenGeneration,
  servedState,
  unfinishedReseed,
  withAbandonBegun,
} from '../../../state/store/pure/reseed-states.ts';
import { FailureError, failureOf, isAbort } from '../../../state/failures/failure.ts';
import { type Advice, advice, asNextStep } from '../../../state/failures/pure/advice.ts';
import {
  memberAddressOf,
  hasAddressChanged,
  type StoredReseedRequest,
  type StoredCluster,
  type StoredMember,
} from '../../../state/store/records.ts';
import { type ConnectedNode, connectToNodeHost, surveyDataFolder } from '../data-folders/read-folder.ts';
import { mapHostsInParallel } from '../../install/cluster/all-hosts.ts';
import { desiredHostsOf } from '../../install/cluster/planning.ts';
import {
  type ClusterStep,
  type ClusterStepContext,
  createRolloutSteps,
  type ProvisioningDeps,
  CLUSTER_WIDE_STEP,
} from '../../install/cluster/rollout.ts';
import { stepNameOnHost } from '../../install/host/host-apply.ts';
import { inspectHost } from '../../install/host/inspect-host.ts';
import type { HostStep } from '../../install/plan/host-plan.ts';
import { generationInConfig } from '../../install/plan/set-aside.ts';
import { previewStepsOf } from '../../runner/admission.ts';
import type { Change } from '../../runner/change.ts';
import { runOnNode, revertConfigAndStopNode as stopOnHost } from './fence.ts';
import { generationIdOfOrder, nodesBeforeReseed } from './order.ts';
import { continueGenerationSteps, setClusterLifecycleStep } from './phases.ts';
import { planGenerationRollback } from './rollback.ts';

interface Abandon {
  readonly clusterId: string;
  /** The cluster's stored restore or recovery request. */
  readonly order: StoredReseedRequest;
  readonly signal: AbortSignal;
}

export interface AbandonGenerationFacts {
  readonly cluster: StoredCluster;
  readonly members: readonly StoredMember[];
  /** Both are empty unless the generation has begun. `away`: names of the hosts that do not answer. */
  readonly nodes: readonly ConnectedNode[];
  readonly away: readonly string[];
}

/** Fails with `refused` if the generation has served or may have. */
export const abandonGenerationChange: Change<Abandon, AbandonGenerationFacts, ProvisioningDeps> = {
  name: 'abandonReseed',
  async observe(deps, { clusterId, signal }) {
    const cluster = deps.store.cluster(clusterId);
    const members = deps.store.listMembers(clusterId);
    const asked = hasBegun(cluster) ? members : [];
    const ends = await Promise.allSettled(asked.map((member) => connectToNodeHost(deps, { cluster, member }, signal)));
    signal.throwIfAborted();
    const nodes = ends.flatMap((end) => (end.status === 'fulfilled' ? end.value : []));
    const away = asked.filter((_, at) => ends[at]?.status === 'rejected');
    return { cluster, members, nodes, away: away.map(({ hostId }) => deps.hosts.get(hostId).name) };
  },
  plan({ order }, facts) {
    const { cluster, members, nodes, away } = facts;
    const isBegun = hasBegun(cluster);
    const back = planGenerationRollback(isBegun ? withAllFenced(order, members) : order);
    const what = order.command.kind === 'recover' ? 'recovery' : 'restore';
    return {
      kind: 'membersChange',
      title: `Abandon the unfinished change to ${cluster.name}`,
      cluster,
      refusals: away.length === 0 ? [] : [cannotTell(order, facts)],
      // This change always runs inside an operation that excludes other changes.
      touches: { needs: [] },
      unfinished: 'judged',
      lock: 'some',
      steps: [...(isBegun ? stopGeneration(order, nodes) : []), ...back.steps],
      outcome: (work) =>
        `The ${what} of ${cluster.name} was abandoned. The nodes have their previous data.${back.sayLeft(work)}`,
    };
  },
};

/** Asks no host, because the steps do not depend on their answers. */
export function previewAbandonGeneration(cluster: StoredCluster): string[] {
  const { clusterId, order, lifecycle } = cluster;
  if (!order || lifecycle === 'destroying') return [];
  const { signal } = new AbortController();
  return previewStepsOf(
    abandonGenerationChange.plan({ clusterId, order, signal }, { cluster, members: [], nodes: [], away: [] }),
  );
}

function hasBegun(cluster: StoredCluster): boolean {
  const stage = unfinishedReseed(cluster)?.stage;
  return stage === 'begun' || stage === 'served';
}

/**
 * Treats all members as fenced: a node whose host was unreachable has fenced itself if it has since contacted the new
 * generation.
 */
function withAllFenced(order: StoredReseedRequest, members: readonly StoredMember[]): StoredReseedRequest {
  const others = members.filter(({ nodeId }) => !order.fenced.some((one) => one.nodeId === nodeId));
  return { ...order, fenced: [...order.fenced, ...others.map(({ nodeId }) => ({ nodeId, didRun: true }))] };
}

function insteadOfAbandoning({ command }: StoredReseedRequest, cluster: StoredCluster, hasMajority: boolean): Advice {
  return command.kind === 'recover' || !hasMajority
    ? advice('Otherwise recover the cluster from the remaining nodes.', {
        kind: 'recoverCluster',
        cluster: cluster.name,
      })
    : advice('Otherwise continue the change, and then roll back to the previous data.', {
        kind: 'continueChange',
        cluster: cluster.name,
        command,
      });
}

function cannotTell(order: StoredReseedRequest, { cluster, members, away }: AbandonGenerationFacts): FailureError {
  return new FailureError({
    kind: 'refused',
    message: `It is unknown whether the new data of ${cluster.name} has received writes: ${formatList(away)} cannot be reached. Nothing was changed.`,
    ...asNextStep(
      advice(`Bring ${formatList(away)} back, then abandon the change again.`, {
        kind: 'checkHosts',
        hosts: [...away],
      }),
      insteadOfAbandoning(order, cluster, isMajority(members.length - away.length, members.length)),
    ),
  });
}

/** Checks the disks before and after the stop. If a write arrived in between, the nodes continue with the new data. */
function stopGeneration(order: StoredReseedRequest, nodes: readonly ConnectedNode[]): ClusterStep[] {
  let isUsed = false;
  const inspect = (title: string): ClusterStep => ({
    id: 'checkForWrites',
    title,
    effect: 'none',
    run: async (work) => (isUsed = await mayHaveServed(work, order, nodes)),
  });
  const ifUsed = (step: ClusterStep): ClusterStep => ({
    ...step,
    applies: (work) => isUsed && step.applies?.(work) !== false,
  });
  const refuse = ifUsed({
    id: 'refuseToLoseWrites',
    title: 'Refuse to lose new writes',
    effect: 'none',
    run: (work) => Promise.reject(hasServed(work, order)),
  });
  const stop = (work: ClusterStepContext, on: ConnectedNode) =>
    work.run.step({ ...stepNameOnHost(on.host, 'Stop node'), verb: 'stop' }, () => stopForGood(work, order, on));
  return [
    inspect('Check for new writes'),
    refuse,
    setClusterLifecycleStep('provisioning'),
    {
      id: 'stopNewGeneration',
      title: 'Stop the nodes of the new generation',
      effect: 'stopsVoter',
      says: 'stop the nodes, unless the new data has received a write',
      run: (work) => mapHostsInParallel(nodes, async (on) => void (await stop(work, on))),
    },
    inspect('Check for writes that arrived before the stop'),
    ...[...createRolloutSteps(continueGenerationSteps()).steps, setClusterLifecycleStep('provisioned')].map(ifUsed),
    refuse,
  ];
}

async function mayHaveServed(
  work: ClusterStepContext,
  order: StoredReseedRequest,
  nodes: readonly ConnectedNode[],
): Promise<boolean> {
  const { deps, cluster, claim, log } = work;
  if (!isUnprovenGeneration(cluster)) return true;
  const { found } = await claim.run.step({ ...CLUSTER_WIDE_STEP, step: 'Check for new writes' }, async () => {
    const reading = { signal: claim.run.signal, log };
    const survey = (on: ConnectedNode) =>
      surveyDataFolder(deps, { on, path: on.dataDir }, reading).catch((error: unknown) => {
        throw isAbort(error) ? error : cannotRead(order, on, error);
      });
    const all = await Promise.all(nodes.map(survey));
    const surveys = all.filter(({ generationId }) => generationId === generationIdOfOrder(cluster, order));
    const some = servedState(cluster.beginnings?.at(-1), { surveys }) !== 'no';
    return { state: 'succeeded', detail: some ? 'new writes found' : 'no new writes', found: some };
  });
  return found;
}

function cannotRead(order: StoredReseedRequest, { cluster, host }: ConnectedNode, cause: unknown): FailureError {
  const failure = failureOf(cause, { host: host.name });
  const message = `It is unknown whether the new data of ${cluster.name} has received writes, because it cannot be read on ${host.name}: ${failure.message}`;
  const nextStep = asNextStep(
    'If that can be repaired, abandon the change again.',
    insteadOfAbandoning(order, cluster, true),
  );
  return new FailureError({ ...failure, message, ...nextStep }, { cause });
}

function hasServed({ cluster: { name } }: ClusterStepContext, { command }: StoredReseedRequest): FailureError {
  return new FailureError({
    kind: 'refused',
    message: `The new data of ${name} has received writes, which would be lost by abandoning the change. The writes are kept.`,
    ...asNextStep(
      advice('Continue the change. Afterwards you can roll back to the previous data.', {
        kind: 'continueChange',
        cluster: name,
        command,
      }),
    ),
  });
}

/**
 * Restores the node's old configuration, with which it rejects the new generation's data. Resuming writes the new
 * configuration again.
 */
async function stopForGood(
  { deps, cluster, claim, log }: ClusterStepContext,
  order: StoredReseedRequest,
  on: ConnectedNode,
) {
  const { member, place } = on;
  const reading = { signal: claim.run.signal, log };
  const node = place.node(member.nodeId);
  // Settings that were only saved must not stay behind on the nodes that the change has reached.
  const before = { ...withAbandonBegun(cluster, order), ...cluster.lastApplied };
  const members = nodesBeforeReseed(deps.store, cluster, order).filter(({ isLeaving }) => !isLeaving);
  const desired = (await desiredHostsOf(deps, before, members)).find((one) => one.member.nodeId === member.nodeId);
  // A former member that the recovery has brought back has no configuration to return to.
  let configure: HostStep[] | null = null;
  if (desired) {
    const { steps, observed } = await inspectHost(
      deps,
      { ...desired, moved: members.filter(hasAddressChanged).map(memberAddressOf) },
      reading,
    );
    if (generationInConfig(observed.contents.get(node.config)) !== order.generation.number)
      return { state: 'unchanged', detail: `${member.name} does not have the new data` } as const;
    configure = steps.filter(({ resource }) => resource.kind === 'file' && resource.path === node.config);
  }
  const { generation = { number: 1, startedAtUnixMs: cluster.createdAtUnixMs } } = before;
  const votedIn = desired && !isUnprovenGeneration(before) ? generation : undefined;
  const input = { node: on, steps: configure, votedIn, fence: claim.fence(place) };
  await runOnNode(deps, { script: stopOnHost, input }, { ...reading, on, what: `stop ${member.name}` });
  return { state: 'succeeded', detail: `${member.name} is stopped` } as const;
}
