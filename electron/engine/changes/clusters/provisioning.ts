/**
 * The apply: brings a cluster's hosts to the desired state. Creating, resuming and upgrading are applies too. All hosts
 * are examined before the first change. They are examined again at the end, and only that decides about success.
 */
import { pluralize } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { describeAuthor } from '../../../contract/model/authors.ts';
import type { ClusterPlan } from '../../../contract/changes/clusters.ts';
import { downgradeRisks } from '../../../contract/changes/downgrade.ts';
import type { HostAddress } from '../../../contract/model/model.ts';
import { hasRestarts } from '../../../contract/changes/plan.ts';
import { describeSettingChanges, titleWithChanges } from '../../../contract/model/settings.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { blockingChangeAdvice } from '../../monitoring/status/unfinished.ts';
import { unfinishedAttempt } from '../../state/store/pure/reseed-states.ts';
import { failureAsAdvice, refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import type { StoredCluster, StoredHost, StoredMember } from '../../state/store/records.ts';
import { refuseOutdatedNodeData } from '../generations/data-folders/older-copies.ts';
import { setClusterLifecycle } from '../generations/steps/phases.ts';
import { refuseWipedHosts } from '../install/cluster/wiped.ts';
import {
  checkHostsStep,
  skippedHostsError,
  hostNamesOf,
  reportUnreachableHosts,
} from '../install/cluster/hosts-away.ts';
import { checkPendingSettings, settingRisks } from '../install/cluster/new-settings.ts';
import { awaitFirstBackupStep } from '../install/cluster/first-backup.ts';
import * as phase from '../install/cluster/phases.ts';
import { findStoredPlan, planStoredCluster, refusedPlan, withThisBuildVersions } from '../install/cluster/planning.ts';
import {
  type ClusterStep,
  createRolloutSteps,
  type ProvisioningDeps,
  type Rollout,
  type RolloutStep,
  stepNamesForHosts,
} from '../install/cluster/rollout.ts';
import { isAboveQuota } from '../install/cluster/some-hosts.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { hostStepTitlesOf } from '../install/host/host-apply.ts';
import type { StoredPlan } from '../install/plan/plan-record.ts';
import {
  countLeftoverMembers,
  leftoverMembers,
  revertUnfinishedDataMoves,
  removeLeftoverMembers,
  describeLeftoverMembers,
  withLeftoverMemberSteps,
} from '../members/leftovers.ts';
import { staleClusterRecordAdvice } from '../sharing/record/shared-record.ts';
import { refusalError, previewStepsOf } from '../runner/admission.ts';
import type { Change, ChangePlan } from '../runner/change.ts';
import { consentOf, needsEveryVoter, restartRisks } from '../runner/consent.ts';
import { refuseUnacceptedRisks } from '../runner/risks.ts';
import { outageUpgradeSteps } from '../install/cluster/outage-upgrade.ts';
import { isUnsupportedRelease, repairBeforeUpgradeAdvice, type UpgradeNeed } from '../../migrations/minimum-release.ts';
import { upgradeNeedOf } from '../../state/store/upgrade-need.ts';
import { upgradeOutageRisk } from '../install/cluster/examine-hosts.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { Risk } from '../../../contract/changes/risks.ts';
import { findSettingLockouts } from '../install/cluster/setting-lockouts.ts';

export interface ClusterApplyOptions {
  /** Defaults to "Apply to" and the cluster's name. */
  readonly title?: string;
  /** Apply exactly this plan. Missing: whatever is necessary. */
  readonly agreed?: StoredPlan | null;
  /** A host has moved. Nodes that were stopped on purpose stay stopped, and hosts that do not answer are left for later. */
  readonly follows?: boolean;
  /** Replaces the default lines in the preview. */
  readonly says?: ApplyPreviewLines | undefined;
}

export type ApplyPreviewLines = Record<'install' | 'start', readonly string[]>;

export interface ClusterApplyFacts {
  /** The cluster as it is stored, or as it will be stored once the change is admitted. */
  readonly before: StoredCluster;
  /** The same cluster with this build's versions. */
  readonly wanted: StoredCluster;
  readonly hosts: readonly Pick<StoredHost, 'hostId' | 'name'>[];
  readonly leftovers?: readonly StoredMember[];
  /** The cluster has never served, so it needs all its hosts. */
  readonly isNew?: true;
  /** According to the stored release. The steps also ask the hosts. */
  readonly upgrade?: UpgradeNeed | null;
  readonly nowUnixMs: number;
}

export const clusterApplyChange: Change<
  ClusterApplyOptions & { readonly clusterId: string },
  ClusterApplyFacts,
  ProvisioningDeps
> = {
  name: 'apply',
  observe: (deps, { clusterId }) => readClusterApplyFacts(deps, clusterId),
  plan: planApply,
};

/** Throws FailureError `notFound`. */
export function readClusterApplyFacts(deps: ClusterContext, clusterId: string): ClusterApplyFacts {
  const before = deps.store.cluster(clusterId);
  return {
    before,
    wanted: withThisBuildVersions(deps, before),
    hosts: deps.store.listMembers(clusterId).map(({ hostId }) => deps.hosts.get(hostId)),
    leftovers: leftoverMembers(deps.store, clusterId),
    upgrade: upgradeNeedOf(deps.store, before),
    nowUnixMs: deps.clock(),
  };
}

export function planApply(options: ClusterApplyOptions, facts: ClusterApplyFacts): ChangePlan<ProvisioningDeps> {
  const { before, wanted, hosts, leftovers = [], upgrade } = facts;
  const withOutage = outageUpgradeSteps(before);
  const settingChanges = describeSettingChanges(before.lastApplied ?? before, before);
  const { title = `Apply to ${before.name}`, agreed = null, follows = false, says = linesOf(agreed) } = options;
  const titles = hostStepTitlesOf('present', before.place).toSpliced(2, 0, ...(upgrade ? ['Upload', 'Stop node'] : []));
  const hostRows = hosts.flatMap((host) => stepNamesForHosts([host], ...titles));
  const needs = upgrade ? 'all' : follows ? 'majority' : facts.isNew ? 'allToBegin' : 'allWhileServing';
  const { steps, rollout } = createRolloutSteps([
    phase.readClusterRecordStep,
    { ...checkHostsStep(needs), rows: hostRows },
    refuseWipedHosts(before),
    checkRisksOnHosts(withOutage.check),
    ...(facts.isNew ? [] : [checkSettings, checkLockouts]),
    ...(agreed === null ? [] : [phase.refuseStalePlan(agreed)]),
    ...(follows ? [phase.skipStoppedNodes] : []),
    phase.countHostChanges,
    countLeftoverMembers,
    phase.captureHostBaselines,
    phase.ensureClusterCa,
    lockClusterIfNeeded,
    refuseOutdatedNodeData,
    { ...revertUnfinishedDataMoves, says: describeLeftoverMembers(leftovers).putBack },
    phase.issueCertificates,
    withOutage.upload,
    withOutage.stop,
    { ...phase.installHostFiles, says: says.install },
    withOutage.storeRelease,
    { ...phase.startNodes, says: says.start },
    phase.awaitCertificateReload,
    phase.verifyHosts,
    phase.awaitQuorum,
    { ...removeLeftoverMembers, says: describeLeftoverMembers(leftovers).remove },
    { ...phase.testWriteStep, says: 'check that a leader has a quorum, and that every node reads a test write' },
    ...(facts.isNew ? [awaitFirstBackupStep] : endWithoutSomeHosts),
    phase.recordUnmanagedMembersStep,
    markProvisioned,
  ]);
  return {
    kind: 'clusterCreate',
    title,
    audit: { title: titleWithChanges(title, settingChanges), plan: agreed?.hash ?? null },
    cluster: { ...wanted, lifecycle: 'provisioning' },
    refusals: upgrade?.isBlocked ? [new FailureError(upgrade)] : [],
    risks: [
      ...(upgrade ? [upgradeOutageRisk(upgrade)] : []),
      ...downgradeRisks(wanted.releaseVersion, [before.releaseVersion]),
      ...settingRisks(before),
    ],
    resume: { order: { kind: 'applyPlan', cluster: before.name } },
    unfinished: unfinishedAttempt(before)?.state === 'committed' ? 'ends' : undefined,
    lock: 'byStep',
    // The cluster needs its upgrade until all nodes have stopped and have the new files.
    steps: [markProvisioning(upgrade ? before : wanted), ...steps],
    outcome: () => outcomeOf(rollout(), facts.nowUnixMs),
    onFailure(work, error) {
      // No host is changed before the lock is acquired, so a fully provisioned cluster keeps its state.
      if (before.lifecycle === 'provisioned' && !work.claim.isTaken) work.deps.store.putCluster(before);
      else setClusterLifecycle(work, 'incomplete');
      return withOutage.explain(error);
    },
  };
}

/** Only the hosts show which nodes must restart, and which release they have after an unfinished upgrade or downgrade. */
const checkRisksOnHosts = (checkUpgrade: (rollout: Rollout) => Promise<void>): RolloutStep => ({
  id: 'checkRisks',
  title: 'Refuse a downgrade or an outage that was not confirmed',
  effect: 'none',
  run(rollout) {
    const { deps, cluster, hosts, accepted } = rollout;
    const installed = hosts.map(({ inspected }) => inspected.release);
    const restarts = hosts.some(({ inspected }) => inspected.steps.some(({ change }) => change === 'restart'));
    const isUpgrade = installed.some(isUnsupportedRelease);
    const status = deps.nodes.status(cluster.clusterId);
    const ofRestarts = restarts && !isUpgrade ? [...restartRisks(status), ...restartRisksAboveQuota(status)] : [];
    refuseUnacceptedRisks([...downgradeRisks(cluster.releaseVersion, installed), ...ofRestarts], accepted);
    return checkUpgrade(rollout);
  },
});

const UPGRADE_LINES: ApplyPreviewLines = {
  install: ['upload the programs while the nodes run', 'stop all nodes', 'update the files on all hosts in parallel'],
  start: ['start all nodes'],
};

/** The preview's lines for the agreed plan. Without an agreed plan, includes the lines for every possible step. */
function linesOf(agreed: StoredPlan | null): ApplyPreviewLines {
  const pending = agreed?.hosts.flatMap(({ steps }) => steps.map(({ change }) => change));
  const ifPending = (changes: NonNullable<typeof pending>, line: string) =>
    pending === undefined || pending.some((change) => changes.includes(change)) ? [line] : [];
  return {
    install: ifPending(['create', 'update', 'remove'], 'update the files on all hosts in parallel'),
    start: [
      ...ifPending(['start'], 'start the nodes that are not running, and missing supervisors'),
      ...ifPending(['restart'], 'restart the nodes that need a restart, one at a time, with the leader last'),
    ],
  };
}

export const lockClusterIfNeeded: RolloutStep = {
  id: 'takeLock',
  title: 'Take the lock, unless there is nothing to do',
  run: ({ changes, isRecorded, claim }) => (changes > 0 || !isRecorded) && claim.take(),
};

const endWithoutSomeHosts: readonly RolloutStep[] = [
  { ...phase.markClusterServing, applies: ({ away }) => away.length > 0 },
  reportUnreachableHosts(skippedHostsError),
];

const checkSettings: ClusterStep = {
  id: 'checkSettings',
  title: 'Hold the settings against the present facts',
  effect: 'none',
  async run({ deps, cluster, run }) {
    const refusals = await checkPendingSettings(deps, cluster, run.signal);
    if (refusals.length > 0) throw refusalError(refusalAndWarningFields(refusals, []));
  },
};

/** Clients may have come since the preview, and only the hosts show whether a node restarts with other settings. */
const checkLockouts: RolloutStep = {
  id: 'checkLockouts',
  title: 'Refuse a lockout that was not confirmed',
  effect: 'none',
  applies: ({ cluster, hosts }) => cluster.lastApplied !== undefined || hosts.some(({ mustRestart }) => mustRestart),
  async run({ deps, cluster, accepted, run }) {
    const stored = deps.store.cluster(cluster.clusterId);
    refuseUnacceptedRisks(await findSettingLockouts(deps, stored, run.signal), accepted);
  },
};

const markProvisioning = ({ runtimeVersion, releaseVersion }: StoredCluster): ClusterStep => ({
  id: 'markProvisioning',
  title: 'Mark the cluster as being provisioned',
  effect: 'none',
  async run({ deps, cluster, run }) {
    run.concerns(cluster.clusterId);
    await deps.keysOf(cluster.clusterId).refuseWithoutKey(cluster.name);
    deps.store.putCluster({ ...cluster, runtimeVersion, releaseVersion });
  },
});

const markProvisioned: ClusterStep = {
  id: 'markClusterProvisioned',
  title: 'Mark the cluster as provisioned',
  effect: 'none',
  async run(work) {
    setClusterLifecycle(work, 'provisioned');
    await work.deps.seeds.planted(work.cluster.clusterId);
  },
};

function outcomeOf(rollout: Rollout, startedAtUnixMs: number): string {
  const { deps, cluster, changes, stopped, behind } = rollout;
  const serves = `is serving on ${pluralize(phase.startedMembers(rollout).length, 'node')}`;
  const staying = stopped.length === 0 ? '' : ` (${hostNamesOf(stopped)} already stopped and not started)`;
  const state = `${cluster.name} ${phase.shouldServe(rollout) ? serves : 'is ready but has no quorum'}${staying}`;
  if (changes === 0) return `Nothing to do: ${state}.`;
  const note =
    behind.length === 0
      ? ''
      : ` ${hostNamesOf(behind)} did not confirm loading the new certificates. Check the cluster's status.`;
  return `${state} after ${((deps.clock() - startedAtUnixMs) / 1000).toFixed(1)} s.${note}`;
}

/** What an apply would do on each host. `placed`: the hosts by which to judge racks and sites, if not the cluster's own. */
export async function previewApply(
  deps: ClusterContext,
  cluster: StoredCluster,
  placed?: readonly HostAddress[],
): Promise<ClusterPlan> {
  // An outdated console would plan to undo another console's changes.
  const [plan, behind] = await Promise.all([
    planStoredCluster(deps, cluster, placed),
    staleClusterRecordAdvice(deps, cluster),
  ]);
  const status = deps.nodes.status(cluster.clusterId);
  const outdated = status.behind ? failureAsAdvice(status.behind) : behind;
  if (outdated !== null) return refusedPlan({ ...plan, refusals: [], warnings: [], remedies: [] }, [outdated]);
  const { upgrade } = status;
  if (upgrade?.isBlocked)
    return refusedPlan({ ...plan, refusals: [], warnings: [], remedies: [] }, [failureAsAdvice(upgrade)]);
  if (upgrade && plan.hash === null)
    return refusedPlan({ ...plan, remedies: [] }, [repairBeforeUpgradeAdvice(upgrade)]);
  const refusal = blockingChangeAdvice(status);
  if (refusal !== null) return refusedPlan(plan, [refusal]);
  if (plan.hash === null) return plan;
  const agreed = findStoredPlan(deps, cluster.name, plan.hash);
  const says = plan.upgradesFrom === undefined ? undefined : UPGRADE_LINES;
  const runs = previewStepsOf(planApply({ agreed, says }, readClusterApplyFacts(deps, cluster.clusterId)));
  const outages = hasRestarts(plan) ? restartRisksAboveQuota(status) : [];
  const shown = withLeftoverMemberSteps(plan, deps, cluster);
  const warnings = [...describeOverridden(deps, status, plan), ...shown.warnings];
  const consent = consentOf(status, { outage: outages.length > 0 || plan.stopsWrites || needsEveryVoter(status) });
  const lockouts = cluster.lastApplied || hasRestarts(plan) ? await findSettingLockouts(deps, cluster) : [];
  return withOutages(withRisks({ ...shown, runs, warnings, consent }, lockouts), outages);
}

/** Above the quota, a restart may be the only repair, so it may stop writes. Otherwise it waits for the other nodes. */
function restartRisksAboveQuota(status: ClusterStatus): Risk[] {
  const { working, voters, quorumSize } = status;
  if (!isAboveQuota(status) || working.length > quorumSize || needsEveryVoter(status)) return [];
  const text = `Only ${working.length} of ${voters.length} voters are working, so quorum is lost during each restart: reads, deletes and leases also stop for a few seconds.`;
  return [{ kind: 'outage', text }];
}

/** Not part of `previewApply`, because a cluster file may change the voters before its apply. */
export function withRestartRisks(plan: ClusterPlan, status: ClusterStatus): ClusterPlan {
  return withOutages(plan, hasRestarts(plan) && plan.upgradesFrom === undefined ? restartRisks(status) : []);
}

function withOutages(plan: ClusterPlan, outages: readonly Risk[]): ClusterPlan {
  return outages.length === 0 ? plan : { ...withRisks(plan, outages), stopsWrites: true };
}

function withRisks(plan: ClusterPlan, risks: readonly Risk[]): ClusterPlan {
  const warnings = [...risks.map(({ text }) => text), ...plan.warnings];
  return { ...plan, warnings, risks: [...risks, ...(plan.risks ?? [])] };
}

/** Describes what this plan would undo that other operators may have set deliberately. */
function describeOverridden(
  { store }: ClusterContext,
  { cluster, stops, hasNoRecord }: ClusterStatus,
  plan: ClusterPlan,
): string[] {
  const starts = (hostId: string) =>
    plan.hosts.some((host) => host.hostId === hostId && host.steps.some(({ change }) => change === 'start'));
  const started = store.listMembers(cluster.clusterId).flatMap(({ nodeId, name, hostId }) => {
    const stop = starts(hostId) && stops?.get(nodeId);
    return stop
      ? `This starts ${name}, which ${describeAuthor(stop)} has stopped${stop.why ? ` (${stop.why})` : ''}.`
      : [];
  });
  const lost = `The hosts have lost the record of ${cluster.name}, so this console's copy replaces it. If another console made the last change, apply the plan there instead.`;
  return [...started, ...(hasNoRecord && cluster.lifecycle === 'provisioned' ? [lost] : [])];
}
