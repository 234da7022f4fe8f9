/** The steps that changes of a whole cluster are made of. See `clusters/provisioning.ts` for their order. */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { hasUnrecordedMembers } from '../../../monitoring/status/unmanaged.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import { memberAddressOf, dataFoldersOf, type StoredMember } from '../../../state/store/records.ts';
import type { ExclusiveClusterAccess } from '../../sharing/record/claim.ts';
import type { ChangeStep } from '../../runner/change.ts';
import { memberOf } from '../../runner/follow.ts';
import { nodesStoppedOnPurpose } from '../../runner/stopped-nodes.ts';
import { waitWhileProgressing } from '../../runner/progress-monitor.ts';
import { saveHostBaseline } from '../host/baseline.ts';
import type { ApplyContext, ClusterContext } from '../host/context.ts';
import type { DesiredHost } from '../host/desired-host.ts';
import type { HostApplier } from '../host/host-apply.ts';
import { awaitNodeStarts, verifyServing, waitForQuorum } from '../host/serving.ts';
import { type StoredPlan, storedHostPlanOf, describePlanDrift } from '../plan/plan-record.ts';
import { mapHostsInParallel } from './all-hosts.ts';
import { nodeKeysDigestOf } from '../../../state/certificates/node-keys.ts';
import { skippedHostsError } from './hosts-away.ts';
import { type NodeRestart, runRollingRestart } from './rolling.ts';
import { type ClusterStepContext, type Rollout, type RolloutStep, CLUSTER_WIDE_STEP } from './rollout.ts';

export const QUORUM_STEP = { ...CLUSTER_WIDE_STEP, step: 'Quorum' };
export const WRITE_AND_READ_STEP = { ...CLUSTER_WIDE_STEP, step: 'Write and read' };

/** Comes first, because changes by another console would look like pending changes. */
export const readClusterRecordStep: ChangeStep<ClusterStepContext & { isRecorded?: boolean }> = {
  id: 'readClusterRecord',
  title: "Read the cluster's record",
  effect: 'none',
  run: async (work) => (work.isRecorded = await work.claim.poll()),
};

export const refuseStalePlan = (agreed: StoredPlan): RolloutStep => ({
  id: 'compareAgreedPlan',
  title: 'Compare with the agreed plan',
  effect: 'none',
  run({ hosts }) {
    const now = hosts.map((one) => storedHostPlanOf(one.desired.host, one.inspected));
    if (JSON.stringify(now) === JSON.stringify(agreed.hosts)) return;
    throw new FailureError({
      kind: 'stalePlan',
      message: `The plan ${agreed.hash} is out of date: ${describePlanDrift(agreed.hosts, now)}. Nothing was changed.`,
      nextStep: 'Plan again, review the new plan, and apply it.',
    });
  },
});

export const skipStoppedNodes: RolloutStep = {
  id: 'skipStoppedNodes',
  title: 'Leave nodes alone that were stopped on purpose',
  effect: 'none',
  async run(rollout) {
    // A restore or recovery starts every node, and so does the apply that completes it.
    if (rollout.cluster.beginnings?.at(-1)?.hasServed === false) return;
    const purpose = nodesStoppedOnPurpose(rollout.deps, rollout.cluster.clusterId);
    rollout.stopped = rollout.hosts.filter((one) => one.mustStart && purpose.has(one.desired.member.nodeId));
    await mapHostsInParallel(rollout.stopped, (one) => one.planWith({ staysStopped: true }));
  },
};

export const countHostChanges: RolloutStep = {
  id: 'countChanges',
  title: 'Count the changes',
  effect: 'none',
  run: (rollout) => (rollout.changes = rollout.hosts.reduce((sum, one) => sum + one.inspected.steps.length, 0)),
};

/** Comes before the lock, which is the first file that Synod creates on a host. */
export const captureHostBaselines: RolloutStep = {
  id: 'captureBaselines',
  title: 'Note the state of the hosts before the first change',
  effect: 'none',
  run: ({ deps, hosts }) => captureBaselinesOfHosts(deps, hosts),
};

export const ensureClusterCa: RolloutStep = {
  id: 'ensureCa',
  title: 'Create the CA if there is none',
  effect: 'none',
  run: ({ deps, cluster }) => deps.keysOf(cluster.clusterId).ensure(),
};

