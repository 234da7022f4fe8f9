/**
 * The steps that begin a cluster's next generation: the same nodes start again from one snapshot, the seed, and their
 * data is set aside. `restore.ts` and `recovery-steps.ts` each list them in their order.
 *
 * The attempt is recorded on the hosts before the first node stops, and each node's data is fenced as it stops. So
 * from then on no node takes a write that the seed lacks, whatever starts it. The new nodes refuse all writes but the
 * console's test write, which commits the attempt. `attempt.ts` says what happens after an interruption.
 */

import { failureOf } from '../../../state/failures/failure.ts';
import type { OperationStepResult } from '../../../state/operations/operations.ts';
import {
  type NextGenerationStart,
  withGenerationBegun,
  withRequestStored,
} from '../../../state/store/pure/reseed-states.ts';
import {
  foundingMemberFields,
  generationOf,
  type StoredReseedRequest,
  type StoredCluster,
  type StoredHost,
  type StoredMember,
} from '../../../state/store/records.ts';
import { connectToNodeHost } from '../data-folders/read-folder.ts';
import { mapHostsInParallel } from '../../install/cluster/all-hosts.ts';
import { skipWipedHosts } from '../../install/cluster/wiped.ts';
import { checkHostsStep } from '../../install/cluster/hosts-away.ts';
import * as phase from '../../install/cluster/phases.ts';
import { desiredHostsOf, withThisBuildVersions } from '../../install/cluster/planning.ts';
import {
  type ClusterStep,
  type ClusterStepContext,
  type Rollout,
  type RolloutStep,
  stepNamesForHosts,
  CLUSTER_WIDE_STEP,
} from '../../install/cluster/rollout.ts';
import { hostStepTitlesOf, stepNameOnHost } from '../../install/host/host-apply.ts';
import { type AttemptRequest, generationIdOfOrder, newAttemptOf } from './attempt.ts';
import { fenceNodeData, runOnNode } from './fence.ts';

/** Operators' scripts wait for this step by its name. */
const BEGIN = { ...CLUSTER_WIDE_STEP, step: 'Begin the generation' };
const BEGIN_ID = 'beginGeneration';

export type NextGeneration = Omit<NextGenerationStart, 'beganAtUnixMs' | 'membersBefore'>;

/** What the steps of one attempt share. */
export interface Attempt extends AttemptRequest {
  /** The hosts of the nodes that begin the generation. */
  readonly hosts: readonly Pick<StoredHost, 'hostId' | 'name'>[];
  /** The ids of these nodes. The other members become former members. Missing: all members. */
  readonly nodeIds?: readonly string[];
  /** Nodes that will be former members, and whose hosts answer. Failing to stop one of them is not fatal. */
  readonly leftOut?: readonly StoredMember[];
  /** Set by the step that creates the seed. Until then, hosts are checked and get their programs without one. */
  next?: NextGeneration;
  order?: StoredReseedRequest;
}

const WITHOUT_SEED: NextGeneration = {
  seed: { slot: 0, sha256: '0'.repeat(64), bytes: 0, revisionBump: 0, isPlanted: true },
  revision: 0,
};

/** Plans the attempt when a step first needs it. */
export function orderOf(attempt: Attempt, { deps, cluster }: ClusterStepContext): StoredReseedRequest {
  return (attempt.order ??= newAttemptOf(deps.store, cluster.clusterId, { ...attempt, nowUnixMs: deps.clock() }));
}

/** Makes the following steps target the next generation. Stores nothing. */
export const aimStep = (attempt: Attempt): RolloutStep => ({
  id: 'planNextGeneration',
  title: 'Plan for the next generation',
  effect: 'none',
  run: (rollout) => aim(rollout, attempt),
});

export const checkStep = ({ hosts }: Attempt, needs: 'all' | 'majority'): RolloutStep => ({
  ...checkHostsStep(needs),
  rows: stepNamesForHosts(hosts, 'Connect', 'Check host'),
});

/** Changes nothing that a running node uses. */
export const uploadStep = ({ hosts }: Attempt): RolloutStep => ({
  id: 'uploadSeed',
  title: 'Upload the programs and the seed',
  rows: stepNamesForHosts(hosts, 'Upload'),
  run: (rollout) => mapHostsInParallel(rollout.hosts, (one) => one.upload()),
});

export const fenceStep = (attempt: Attempt): RolloutStep => ({
  id: 'fence',
  title: 'Record the attempt, stop the nodes and fence their data',
  effect: 'stopsVoter',
  rows: stepNamesForHosts(attempt.hosts, 'Stop node'),
  run: (rollout) => fenceNodes(rollout, orderOf(attempt, rollout), attempt.leftOut ?? []),
});

/** Makes the new generation the desired state. */
export const beginStep = (attempt: Attempt, { place }: StoredCluster): RolloutStep => ({
  id: BEGIN_ID,
  title: 'Store and record the next generation',
  effect: 'touchesData',
  // Includes the per-host progress rows of the steps that follow.
  rows: [BEGIN, ...stepNamesForHosts(attempt.hosts, ...hostStepTitlesOf('present', place))],
  run: (rollout) => beginGeneration(rollout, attempt),
});

export const planAgainStep: RolloutStep = {
  id: 'planAgain',
  title: 'Plan again',
  effect: 'none',
  run: ({ hosts }) => mapHostsInParallel(hosts, (one) => one.recheck()),
};

/** Nodes that are already in the new generation keep their data. */
export const setAsideStep: RolloutStep = { ...phase.installHostFiles, effect: 'touchesData' };

