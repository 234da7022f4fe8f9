/** The steps that changes of a whole cluster are made of. See `clusters/provisioning.ts` for their order. */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { hasUnrecordedMembers } from '../../../monitoring/status/unmanaged.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { limitMs } from '../../../state/failures/limits.ts';
import { addressOf, dataFoldersOf, type StoredMember } from '../../../state/store/records.ts';
import type { Claim } from '../../record/claim.ts';
import type { Step } from '../../runner/change.ts';
import { memberOf } from '../../runner/follow.ts';
import { stoppedOnPurpose } from '../../runner/stopped-nodes.ts';
import { followWork } from '../../runner/work-watch.ts';
import { takeCapture } from '../host/capture.ts';
import type { ApplyContext, ClusterContext } from '../host/context.ts';
import type { DesiredHost } from '../host/desired-host.ts';
import type { HostApply } from '../host/host-apply.ts';
import { awaitStarts, verifyServing, waitForQuorum } from '../host/serving.ts';
import { type PlanRecord, plannedOnHost, whatChanged } from '../plan/plan-record.ts';
import { allHosts } from './all-hosts.ts';
import { loadedDigestOf } from './certificate-hosts.ts';
import { hostsLeft } from './hosts-away.ts';
import { type NodeRestart, restartOneByOne } from './rolling.ts';
import { type ClusterWork, type Rollout, type RolloutStep, WHOLE } from './rollout.ts';

export const QUORUM = { ...WHOLE, step: 'Quorum' };
export const WRITE_AND_READ = { ...WHOLE, step: 'Write and read' };

/** Comes first, because changes by another console would look like pending changes. */
export const readRecord: Step<ClusterWork & { isRecorded?: boolean }> = {
  title: "Read the cluster's record",
  risk: 'none',
  run: async (work) => (work.isRecorded = await work.claim.look()),
};

export const refuseStalePlan = (agreed: PlanRecord): RolloutStep => ({
  title: 'Compare with the agreed plan',
  risk: 'none',
  run({ hosts }) {
    const now = hosts.map((one) => plannedOnHost(one.desired.host, one.looked));
    if (JSON.stringify(now) === JSON.stringify(agreed.hosts)) return;
    throw new FailureError({
      kind: 'stalePlan',
      message: `The plan ${agreed.hash} is out of date: ${whatChanged(agreed.hosts, now)}. Nothing was changed.`,
      nextStep: 'Plan again, review the new plan, and apply it.',
    });
  },
});

export const leaveStopped: RolloutStep = {
  title: 'Leave nodes alone that were stopped on purpose',
  risk: 'none',
  async run(rollout) {
    // A restore or recovery starts every node, and so does what finishes it.
    if (rollout.cluster.beginnings?.at(-1)?.hasServed === false) return;
    const purpose = stoppedOnPurpose(rollout.parts, rollout.cluster.clusterId);
    rollout.stopped = rollout.hosts.filter((one) => one.mustStart && purpose.has(one.desired.member.nodeId));
    await allHosts(rollout.stopped, (one) => one.planWith({ staysStopped: true }));
  },
};

export const countChanges: RolloutStep = {
  title: 'Count the changes',
  risk: 'none',
  run: (rollout) => (rollout.changes = rollout.hosts.reduce((sum, one) => sum + one.looked.steps.length, 0)),
};

/** Comes before the lock, which is the first file that Synod creates on a host. */
export const captureHosts: RolloutStep = {
  title: 'Note the state of the hosts before the first change',
  risk: 'none',
  run: ({ parts, hosts }) => capture(parts, hosts),
};

export const ensureAuthority: RolloutStep = {
  title: 'Create the CA if there is none',
  risk: 'none',
  run: ({ parts, cluster }) => parts.keysOf(cluster.clusterId).ensure(),
};

export const issueCertificates: RolloutStep = {
  title: "Issue the nodes' certificates",
  risk: 'none',
  run({ parts, cluster, hosts }) {
    const keys = parts.keysOf(cluster.clusterId);
    return allHosts(hosts, async (one) => one.planWith({ keys: await keys.ofNode(one.desired.member) }));
  },
};

export const installFiles: RolloutStep = {
  title: 'Install the files',
  risk: 'changesHost',
  async run({ parts, cluster, hosts }) {
    await allHosts(hosts, (one) => one.put());
    await parts.keysOf(cluster.clusterId).noteInstalled(hosts.map(({ desired }) => desired.member.nodeId));
  },
};

export const startNodes: RolloutStep = {
  title: 'Start stopped nodes, and restart one by one those whose files have changed',
  risk: 'stopsVoter',
  run: (rollout) =>
    startAll(rollout).catch((error: unknown) => {
      const { kind, message } = failureOf(error);
      throw isPartial(rollout) && kind === 'wouldLoseQuorum' ? hostsLeft(rollout, message) : error;
    }),
};

/** `done`: ids of the nodes that an interrupted run has restarted, and that work. */
export const restartNodes = (done: readonly string[]): RolloutStep => ({
  title: 'Restart the nodes one by one',
  risk: 'stopsVoter',
  run({ parts, cluster: { clusterId }, hosts, away, consent, run, noteDone }) {
    const nodes = hosts
      .filter(({ desired }) => !done.includes(desired.member.nodeId))
      .map((one) => restartOf(one, () => one.restart().then(() => noteDone?.(one.desired.member.nodeId))));
    return restartOneByOne(parts.nodes, { clusterId, nodes, consent, away: slotsOf(away) }, run);
  },
});