export const issueCertificates: RolloutStep = {
  id: 'issueCertificates',
  title: "Issue the nodes' certificates",
  effect: 'none',
  run({ deps, cluster, hosts }) {
    const keys = deps.keysOf(cluster.clusterId);
    return mapHostsInParallel(hosts, async (one) => one.planWith({ keys: await keys.ofNode(one.desired.member) }));
  },
};

export const installHostFiles: RolloutStep = {
  id: 'installFiles',
  title: 'Install the files',
  async run({ deps, cluster, hosts }) {
    await mapHostsInParallel(hosts, (one) => one.put());
    await deps.keysOf(cluster.clusterId).noteInstalled(hosts.map(({ desired }) => desired.member.nodeId));
  },
};

export const startNodes: RolloutStep = {
  id: 'startNodes',
  title: 'Start stopped nodes, and restart one by one those whose files have changed',
  effect: 'stopsVoter',
  run: (rollout) =>
    startAll(rollout).catch((error: unknown) => {
      const { kind, message } = failureOf(error);
      throw isPartial(rollout) && kind === 'wouldLoseQuorum' ? skippedHostsError(rollout, message) : error;
    }),
};

/** `done`: ids of the nodes that an interrupted run has restarted, and that work. */
export const restartNodes = (done: readonly string[]): RolloutStep => ({
  id: 'restartNodes',
  title: 'Restart the nodes one by one',
  effect: 'stopsVoter',
  run({ deps, cluster: { clusterId }, hosts, away, consent, run, noteDone }) {
    const nodes = hosts
      .filter(({ desired }) => !done.includes(desired.member.nodeId))
      .map((one) => restartOf(one, () => one.restart().then(() => noteDone?.(one.desired.member.nodeId))));
    return runRollingRestart(deps.nodes, { clusterId, nodes, consent, away: slotsOf(away) }, run);
  },
});

/**
 * Must run before the hosts are rechecked, because the recheck discards the planned steps. A node that is slow to load
 * its certificates does not fail a repair.
 */
export const awaitCertificateReload: RolloutStep = {
  id: 'awaitCertificateReload',
  title: 'Wait until the nodes that were not restarted have read their new certificates',
  effect: 'none',
  async run(rollout) {
    const { deps, cluster, hosts, run } = rollout;
    const wait = { clusterId: cluster.clusterId, timeoutMs: progressTimeoutsMs.start, signal: run.signal };
    const renewed = hosts.filter(
      (one) =>
        !one.mustStart &&
        !one.mustRestart &&
        one.inspected.steps.some(({ resource }) => resource.phase === 'Certificates'),
    );
    await waitWhileProgressing(deps.nodes, wait, (status) => {
      rollout.behind = renewed.filter(({ desired: { member, keys } }) => {
        const { sample, service } = memberOf(status, member.nodeId);
        if (sample === null) return service === null || service.state === 'running';
        return keys !== null && sample.certificates.digest !== nodeKeysDigestOf(keys);
      });
      return rollout.behind.length > 0 ? null : true;
    });
  },
};

export const verifyHosts: RolloutStep = {
  id: 'checkHostsAgain',
  title: 'Check the hosts again',
  effect: 'none',
  run: ({ hosts }) => mapHostsInParallel(hosts, (one) => one.verify()),
};

export const awaitQuorum: RolloutStep = {
  id: 'awaitQuorum',
  title: 'Wait for a quorum',
  effect: 'none',
  rows: [QUORUM_STEP],
  applies: shouldServe,
  run: ({ deps, cluster: { clusterId }, run }) =>
    run.step(QUORUM_STEP, async (report) => {
      await awaitNodeStarts(deps.nodes, { clusterId, report, signal: run.signal });
      return waitForQuorum(deps.nodes, { clusterId, report }, run.signal);
    }),
};

export const markClusterServing: RolloutStep = {
  id: 'noteGenerationServes',
  title: 'Note that the generation serves',
  effect: 'none',
  run: ({ deps, cluster, away, emptied }) =>
    deps.seeds.planted(cluster.clusterId, { isEverywhere: away.length + emptied.length === 0 }),
};

export const testWriteStep: RolloutStep = {
  id: 'testWrite',
  title: 'Write a key and read it from every node',
  effect: 'touchesData',
  rows: [WRITE_AND_READ_STEP],
  applies: shouldServe,
  run(rollout) {
    const { deps, cluster, run } = rollout;
    return run.step(WRITE_AND_READ_STEP, async () =>
      verifyServing(
        await deps.routes.toPorts(cluster, startedMembers(rollout)),
        deps.nodes.status(cluster.clusterId),
        run.signal,
      ),
    );
  },
};