export const recordCommitStep: RolloutStep = {
  ...phase.markClusterServing,
  async run(rollout) {
    await phase.markClusterServing.run(rollout);
    await rollout.claim.recordProgress();
  },
};

/** A rerun that continues an attempt checks the hosts, and then runs the attempt's steps after `beginStep`. */
export function continuing(steps: readonly RolloutStep[], says: string): RolloutStep[] {
  const rest = steps.slice(steps.findIndex(({ id }) => id === BEGIN_ID) + 1);
  return [
    checkHostsStep('majority'),
    skipWipedHosts,
    setClusterLifecycleStep('provisioning'),
    ...rest.map((step) => ({ ...step, says: step.id === phase.startNodes.id ? says : [] })),
  ];
}

export function setClusterLifecycleStep(lifecycle: 'provisioning' | 'provisioned'): ClusterStep {
  return {
    id: 'setLifecycle',
    title: `Mark the cluster as ${lifecycle}`,
    run: (work) => setClusterLifecycle(work, lifecycle),
  };
}

export function setClusterLifecycle(
  { deps: { store }, cluster }: ClusterStepContext,
  lifecycle: StoredCluster['lifecycle'],
): void {
  // A new generation's nodes start with the pending settings applied.
  const applied = lifecycle === 'provisioned' && { lastApplied: undefined };
  store.putCluster({ ...store.cluster(cluster.clusterId), lifecycle, ...applied });
}

async function fenceNodes(
  rollout: Rollout,
  order: StoredReseedRequest,
  leftOut: readonly StoredMember[],
): Promise<void> {
  const { deps, cluster, claim, run, log, hosts } = rollout;
  const ran = new Map([
    ...hosts.map(
      ({ desired: { member }, inspected }) =>
        [member, inspected.observed.services.get(member.nodeId)?.isRunning] as const,
    ),
    ...leftOut.map(
      (member) => [member, deps.nodes.observations.node(member.nodeId)?.service.state === 'running'] as const,
    ),
  ]);
  const fenced = [...ran]
    .map(([{ nodeId }, didRun = false]) => ({ nodeId, didRun }))
    .filter(({ nodeId }) => !order.fenced.some((one) => one.nodeId === nodeId));
  const stored = { ...order, fenced: [...order.fenced, ...fenced] };
  deps.store.putCluster(withRequestStored(deps.store.cluster(cluster.clusterId), stored));
  await claim.recordAttempt();
  const stop = async (member: StoredMember): Promise<OperationStepResult> => {
    const on = await connectToNodeHost(deps, { cluster, member }, run.signal);
    const input = { node: on, generationId: generationIdOfOrder(cluster, order), fence: claim.guardOn(on) };
    await runOnNode(
      deps,
      { script: fenceNodeData, input },
      { on, what: `stop ${member.name}`, signal: run.signal, log },
    );
    return { state: 'succeeded', detail: `${member.name} is stopped` };
  };
  await mapHostsInParallel([...ran.keys()], async (member) => {
    await run.step({ ...stepNameOnHost(deps.hosts.get(member.hostId), 'Stop node'), verb: 'stop' }, () =>
      stop(member).catch((error: unknown): OperationStepResult => {
        if (!leftOut.includes(member) || run.signal.aborted) throw error;
        return { state: 'skipped', detail: failureOf(error).message };
      }),
    );
  });
}

async function beginGeneration(rollout: Rollout, attempt: Attempt): Promise<void> {
  const { deps, claim, run } = rollout;
  const { store } = deps;
  const { cluster, members } = await aim(rollout, attempt);
  await run.step(BEGIN, async () => {
    store.transaction(() => {
      for (const member of store.listMembers(cluster.clusterId))
        store.putMember({ ...member, isLeaving: true, former: { hasStoodDown: false } });
      for (const member of members) store.putMember(member);
      store.putCluster({ ...cluster, lifecycle: 'provisioning' });
    });
    await claim.recordAttempt({ hasBegun: true });
    return { state: 'succeeded', detail: `number ${generationOf(cluster)}` };
  });
}

/** The members of the next generation are its founders, at their present addresses. */
async function aim(rollout: Rollout, attempt: Attempt) {
  const { store, clock } = rollout.deps;
  const before = store.cluster(rollout.cluster.clusterId);
  const { next = WITHOUT_SEED, nodeIds } = attempt;
  const start = { ...next, membersBefore: store.listMembers(before.clusterId).length, beganAtUnixMs: clock() };
  const cluster = withThisBuildVersions(rollout.deps, withGenerationBegun(before, orderOf(attempt, rollout), start));
  const members = store
    .listNodes(before.clusterId)
    .filter(({ nodeId, isLeaving }) => nodeIds?.includes(nodeId) ?? !isLeaving)
    .toSorted((one, other) => one.memberSlot - other.memberSlot)
    .map((member) => ({ ...member, ...foundingMemberFields, former: undefined }));
  const desiredHosts = await desiredHostsOf(rollout.deps, cluster, members);
  const aimed = (some: Rollout['hosts']) =>
    some.filter((one) => {
      const desired = desiredHosts.find(({ member }) => member.nodeId === one.desired.member.nodeId);
      if (desired) one.aimAt({ ...desired, moved: [] });
      return desired !== undefined;
    });
  rollout.hosts = aimed(rollout.hosts);
  rollout.away = aimed(rollout.away);
  return { cluster, members };
}
