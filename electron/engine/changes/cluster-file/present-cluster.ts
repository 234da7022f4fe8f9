/** The steps that bring an existing cluster to its file: changes of members, and an apply for everything else. */
import { type ClusterFile, clusterFileSettingsOf } from '../../../contract/changes/cluster-file-format.ts';
import type { ClusterFileStep } from '../../../contract/changes/cluster-files.ts';
import type { ClusterPlan } from '../../../contract/changes/clusters.ts';
import type { Risk } from '../../../contract/changes/risks.ts';
import { labelOf } from '../../../contract/model/labels.ts';
import { hasRestarts } from '../../../contract/changes/plan.ts';
import { settingsChangeTo } from '../../../contract/model/settings.ts';
import { type ClusterStatus, isServing } from '../../monitoring/status/cluster-status.ts';
import { lacksItsData } from '../../monitoring/status/lost-quorum.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { blockingChangeAdvice } from '../../monitoring/status/unfinished.ts';
import { isBlockedByAttempt } from '../../monitoring/status/unfinished-order.ts';
import { hasUnrecordedMembers, describeUnmanagedMembers } from '../../monitoring/status/unmanaged.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { type Advice, advice, failureAsAdvice, refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import { withPendingSettings } from '../../state/store/pure/pending-settings.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { configureCluster } from '../clusters/cluster-acts.ts';
import { clusterApplyChange, readClusterApplyFacts, planApply, previewApply } from '../clusters/provisioning.ts';
import { settingRisks, settingRefusals } from '../install/cluster/new-settings.ts';
import { previewStepsOf } from '../runner/admission.ts';
import { conflictRefusals } from '../runner/conflicts.ts';
import { waitForStatus, hasReportsSince } from '../runner/follow.ts';
import { type ClusterFileHost, isHostReady } from './file-hosts.ts';
import { hostLabelsDiffer } from './host-steps.ts';
import { planMembershipSteps, wantedNode } from './member-steps.ts';
import {
  beginSubChange,
  type ClusterFilePlanContext,
  type PlanObjections,
  type ClusterFilePlanStep,
  type ClusterFilePlanDraft,
} from './parts.ts';
import { consentOf } from '../runner/consent.ts';
import { findSettingLockouts } from '../install/cluster/setting-lockouts.ts';
import { changesServiceSettings } from '../pairs/table.ts';

/** An engine that has just started needs this long for the first samples of a slow host. */
const HEARD_WITHIN_MS = 15_000;

interface DesiredCluster {
  readonly file: ClusterFile;
  readonly hosts: readonly ClusterFileHost[];
  readonly cluster: StoredCluster;
}

/** A member with its host in the file. `answers`: the host answers now, or is expected to after it has been changed. */
type Placed = MemberStatus & { readonly host: ClusterFileHost | undefined; readonly answers: boolean };