export const recordUnmanagedMembersStep: RolloutStep = {
  id: 'recordUnmanagedMembers',
  title: 'Record members that an etcd client has added',
  applies: shouldServe,
  async run(rollout) {
    if (await recordUnmanagedMembers(rollout.deps, rollout.cluster.clusterId, rollout.claim)) rollout.changes++;
  },
};

export function startedMembers({ hosts }: Rollout): StoredMember[] {
  return hosts.filter((one) => !one.desired.staysStopped).map((one) => one.desired.member);
}

/** False if the nodes that were stopped on purpose leave no majority. Nodes on hosts that do not answer may still vote. */
export function shouldServe(rollout: Rollout): boolean {
  const started = startedMembers(rollout).length;
  return rollout.away.length > 0 || isMajority(started, started + rollout.stopped.length);
}

function isPartial({ away, stopped }: Rollout): boolean {
  return away.length + stopped.length > 0;
}

async function startAll(rollout: Rollout): Promise<void> {
  const { deps, hosts, run } = rollout;
  const { clusterId } = rollout.cluster;
  const running = hosts.filter((one) => one.mustRestart);
  const isDown = !hosts.some((one) => one.mustStart) && isServing(deps.nodes.status(clusterId)) === false;
  await mapHostsInParallel(
    hosts.filter((one) => !running.includes(one)),
    (one) => one.start(),
  );
  if (running.length === 0) return;
  // The hand-over before the leader's restart needs the leader's agent. The hand-over reports any failure.
  await Promise.allSettled(running.map((one) => one.wakeAgent()));
  if (!isDown) await waitForQuorum(deps.nodes, { clusterId }, run.signal).catch(() => undefined);
  const nodes = running.map((one) => ({
    ...restartOf(one, () => one.start()),
    // Changes are not undone, because they may be needed to restore the rest of the cluster.
    ...(isPartial(rollout) && { goBack: () => Promise.resolve(null) }),
  }));
  await runRollingRestart(deps.nodes, { clusterId, nodes, consent: rollout.consent, away: slotsOf(rollout.away) }, run);
}

function slotsOf(hosts: readonly HostApplier[]): number[] {
  return hosts.map(({ desired }) => desired.member.memberSlot);
}

function restartOf(one: HostApplier, restart: () => Promise<void>): NodeRestart {
  const { member, host } = one.desired;
  return { member, host, restart, goBack: () => one.goBack() };
}

export async function captureBaselinesOfHosts(deps: ClusterContext, work: readonly HostApplier[]): Promise<void> {
  await mapHostsInParallel(work, async ({ desired, inspected }) => {
    if (inspected.steps.length === 0) return;
    await saveHostBaseline(deps, {
      ...baselineRequestOf(desired, inspected),
      nowUnixMs: deps.clock(),
      isUntouched: !inspected.place.roots.some((root) => inspected.observed.entries.has(root)),
    });
  });
}

export function baselineRequestOf({ host, member }: DesiredHost, { place, gathered }: HostApplier['inspected']) {
  return { hostId: host.hostId, place, home: gathered.facts.home, dataFolders: dataFoldersOf(member) };
}

/**
 * Learns of members that an etcd client has added. Nodes cannot put them into the cluster's record, because only a console can sign it.
 * If it finds changes, takes the claim so that the operation writes the record at its end. Returns whether it found
 * any.
 */
async function recordUnmanagedMembers(
  { store, nodes }: ApplyContext,
  clusterId: string,
  claim: ExclusiveClusterAccess,
): Promise<boolean> {
  const status = nodes.status(clusterId);
  const witness = status.members.find(({ sample }) => sample?.configuration.configId === status.configId);
  if (witness === undefined || !hasUnrecordedMembers(status)) return false;
  await claim.take();
  const { configuration } = await nodes.agents.call(witness.hostId, 'configuration', { nodeId: witness.nodeId });
  const unmanaged = configuration.members.filter(({ nodeId }) => store.getMember(nodeId) === null).map(memberAddressOf);
  store.putCluster({ ...store.cluster(clusterId), unmanaged });
  return true;
}
