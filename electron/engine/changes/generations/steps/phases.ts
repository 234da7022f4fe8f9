/**
 * The steps that begin a cluster's next generation: the same nodes start again from one snapshot, the seed, and their
 * data is set aside. Restoring in place, going back and recovering are sequences of these steps.
 *
 * The request is stored before the first node stops, and each node's data is fenced as it stops. So from then on no
 * node takes a write that the seed lacks, whatever starts it. `begin` makes the new generation the desired state. Until
 * that generation has served, the request can be abandoned.
 */

import type { ReseedCommand } from '../../../../contract/model/reseed-command.ts';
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
import { fenceNodeData, runOnNode } from './fence.ts';
import { generationIdOfOrder, reseedOrderOf } from './order.ts';

/** Operators' scripts wait for this step by its name. */
const BEGIN = { ...CLUSTER_WIDE_STEP, step: 'Begin the generation' };

export interface NextGeneration extends Omit<NextGenerationStart, 'beganAtUnixMs' | 'membersBefore'> {
  /** The nodes that begin the generation. The other members become former members. Missing: all members. */
  readonly nodeIds?: readonly string[];
}

type StepName = 'aim' | 'check' | 'upload' | 'fence' | 'begin';

interface Reseed {
  readonly command: ReseedCommand;
  /** The hosts of the nodes that begin the generation. */
  readonly hosts: readonly Pick<StoredHost, 'hostId' | 'name'>[];
  readonly place: StoredCluster['place'];
  readonly needs: 'all' | 'majority';
  /** Called by each step, because an earlier step may have created the seed. */
  readonly next: () => NextGeneration;
  /** Nodes that will be former members, and whose hosts answer. Failing to stop one of them is not fatal. */
  readonly leftOut?: readonly StoredMember[];
}

/** The path on this computer at which the seed of the next generation must be. */
export function nextSeedPath({ deps, cluster }: Pick<ClusterStepContext, 'deps' | 'cluster'>): string {
  return deps.seeds.pathOf(cluster.clusterId, generationOf(cluster) + 1);
}

/** The steps up to the commit point, in order. Only the last two need the final seed file. */
export function prepareGenerationSteps({
  command,
  hosts,
  place,
  needs,
  next,
  leftOut = [],
}: Reseed): Record<StepName, RolloutStep> {
  let order: StoredReseedRequest | undefined;
  const orderIn = ({ deps, cluster }: Rollout) =>
    (order ??= reseedOrderOf(deps.store, cluster.clusterId, { command, nowUnixMs: deps.clock() }));
  return {
    /** Makes the following steps target the next generation. Stores nothing. */
    aim: {
      id: 'planNextGeneration',
      title: 'Plan for the next generation',
      effect: 'none',
      run: (rollout) => aim(rollout, orderIn(rollout), next()),
    },
    check: { ...checkHostsStep(needs), rows: stepNamesForHosts(hosts, 'Connect', 'Check host') },
    /** Changes nothing that a running node uses. */
    upload: {
      id: 'uploadSeed',
      title: 'Upload the programs and the seed',
      rows: stepNamesForHosts(hosts, 'Upload'),
      run: (rollout) => mapHostsInParallel(rollout.hosts, (one) => one.upload()),
    },
    fence: {
      id: 'fence',
      title: 'Store the order, stop the nodes and fence their data',
      effect: 'stopsVoter',
      rows: stepNamesForHosts(hosts, 'Stop node'),
      run: (rollout) => fenceNodes(rollout, orderIn(rollout), leftOut),
    },
    begin: {
      id: 'beginGeneration',
      title: 'Store and record the next generation',
      effect: 'touchesData',
      // Includes the per-host progress rows of `startGenerationSteps`, which runs next.
      rows: [BEGIN, ...stepNamesForHosts(hosts, ...hostStepTitlesOf('present', place))],
      run: (rollout) => beginGeneration(rollout, orderIn(rollout), next()),
    },
  };
}

/** Follows `begin`. `says`: the preview's lines for three of the steps. */
export function startGenerationSteps(says: Partial<Record<'setAside' | 'start' | 'serve', string>>): RolloutStep[] {
  const saying = (line: string | undefined, step: RolloutStep) => (line === undefined ? step : { ...step, says: line });
  return [
    {
      id: 'planAgain',
      title: 'Plan again',
      effect: 'none',
      run: ({ hosts }) => mapHostsInParallel(hosts, (one) => one.recheck()),
    },
    phase.issueCertificates,
    saying(says.setAside, { ...phase.installHostFiles, effect: 'touchesData' }),
    saying(says.start, phase.startNodes),
    phase.verifyHosts,
    phase.awaitQuorum,
    // This is the generation's first write, so it supersedes the previous generation.
    saying(says.serve, phase.testWriteStep),
    phase.markClusterServing,
  ];
}

/** The remaining steps after an interruption past `begin`. Nodes already in the new generation keep their data. */
export function continueGenerationSteps(says?: string): RolloutStep[] {
  return [
    checkHostsStep('majority'),
    skipWipedHosts,
    setClusterLifecycleStep('provisioning'),
    ...startGenerationSteps(says === undefined ? {} : { start: says }),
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
  await claim.recordProgress();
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

async function beginGeneration(rollout: Rollout, order: StoredReseedRequest, next: NextGeneration): Promise<void> {
  const { deps, claim, run } = rollout;
  const { store } = deps;
  const { cluster, members } = await aim(rollout, order, next);
  await run.step(BEGIN, async () => {
    store.transaction(() => {
      for (const member of store.listMembers(cluster.clusterId))
        store.putMember({ ...member, isLeaving: true, former: { hasStoodDown: false } });
      for (const member of members) store.putMember(member);
      store.putCluster({ ...cluster, lifecycle: 'provisioning' });
    });
    await claim.recordGeneration();
    return { state: 'succeeded', detail: `number ${generationOf(cluster)}` };
  });
}

/** The members of the next generation are its founders, at their present addresses. */
async function aim(rollout: Rollout, order: StoredReseedRequest, { nodeIds, ...next }: NextGeneration) {
  const { store, clock } = rollout.deps;
  const before = store.cluster(rollout.cluster.clusterId);
  const start = { ...next, membersBefore: store.listMembers(before.clusterId).length, beganAtUnixMs: clock() };
  const cluster = withThisBuildVersions(rollout.deps, withGenerationBegun(before, order, start));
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