export async function planExistingClusterSteps(
  deps: ClusterFilePlanContext,
  desired: DesiredCluster,
): Promise<ClusterFilePlanDraft> {
  const { file, hosts, cluster } = desired;
  const refusals = unchangeable(deps, desired);
  if (refusals.length > 0) return { steps: [], onHosts: null, objections: [refusalAndWarningFields(refusals, [])] };
  const status = await heard(deps, cluster);
  const placed = status.members.map((member): Placed => {
    const host = hosts.find(({ stored }) => stored?.hostId === member.hostId);
    const answers = deps.hosts.isReachable(member.hostId) || (host !== undefined && !isHostReady(deps, host));
    return { ...member, host, answers };
  });
  // Changing members needs a quorum. An apply starts the nodes, and finishes an unfinished creation or restore.
  const needsStart = isServing(status) !== true || isBlockedByAttempt(cluster);
  const started = placed.filter((one) => one.standing === 'voter' && one.answers && !lacksItsData(status, one));
  const working = needsStart ? started.map(({ memberSlot }) => memberSlot) : status.working;
  const members = await planMembershipSteps(deps, { file, hosts, status, quorum: { voters: status.voters, working } });
  const inspected = await inspectHosts(deps, desired, { placed, needsStart });

  const differences = settingDifferences(cluster, file);
  const isOwed = differences.length > 0 || isUnfinished(status);
  const away = placed.filter(({ host, answers }) => host !== undefined && !answers);
  const isRelabelled = placed.some(({ host }) => host !== undefined && hostLabelsDiffer(host));
  const isNeeded =
    isOwed || (inspected?.changes ?? 0) > 0 || ((inspected === null || isRelabelled) && away.length === 0);
  // The apply cannot be predicted if both members and settings change, because a new node joins with the current settings.
  const isForeseen =
    inspected !== null &&
    (differences.length === 0 || members.steps.length === 0) &&
    !placed.some(({ host }) => changesLeaderSite(file, host));
  const planned = planApply({}, readClusterApplyFacts(deps, cluster.clusterId));
  const runs = (isForeseen && inspected.runs) || previewStepsOf(planned);
  const needsAll = (!isForeseen || hasRestarts(inspected)) && isServing(status) !== false && hosts.length < 3;
  const stopsWrites = needsAll || inspected?.stopsWrites === true;
  const text = `Writes stop while nodes restart, because ${cluster.name} has no node to spare for its quorum.`;
  const risks: Risk[] = [
    ...(needsAll ? [{ kind: hosts.length > 1 ? 'outage' : 'interruption', text } as const] : []),
    ...(inspected === null ? (planned.risks ?? []).filter(({ kind }) => kind === 'downgrade') : []),
  ];
  const apply = (title: string) => ({
    ...applyStep(desired, { title, runs, stopsWrites }),
    ...refusalAndWarningFields([], risks),
  });
  const title = differences.length > 0 ? `Change ${differences.join(', ')}` : 'Apply the pending changes to the hosts';
  const steps =
    needsStart && members.steps.length > 0
      ? [apply(title), ...members.steps, apply('Apply the remaining changes to the hosts')]
      : [...members.steps, ...(isNeeded ? [apply(title)] : [])];

  // An obstacle to an apply does not block the changes that need no apply.
  const mayWait = !isNeeded && !needsStart && (members.steps.length > 0 || isRelabelled);
  const wanted = withPendingSettings(cluster, file.settings);
  const ofSettings = async () => [...settingRisks(wanted), ...(await findSettingLockouts(deps, wanted))];
  const others: PlanObjections[] = [
    members,
    inspected === null ? refusalAndWarningFields(settingRefusals(status, wanted), await ofSettings()) : {},
    refusalAndWarningFields(
      inspected === null && isOwed ? away.flatMap((one) => whyAway(deps, one)) : [],
      describeUnmanagedMembers(status),
    ),
    mayWait && inspected?.refusals.length
      ? { warnings: inspected.refusals, remedies: inspected.remedies }
      : (inspected ?? {}),
    inspected?.refusals.length && needsStart && cluster.lifecycle === 'incomplete' ? startOver(cluster) : {},
  ];
  return { steps, onHosts: inspected?.changes ? inspected : null, objections: others };
}

function unchangeable(
  { operations, store, nodes }: ClusterFilePlanContext,
  { file, hosts, cluster }: DesiredCluster,
): Advice[] {
  const { name, clusterId, place } = cluster;
  const conflicts = conflictRefusals(operations, { cluster });
  if (conflicts.length > 0) return conflicts;
  const unfinished = blockingChangeAdvice(nodes.status(clusterId));
  if (unfinished !== null) return [unfinished];
  const { place: filePlace = 'home' } = file;
  const otherPlace = `"place" cannot change: ${name} has ${place}, but the file says ${filePlace}. Restore a backup as a new cluster instead.`;
  const refusals = filePlace === place ? [] : [advice(otherPlace, { kind: 'restoreBackup' })];
  const [[node, second], [host, other]] = [store.listMembers(clusterId), hosts];
  if (node === undefined || host?.stored?.hostId !== node.hostId || second || other) return refusals;
  // Changing ports requires a new node, which would have no peer to copy the data from.
  const wanted = wantedNode(file, host);
  const ports = [
    ['peer-port', node.peerPort, wanted.peerPort],
    ['client-port', node.clientPort, wanted.clientPort],
  ] as const;
  const differing = ports.filter(([, is, asked]) => (asked ?? is) !== is);
  return [
    ...refusals,
    ...differing.map(
      ([key, is]) =>
        `"${key}" cannot change while ${node.name} is the only node: it uses ${is}. Add a second host with the new port.`,
    ),
  ];
}

/** The status after the hosts that answer have reported their nodes. */
async function heard({ nodes, hosts, store }: ClusterFilePlanContext, cluster: StoredCluster): Promise<ClusterStatus> {
  const { clusterId, lifecycle } = cluster;
  const unasked = store
    .listNodes(clusterId)
    .filter(({ hostId }) => hosts.view(hostId).reachability.failure === null && !hosts.isReachable(hostId));
  await Promise.allSettled(unasked.map(({ hostId }) => hosts.gather(hostId, undefined, { again: true })));
  const { nowUnixMs } = nodes.status(clusterId);
  // Nodes that were never installed do not report.
  const timeoutMs = lifecycle === 'provisioned' ? HEARD_WITHIN_MS : progressTimeoutsMs.reports;
  await waitForStatus(nodes, { clusterId, timeoutMs, signal: new AbortController().signal }, (now) => {
    const members = now.members.filter(({ hostId, standing }) => hosts.isReachable(hostId) && standing === 'voter');
    return hasReportsSince({ ...now, members }, nowUnixMs) || null;
  });
  return nodes.status(clusterId);
}

