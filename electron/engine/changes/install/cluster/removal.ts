/** Destroys a cluster, or resumes doing so. Each member is deleted once its host is clean; the keys go last. */
import { hostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { formatList, pluralize } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { adviceToForgetHost } from '../../../hosts/registry/host-in-use.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { advice, asNextStep, joinAdvice, nextStepOf } from '../../../state/failures/pure/advice.ts';
import { dataFoldersOf, type StoredCluster, type StoredMember } from '../../../state/store/records.ts';
import { forgetKnownClusterRecord } from '../../../state/store/known-records.ts';
import { otherClusterIdsOf, pairsAfterDestruction } from '../../../state/store/pure/pairs.ts';
import type { Change } from '../../runner/change.ts';
import { DATA_REPLACEMENT_SCOPE } from '../../runner/conflicts.ts';
import { compareWithBaseline, deleteHostBaseline } from '../host/baseline.ts';
import type { ClusterContext } from '../host/context.ts';
import type { DesiredHost } from '../host/desired-host.ts';
import { HostApplier, hostStepTitlesOf } from '../host/host-apply.ts';
import { inspectHost } from '../host/inspect-host.ts';
import { isOnlyNodeOnHost, nodeFolderOn } from '../plan/gone.ts';
import { mapHostsInParallel } from './all-hosts.ts';
import { changePairsStep } from './change-pairs.ts';
import { archiveLocationOf, LastWrites } from './last-writes.ts';
import type { NodeOnHost } from './node-files.ts';
import { baselineRequestOf } from './phases.ts';
import {
  type ClusterStep,
  type ClusterStepContext,
  type ProvisioningDeps,
  stepNamesForHosts,
  CLUSTER_WIDE_STEP,
} from './rollout.ts';
import { isUnsupportedRelease } from '../../../migrations/minimum-release.ts';
import { backupsViewOf } from '../../../monitoring/status/backups-view.ts';
import type { ClusterStatus } from '../../../monitoring/status/cluster-status.ts';
import { consentOf } from '../../runner/consent.ts';
import { isRiskAccepted, type PlannedRisk } from '../../runner/risks.ts';
import { describeOffHostBackups } from '../../../../contract/model/scheduled-backups.ts';
import { noteDestroyed } from '../../../state/store/destroyed-clusters.ts';

interface Order {
  readonly clusterId: string;
}

export const LAST_WRITES_LOST: PlannedRisk = {
  kind: 'loss',
  subject: 'archive',
  isPossible: true,
  text: 'The last writes may be missing from the archive. Unless you accept that, nothing is deleted until Synod has read them back from the backup destination.',
};

export interface DestructionFacts {
  readonly status: ClusterStatus;
  readonly before: StoredCluster;
  /** Includes removed nodes that still have files on their hosts. */
  readonly nodes: readonly NodeOnHost[];
}

export const destroyClusterChange: Change<Order, DestructionFacts, ProvisioningDeps> = {
  name: 'destroy',
  offers: ({ cluster: { clusterId, name } }) => [
    {
      request: { kind: 'clusterDestroy', clusterId },
      title: `Destroy ${name} and its data`,
      run: 'Destroy',
      targetId: clusterId,
      tone: 'danger',
      alias: 'delete remove drop uninstall',
    },
  ],
  observe: (deps, { clusterId }) => ({
    before: deps.store.cluster(clusterId),
    status: deps.nodes.status(clusterId),
    nodes: deps.store.listNodes(clusterId).map((member) => ({ member, host: deps.hosts.get(member.hostId) })),
  }),
  plan(_, { before, status, nodes }) {
    const hosts = nodes.map(({ host }) => host);
    const { name, clusterId, place, lifecycle } = before;
    const beforeDestroy = lifecycle === 'destroying' ? before.beforeDestroy : lifecycle;
    const cluster: StoredCluster = { ...before, lifecycle: 'destroying', beforeDestroy };
    const count = new Set(hosts.map(({ hostId }) => hostId)).size;
    const gone = `${name} was removed from ${count === 1 ? 'its host' : count === 0 ? 'its hosts' : `all ${count} hosts`}.`;
    const proofs: HostComparison[] = [];
    let isBegun = false;
    const archiving = archiveStep(before);
    // Once data is deleted, the last writes are no longer known.
    const archives = beforeDestroy !== undefined && archiveLocationOf(before) !== null;
    return {
      kind: 'clusterDestroy',
      title: `Destroy ${name}`,
      cluster,
      warnings: describeUnreachable(status),
      risks: [deletionOf(status), ...(archives ? [LAST_WRITES_LOST] : [])],
      consent: consentOf(status, { outage: true }),
      unfinished: 'judged',
      resume: { order: { kind: 'destroyCluster', cluster: name } },
      touches: DATA_REPLACEMENT_SCOPE,
      lock: 'reachable',
      steps: [
        {
          id: 'markDestroying',
          title: 'Mark the cluster as being destroyed',
          effect: 'none',
          run: ({ deps }) => deps.store.putCluster(cluster),
        },
        ...(archives ? [archiving.step] : []),
        {
          id: 'removeNodes',
          title: 'Take the nodes off their hosts',
          effect: 'touchesData',
          says: nodes.flatMap((node) => describeTakingOff(before, node)),
          rows: [
            { ...CLUSTER_WIDE_STEP, step: 'Lock' },
            ...hosts.flatMap((host) => stepNamesForHosts([host], ...hostStepTitlesOf('gone', place))),
          ],
          run(work) {
            isBegun = true;
            return takeAllOff(work, proofs);
          },
        },
        ...(otherClusterIdsOf(before).length > 0 ? [changePairsStep(pairsAfterDestruction)] : []),
        {
          id: 'forgetCluster',
          title: 'Forget the cluster and its keys',
          effect: 'none',
          async run({ deps }) {
            noteDestroyed(deps.store, clusterId);
            await forgetCluster(deps, clusterId);
          },
        },
      ],
      outcome: () =>
        [gone, ...archiving.findings, ...(proofs.length === 0 ? [] : [describeCleanHosts(proofs)])].join(' '),
      onFailure({ deps }, error) {
        if (!isBegun && !archiving.hasStoppedNodes()) deps.store.putCluster(before);
        return error;
      },
    };
  },
};

function deletionOf(status: ClusterStatus): PlannedRisk {
  const { name } = status.cluster;
  const keys = Math.max(0, ...status.members.map(({ observation }) => observation?.sample?.keys ?? 0));
  const count = keys > 0 ? ` (${pluralize(keys, 'key')})` : '';
  const text = `This deletes the nodes of ${name} with all their data${count}, and the scheduled backups on their hosts.`;
  return { kind: 'deletion', subject: name, text: `${text} ${describeOffHostBackups(backupsViewOf(status))}` };
}

function describeUnreachable({ members, hosts, upgrade }: ClusterStatus): string[] {
  // A cluster that needs an upgrade has no agents.
  return members
    .filter(({ hostId }) => (upgrade ? hosts.get(hostId)?.failure : !hosts.get(hostId)?.agentConnected))
    .map(({ name }) => `${name} cannot be reached now: its files stay on its host.`);
}

function archiveStep(before: StoredCluster) {
  const location = archiveLocationOf(before);
  const row = { ...CLUSTER_WIDE_STEP, step: 'Check the archive' };
  const findings: string[] = [];
  let lastWrites: LastWrites | null = null;
  const skipCheck = (acceptLoss: boolean) => {
    const doubt = `${before.name} needs an upgrade, so this console cannot check whether ${location} has its last writes.`;
    const nextStep = 'Nothing was deleted. Upgrade the cluster first, or accept that the last writes may be lost.';
    if (!acceptLoss) throw new FailureError({ kind: 'lossNotAccepted', message: doubt, nextStep });
    findings.push(`Warning: ${doubt}`);
    return { state: 'skipped', detail: 'the loss of the last writes was accepted' } as const;
  };
  const check = async (work: ClusterStepContext) => {
    const { deps, cluster } = work;
    const acceptLoss = isRiskAccepted(LAST_WRITES_LOST, work.accepted);
    if (isUnsupportedRelease(cluster.releaseVersion)) return skipCheck(acceptLoss);
    lastWrites = new LastWrites(work, { isResumed: before.beforeDestroy === 'incomplete' });
    await lastWrites.askNodes();
    if (lastWrites.revision === null && !(await mayHaveNodesOnHosts(work)))
      return { state: 'skipped', detail: 'no host has a node' } as const;
    // If the destruction is interrupted and abandoned, an apply must start the nodes.
    deps.store.putCluster({ ...cluster, beforeDestroy: 'incomplete' });
    const gap = acceptLoss ? await lastWrites.stopAndCompare() : await lastWrites.archive();
    findings.push(gap ? `Warning: ${gap}` : lastWrites.describeArchive());
    return { state: 'succeeded', detail: gap ? 'the loss of the last writes was accepted' : 'complete' } as const;
  };
  const step: ClusterStep = {
    id: 'archiveLastWrites',
    title: 'Archive the last writes',
    says: `all hosts: stop the nodes, and check that ${location} has their last writes`,
    rows: [{ ...CLUSTER_WIDE_STEP, step: 'Lock' }, row],
    run: (work) => work.run.step(row, () => check(work)),
  };
  return { step, findings, hasStoppedNodes: () => lastWrites?.isStopped ?? false };
}

/** false: nothing would be deleted, for example because another console has destroyed the cluster. */
async function mayHaveNodesOnHosts({ deps, cluster, run }: ClusterStepContext): Promise<boolean> {
  const inspections = await Promise.allSettled(
    deps.store
      .listMembers(cluster.clusterId)
      .map((member) => inspectHost(deps, desiredHostAfterRemoval(deps, cluster, member), { signal: run.signal })),
  );
  return inspections.some(
    (one) => one.status === 'rejected' || one.value.steps.some(({ resource }) => resource.kind === 'noTree'),
  );
}

function describeTakingOff({ place }: StoredCluster, { member, host }: NodeOnHost) {
  const { configDir, stateDir } = hostPaths(place, '~').node(member.nodeId);
  const chosen = dataFoldersOf(member).map((folder) => nodeFolderOn(folder, member.nodeId));
  const programs = place === 'home' ? '~/.synod' : '/opt/synod';
  return [
    `stop ${member.name} and delete ${formatList([...new Set([configDir, stateDir, ...chosen])])}`,
    ...(place === 'system' ? ['remove the timer that checks drive health for the node'] : []),
    `remove the programs (runtime, release) in ${programs} that no other node there uses`,
    'check that the node is completely removed',
  ].map((what) => `${host.name}: ${what}`);
}

/** Removes all that this console keeps of a cluster. */
export async function forgetCluster({ store, seeds, keysOf }: ClusterContext, clusterId: string): Promise<void> {
  const cluster = store.getCluster(clusterId);
  if (cluster?.pairs) store.putCluster({ ...cluster, pairs: pairsAfterDestruction(cluster) });
  store.removeCluster(clusterId);
  seeds.forget(clusterId);
  await keysOf(clusterId).remove();
  forgetKnownClusterRecord(store, clusterId);
}

/**
 * Cleans the hosts independently, so that a failing host does not block the others. Adds to `proofs`. Throws
 * FailureError `incomplete` with what remains.
 */
async function takeAllOff(
  { deps, cluster, claim, run, log }: ClusterStepContext,
  proofs: HostComparison[],
): Promise<void> {
  const { clusterId } = cluster;
  const nodes = deps.store
    .listNodes(clusterId)
    .map(
      (member) =>
        new HostApplier(deps, desiredHostAfterRemoval(deps, cluster, member), { run, log, fence: claim.fence }),
    );
  try {
    await mapHostsInParallel([...Map.groupBy(nodes, (one) => one.desired.host.hostId).values()], async (onHost) => {
      // If a host has two nodes, removing the second also removes the files that both used.
      for (const one of onHost) proofs.push(...(await takeOff(deps, one)));
    });
  } catch (error) {
    const left = nodes.filter((one) => deps.store.getMember(one.desired.member.nodeId) !== null);
    const away = [...new Set(left.map(({ desired }) => desired.host))].filter(
      ({ hostId }) => !deps.hosts.isReachable(hostId),
    );
    throw incomplete(
      deps.store.cluster(clusterId),
      { left: await Promise.all(left.map(describeLeft)), away: away.map(({ name }) => name) },
      error,
    );
  }
}

/** Returns the result of `verifyHostClean`, if any. */
async function takeOff(deps: ClusterContext, one: HostApplier): Promise<HostComparison[]> {
  const { store } = deps;
  await one.check();
  await one.remove((phase) => {
    const now = store.cluster(one.desired.cluster.clusterId);
    // A destruction can be abandoned while it has only stopped nodes, but not once it has deleted data.
    if (now.beforeDestroy)
      store.putCluster({ ...now, beforeDestroy: phase === 'Stop node' ? 'incomplete' : undefined });
  });
  await one.verify();
  const proof = await verifyHostClean(deps, one);
  store.removeMember(one.desired.member.nodeId);
  return proof === null ? [] : [proof];
}

export function desiredHostAfterRemoval(
  deps: ClusterContext,
  cluster: StoredCluster,
  member: StoredMember,
): DesiredHost {
  return {
    intent: 'gone',
    cluster,
    member,
    members: [member],
    moved: [],
    host: deps.hosts.get(member.hostId),
    keys: null,
    seed: null,
  };
}

/** How a host's files, users, units and firewall rules differ from their state before the installation. */
interface HostComparison {
  readonly host: string;
  readonly differences: readonly string[];
}

/** null: other nodes remain on the host, or its earlier state is unknown. */
export async function verifyHostClean(
  deps: ClusterContext,
  { desired, inspected }: HostApplier,
): Promise<HostComparison | null> {
  if (!isOnlyNodeOnHost(inspected.gone, inspected.observed)) return null;
  const request = baselineRequestOf(desired, inspected);
  const differences = await compareWithBaseline(deps, request);
  if (differences === null) return null;
  deleteHostBaseline(deps.store, desired.host.hostId);
  return { host: desired.host.name, differences };
}

export function describeCleanHosts(comparisons: readonly HostComparison[]): string {
  const sorted = comparisons.toSorted((a, b) => a.host.localeCompare(b.host));
  const clean = sorted.filter(({ differences }) => differences.length === 0).map(({ host }) => host);
  const match = `${formatList(clean)} ${clean.length === 1 ? 'matches its' : 'match their'} state before the installation.`;
  const others = sorted.flatMap(({ host, differences }) =>
    differences.length === 0
      ? []
      : `${host} differs from its state before the installation in ${pluralize(differences.length, 'item')}: ${differences.slice(0, 5).join(', ')}.`,
  );
  return [...(clean.length === 0 ? [] : [match]), ...others].join(' ');
}

/** Describes what remains on a host. */
async function describeLeft(one: HostApplier): Promise<string> {
  const { host, member, cluster } = one.desired;
  const left = await one.left();
  const where = cluster.place === 'home' ? `~/.synod/nodes/${member.nodeId}` : `/etc/synod/nodes/${member.nodeId}`;
  if (left === null) return `${host.name}: presumably ${where}; the host cannot be checked`;
  return `${host.name}: ${left.length === 0 ? 'nothing' : left.slice(0, 10).join(', ')}`;
}

function incomplete(
  cluster: StoredCluster,
  { left, away }: { left: readonly string[]; away: readonly string[] },
  cause: unknown,
): FailureError {
  const failure = failureOf(cause);
  const abandon = { kind: 'abandonChange', cluster: cluster.name } as const;
  return new FailureError(
    {
      ...failure,
      kind: 'incomplete',
      ...(failure.kind === 'aborted' && { isCancelled: true }),
      message: `${cluster.name} was not completely removed: ${failure.message.replace(/\.?$/, '.')} Left on the hosts: ${left.join('; ')}.`,
      ...asNextStep(
        joinAdvice([nextStepOf(failure), 'Then destroy the cluster again to remove the rest.']),
        ...(cluster.beforeDestroy
          ? [advice('Nothing was deleted yet, so you can also abandon the operation.', abandon)]
          : []),
        ...away.map(adviceToForgetHost),
      ),
    },
    { cause },
  );
}