/** Comes before the hosts are checked again, which forgets the steps. Nodes that stay behind do not fail a repair. */
export const awaitCertificates: RolloutStep = {
  title: 'Wait until the nodes that were not restarted have read their new certificates',
  risk: 'none',
  async run(rollout) {
    const { parts, cluster, hosts, run } = rollout;
    const wait = { clusterId: cluster.clusterId, timeoutMs: limitMs.start, signal: run.signal };
    const renewed = hosts.filter(
      (one) =>
        !one.mustStart &&
        !one.mustRestart &&
        one.looked.steps.some(({ resource }) => resource.phase === 'Certificates'),
    );
    await followWork(parts.nodes, wait, (status) => {
      rollout.behind = renewed.filter(({ desired: { member, keys } }) => {
        const { sample, service } = memberOf(status, member.nodeId);
        if (sample === null) return service === null || service.state === 'running';
        return (
          keys !== null && sample.certificates !== undefined && sample.certificates.digest !== loadedDigestOf(keys)
        );
      });
      return rollout.behind.length > 0 ? null : true;
    });
  },
};

export const verifyHosts: RolloutStep = {
  title: 'Check the hosts again',
  risk: 'none',
  run: ({ hosts }) => allHosts(hosts, (one) => one.verify()),
};

export const awaitQuorum: RolloutStep = {
  title: 'Wait for a quorum',
  risk: 'none',
  rows: [QUORUM],
  applies: shouldServe,
  run: ({ parts, cluster: { clusterId }, run }) =>
    run.step(QUORUM, async (report) => {
      await awaitStarts(parts.nodes, { clusterId, report, signal: run.signal });
      return waitForQuorum(parts.nodes, { clusterId, report }, run.signal);
    }),
};

export const noteServing: RolloutStep = {
  title: 'Note that the generation serves',
  risk: 'none',
  run: ({ parts, cluster, away, emptied }) =>
    parts.seeds.planted(cluster.clusterId, { isEverywhere: away.length + emptied.length === 0 }),
};

export const testWrite: RolloutStep = {
  title: 'Write a key and read it from every node',
  risk: 'touchesData',
  rows: [WRITE_AND_READ],
  applies: shouldServe,
  run(rollout) {
    const { parts, cluster, run } = rollout;
    return run.step(WRITE_AND_READ, async () =>
      verifyServing(
        await parts.ways.toPorts(cluster, startedMembers(rollout)),
        parts.nodes.status(cluster.clusterId),
        run.signal,
      ),
    );
  },
};

export const recordOtherMembers: RolloutStep = {
  title: 'Record members that an etcd client has added',
  risk: 'changesHost',
  applies: shouldServe,
  async run(rollout) {
    if (await recordUnmanaged(rollout.parts, rollout.cluster.clusterId, rollout.claim)) rollout.changes++;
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
  const { parts, hosts, run } = rollout;
  const { clusterId } = rollout.cluster;
  const running = hosts.filter((one) => one.mustRestart);
  const isDown = !hosts.some((one) => one.mustStart) && isServing(parts.nodes.status(clusterId)) === false;
  await allHosts(
    hosts.filter((one) => !running.includes(one)),
    (one) => one.start(),
  );
  if (running.length === 0) return;
  // The leader's agent is needed for the hand-over before its restart. Failures appear there.
  await Promise.allSettled(running.map((one) => one.wakeAgent()));
  if (!isDown) await waitForQuorum(parts.nodes, { clusterId }, run.signal).catch(() => undefined);
  const nodes = running.map((one) => ({
    ...restartOf(one, () => one.start()),
    // Changes are not undone, because they may be needed to restore the rest of the cluster.
    ...(isPartial(rollout) && { goBack: () => Promise.resolve(null) }),
  }));
  await restartOneByOne(parts.nodes, { clusterId, nodes, consent: rollout.consent, away: slotsOf(rollout.away) }, run);
}

function slotsOf(hosts: readonly HostApply[]): number[] {
  return hosts.map(({ desired }) => desired.member.memberSlot);
}

function restartOf(one: HostApply, restart: () => Promise<void>): NodeRestart {
  const { member, host } = one.desired;
  return { member, host, restart, goBack: () => one.goBack() };
}

export async function capture(parts: ClusterContext, work: readonly HostApply[]): Promise<void> {
  await allHosts(work, async ({ desired, looked }) => {
    if (looked.steps.length === 0) return;
    await takeCapture(parts, {
      ...captureOf(desired, looked),
      nowUnixMs: parts.clock(),
      isUntouched: !looked.place.roots.some((root) => looked.observed.entries.has(root)),
    });
  });
}

export function captureOf({ host, member }: DesiredHost, { place, gathered }: HostApply['looked']) {
  return { hostId: host.hostId, place, home: gathered.facts.home, dataFolders: dataFoldersOf(member) };
}

/**
 * Learns of members that an etcd client has added. Nodes cannot put them into the cluster's record, because only a console can sign it.
 * If it finds changes, takes the claim so that the operation writes the record at its end. Returns whether it found
 * any.
 */
async function recordUnmanaged({ store, nodes }: ApplyContext, clusterId: string, claim: Claim): Promise<boolean> {
  const status = nodes.status(clusterId);
  const witness = status.members.find(({ sample }) => sample?.configuration.configId === status.configId);
  if (witness === undefined || !hasUnrecordedMembers(status)) return false;
  await claim.take();
  const { configuration } = await nodes.agents.call(witness.hostId, 'configuration', { nodeId: witness.nodeId });
  const unmanaged = configuration.members.filter(({ nodeId }) => store.getMember(nodeId) === null).map(addressOf);
  store.putCluster({ ...store.cluster(clusterId), unmanaged });
  return true;
}