/** The hosts' plan with the file's settings. null: the plan would object to problems that earlier steps resolve. */
async function inspectHosts(
  deps: ClusterFilePlanContext,
  { file, hosts: wanted, cluster }: DesiredCluster,
  { placed, needsStart }: { placed: readonly Placed[]; needsStart: boolean },
): Promise<ClusterPlan | null> {
  const isChanging = ({ host }: Placed) => host !== undefined && !isHostReady(deps, host);
  const isBlocking = ({ standing, moving, host, answers }: Placed) =>
    standing !== 'voter' || moving || !(host || answers);
  if (placed.some(isChanging) || (!needsStart && placed.some(isBlocking))) return null;
  const plan = await previewApply(
    deps,
    withPendingSettings(cluster, file.settings),
    wanted.map(({ login }) => login),
  );
  if (needsStart) return plan;
  const staying = ({ hostId }: { hostId: string }) => placed.some((one) => one.hostId === hostId && one.host);
  const hosts = plan.hosts.filter(staying);
  const changes = hosts.flatMap(({ steps }) => steps).length;
  // Count abandoned nodes too. They are not members, and while their hosts do not answer, only an apply removes them.
  const abandoned = deps.store.listLeaving(cluster.clusterId).filter(({ isAbandoned }) => isAbandoned).length;
  return {
    ...plan,
    hosts,
    members: plan.members.filter(staying),
    changes: plan.hash === null ? 0 : changes + abandoned,
  };
}

function isUnfinished(status: ClusterStatus): boolean {
  const { lifecycle, lastApplied } = status.cluster;
  return lifecycle !== 'provisioned' || lastApplied !== undefined || hasUnrecordedMembers(status);
}

/** Whether the file moves the host into or out of the leader's site, which changes its node's configuration. */
function changesLeaderSite({ settings: { settings } }: ClusterFile, host: ClusterFileHost | undefined): boolean {
  if (settings.leaderSite === undefined || !host?.stored) return false;
  return (
    (labelOf(host.stored, 'site') === settings.leaderSite) !== (labelOf(host.login, 'site') === settings.leaderSite)
  );
}

function whyAway({ hosts }: ClusterFilePlanContext, { hostId }: Placed): Advice[] {
  const { name, reachability } = hosts.view(hostId);
  const why = reachability.failure === null ? [] : [failureAsAdvice(reachability.failure)];
  return [
    `The changes need every host, but ${name} does not respond. Bring it back, or remove it from the file.`,
    ...why,
  ];
}

function startOver({ name }: StoredCluster): PlanObjections {
  const text = `If ${name} has never served clients, destroy it and apply the file again.`;
  return refusalAndWarningFields([advice(text, { kind: 'destroyCluster', cluster: name })], []);
}

/** Such as "quota from auto to 2GiB". */
function settingDifferences(cluster: StoredCluster, file: ClusterFile): string[] {
  const now = clusterFileSettingsOf(cluster);
  return [...clusterFileSettingsOf(file.settings)].flatMap(([name, value]) =>
    now.get(name) === value ? [] : [`${name} from ${now.get(name)} to ${value}`],
  );
}

/** The step that stores a file's settings and applies the cluster's plan to its hosts. */
function applyStep(
  { file, cluster }: { file: ClusterFile; cluster: StoredCluster },
  step: Omit<ClusterFileStep, 'quorums'>,
): ClusterFilePlanStep {
  const { clusterId } = cluster;
  return {
    ...step,
    changesService: changesServiceSettings(cluster.settings, file.settings.settings),
    async begin(work) {
      const { deps, run } = work;
      const settings = settingsChangeTo(file.settings.settings);
      if (settingDifferences(deps.store.cluster(clusterId), file).length > 0)
        await configureCluster(deps, { clusterId, ...file.settings, settings }, run.operationId);
      const consent = step.stopsWrites ? consentOf(deps.nodes.status(clusterId), { outage: true }) : undefined;
      return beginSubChange(work, clusterApplyChange, { order: { clusterId }, consent });
    },
  };
}
