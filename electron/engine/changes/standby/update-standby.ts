/**
 * Brings standbys up to date. The runner calls this after a change, so no change of the service has steps for
 * standbys of its own. It works from the difference between the two sides, so it also delivers what was missed earlier.
 */
import { formatServiceParts } from '../../../../cluster-node/shared/contract/clients/service-summary.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { withServiceSettings } from '../../../../cluster-node/shared/contract/services/service.ts';
import type { ClusterPlan } from '../../../contract/changes/clusters.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { changedSettingNames, describeSettingChanges } from '../../../contract/model/settings.ts';
import { standbyReportOf } from '../../monitoring/status/cluster-status.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import type { StepProgressReporter } from '../../state/operations/operations.ts';
import { sourceOf, standbysOf } from '../../state/store/pure/pairs.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { clusterApplyChange } from '../clusters/provisioning.ts';
import { CLUSTER_WIDE_STEP, type ClusterStepContext, type ProvisioningDeps } from '../install/cluster/rollout.ts';
import { awaitSubOperation } from '../runner/await-part.ts';
import type { ChangeCaller, FinishedChange, ReadOnlyChangeContext } from '../runner/change.ts';
import { consentOf } from '../runner/consent.ts';
import { awaitHostReports, waitForStatus } from '../runner/follow.ts';
import { beginChange } from '../runner/runner.ts';
import { copyServiceChange, describeServiceGap } from './copy-service.ts';
import { findServiceGap, followedClusterId, reportedOutdatedParts, type ServiceGap } from './service-gap.ts';

type Reader = ReadOnlyChangeContext<ProvisioningDeps>;
type Work = Pick<ClusterStepContext, 'deps' | 'cluster' | 'run' | 'asPart'>;

/** These can change a source's service or its endpoints. An apply is a `clusterCreate`. */
const CHANGES_OF_SOURCE = new Set<Operation['kind']>([
  'clusterCreate',
  'certificatesRotate',
  'dutiesChange',
  'membersChange',
]);
/** These create a standby, apply its plan, or give it new credentials. */
const CHANGES_OF_STANDBY = new Set<Operation['kind']>(['clusterCreate', 'clusterRestore', 'dutiesChange']);
/** The operator has accepted what the settings cost at the source, and a standby has no clients. */
const RISKS_FOR_CLIENTS = (['interruption', 'outage', 'consequence', 'lockout'] as const).map((kind) => ({ kind }));

/** The standbys that a change of this cluster concerns, which may include the cluster itself. Contacts no host. */
function concernedStandbys({ store }: Reader, clusterId: string, kind: Operation['kind']): StoredCluster[] {
  return store.listClusters().filter((one) => {
    if (one.lifecycle === 'destroying') return false;
    const sourceId = one.duties?.standby?.clusterId;
    // A standby gets its pair when its nodes first report.
    if (sourceId === undefined || (one.pairs !== undefined && sourceOf(one) === undefined)) return false;
    return one.clusterId === clusterId
      ? CHANGES_OF_STANDBY.has(kind)
      : sourceId === clusterId && CHANGES_OF_SOURCE.has(kind);
  });
}

/** Reads the other side's record first, because another console may have changed it. `isAway`: no host has answered. */
async function findCurrentGap(deps: Reader, standby: StoredCluster, changedId: string) {
  const { clusterId, duties } = standby;
  const hasAnswered = await deps.followRecord(clusterId === changedId ? (duties?.standby?.clusterId ?? '') : clusterId);
  const isAway = clusterId !== changedId && !hasAnswered;
  if (!isAway)
    await awaitHostReports(
      deps.nodes,
      { clusterId },
      (now) => standbyReportOf(now) !== undefined || now.members.every(({ fresh }) => fresh),
    );
  return { gap: await findServiceGap(deps, clusterId), isAway };
}

/**
 * Returns sentences for the change's outcome. A standby that is away never fails a change of its source. Throws
 * FailureError if a standby's own apply cannot bring it up to date.
 */
export async function updateStandbysAfter(work: Work, { kind, outer }: FinishedChange): Promise<string[]> {
  const { deps, cluster, run } = work;
  const said: string[] = [];
  for (const standby of concernedStandbys(deps, cluster.clusterId, kind)) {
    const { clusterId, name } = standby;
    const isOwn = clusterId === cluster.clusterId;
    try {
      const { gap, isAway } = await findCurrentGap(deps, standby, cluster.clusterId);
      if (gap !== null && isAway)
        throw new FailureError({ kind: 'unreachable', message: 'Its hosts do not respond.', nextStep: 'Check them.' });
      if (gap !== null) said.push(await closeServiceGap(work, gap, isOwn ? outer : undefined));
      else if (isOwn) said.push(...describeUnreachableService(deps, clusterId));
    } catch (error) {
      run.signal.throwIfAborted();
      const failure = failureOf(error);
      if (isOwn && kind !== 'dutiesChange')
        throw new FailureError({ ...failure, message: `${name} is still out of date. ${failure.message}` });
      run.recommend([{ kind: 'applyPlan', cluster: name }]);
      said.push(`The standby ${name} is out of date until you apply its plan. ${failure.message}`);
    }
  }
  const unknown = standbysOf(deps.store.getCluster(cluster.clusterId) ?? cluster).filter(
    ({ clusterId }) => !deps.store.getCluster(clusterId),
  );
  const elsewhere = CHANGES_OF_SOURCE.has(kind) ? unknown : [];
  return [
    ...said,
    ...elsewhere.map(
      ({ name }) =>
        `This console does not have the standby ${name}. If it is out of date now, apply its plan on a console that has both clusters.`,
    ),
  ];
}

/** For a standby whose nodes know of changes that this console lacks. */
function describeUnreachableService({ nodes }: Reader, clusterId: string): string[] {
  const status = nodes.status(clusterId);
  const [parts, source] = [reportedOutdatedParts(status), standbyReportOf(status)?.source];
  if (parts.length === 0 || followedClusterId(status) === undefined) return [];
  return [
    `It still lacks changes to the ${formatServiceParts(parts)} of ${source}, which this console does not have. Adopt ${source}, and apply the plan again.`,
  ];
}

/** Runs as operations of their own on the standby. Returns a sentence. Throws FailureError. */
export async function closeServiceGap(work: Work, gap: ServiceGap, outer?: ChangeCaller['outer']): Promise<string> {
  const { deps, run } = work;
  const { clusterId, name } = gap.standby.cluster;
  const lacked = describeServiceGap(gap);
  const { detail } = await run.step({ ...CLUSTER_WIDE_STEP, step: `Bring ${name} up to date` }, async (report) => {
    await finishPart(
      work,
      await beginChange(deps, copyServiceChange, { ...callerOf(work, outer), order: gap }),
      report,
    );
    if (gap.parts.includes('settings')) {
      refuseUnaskedApply(deps, gap);
      await applyToStandby(work, { clusterId, outer }, report);
    }
    const wait = { clusterId, timeoutMs: progressTimeoutsMs.election, signal: run.signal };
    await waitForStatus(deps.nodes, wait, (now) => reportedOutdatedParts(now).length === 0 || null);
    const left = reportedOutdatedParts(deps.nodes.status(clusterId));
    if (left.length > 0) throw stillOutdatedError(gap, formatServiceParts(left));
    return { state: 'succeeded', detail: lacked };
  });
  const done = `The standby ${name} has the ${detail} of ${gap.source.cluster.name}.`;
  const away = deps.nodes.status(clusterId).members.filter(({ fresh }) => !fresh);
  if (away.length === 0) return done;
  run.recommend([{ kind: 'applyPlan', cluster: name }]);
  return `${done} Its hosts did not all respond, so apply its plan later for ${formatList(away.map((one) => one.name))}.`;
}

const callerOf = ({ run, asPart }: Work, outer: ChangeCaller['outer']) => ({
  askedBy: run.operationId,
  why: asPart.why ?? null,
  outer,
  isFollowing: true,
});

/** Gives a standby's nodes its saved settings, as an operation of its own. Throws FailureError. */
export async function applyToStandby(
  work: Work,
  { clusterId, outer }: { clusterId: string; outer?: ChangeCaller['outer'] },
  report: StepProgressReporter,
): Promise<void> {
  const consent = consentOf(work.deps.nodes.status(clusterId), { outage: true });
  const call = { ...callerOf(work, outer), order: { clusterId, follows: true }, consent, risks: RISKS_FOR_CLIENTS };
  await finishPart(work, await beginChange(work.deps, clusterApplyChange, call), report);
}

async function finishPart(work: Work, begun: Operation, report: StepProgressReporter): Promise<void> {
  const { state, failure } = await awaitSubOperation(work, begun, report);
  // An apply that has skipped hosts is in effect on a majority.
  if (state === 'succeeded' || (begun.kind === 'clusterCreate' && failure?.kind === 'hostsLeft')) return;
  throw new FailureError(
    failure ?? {
      kind: 'unknownOutcome',
      message: `The outcome of "${begun.title}" is unknown.`,
      nextStep: 'Run this again.',
    },
  );
}

function stillOutdatedError({ standby, source }: ServiceGap, parts: string): FailureError {
  const [name, of] = [standby.cluster.name, source.cluster.name];
  return new FailureError({
    kind: 'notAsWanted',
    message: `Nodes of ${name} report that they lack changes to the ${parts} of ${of}.`,
    nextStep: `Check that all hosts of ${name} respond, and that this console is not behind on ${of}. Then apply the plan of ${name}.`,
    remedies: [
      { kind: 'showStatus', cluster: of },
      { kind: 'applyPlan', cluster: name },
    ],
  });
}

/** An apply would also install this console's release, and the standby's own saved settings. */
function refuseUnaskedApply({ store, resources }: ProvisioningDeps, { standby }: ServiceGap): void {
  const cluster = store.cluster(standby.cluster.clusterId);
  const { name, lastApplied = cluster, releaseVersion } = cluster;
  const serviceOnly = { ...lastApplied, settings: withServiceSettings(lastApplied.settings, cluster.settings) };
  const isOtherRelease = releaseVersion !== resources.nodeBundleVersion;
  if (!isOtherRelease && changedSettingNames(serviceOnly, cluster).length === 0) return;
  throw new FailureError({
    kind: 'pendingChanges',
    message: `The new settings are saved for ${name}, but its plan would also ${isOtherRelease ? `replace Synod ${releaseVersion}` : 'apply its own saved settings'}.`,
    nextStep: `Apply the plan of ${name}.`,
    remedies: [{ kind: 'applyPlan', cluster: name }],
  });
}

/** The gaps that an apply of this cluster would close, and sentences about those that would stay. */
export async function previewStandbyUpdates(deps: Reader, clusterId: string) {
  const gaps: ServiceGap[] = [];
  const notes: string[] = [];
  for (const standby of concernedStandbys(deps, clusterId, 'clusterCreate')) {
    const { gap, isAway } = await findCurrentGap(deps, standby, clusterId);
    if (gap === null) notes.push(...describeUnreachableService(deps, standby.clusterId));
    else if (isAway || gap.obstacle)
      notes.push(
        `The standby ${standby.name} stays out of date. ${gap.obstacle?.message ?? 'Its hosts do not respond.'}`,
      );
    else gaps.push(gap);
  }
  return { gaps, notes };
}

/** Adds to the plan of an apply what `updateStandbysAfter` would do. */
export async function withStandbyUpdates(deps: ProvisioningDeps, plan: ClusterPlan): Promise<ClusterPlan> {
  const cluster = deps.store.listClusters().find(({ name }) => name === plan.name);
  if (cluster === undefined || plan.hash === null) return plan;
  const { gaps, notes } = await previewStandbyUpdates(deps, cluster.clusterId);
  const warned = { ...plan, warnings: [...plan.warnings, ...notes] };
  return gaps.reduce<ClusterPlan>((shown, gap) => withUpdateSteps(deps, shown, gap), warned);
}

function withUpdateSteps({ store, hosts }: ProvisioningDeps, plan: ClusterPlan, gap: ServiceGap): ClusterPlan {
  const [standby, source] = [gap.standby.cluster, gap.source.cluster];
  const settings = withServiceSettings(standby.settings, source.settings);
  const step = {
    phase: 'Configuration',
    kind: 'standby',
    target: standby.name,
    change: 'update' as const,
    diff: describeSettingChanges(standby, { ...standby, settings }).join('\n') || null,
    why: `it lacks the ${describeServiceGap(gap)} of ${source.name}`,
  };
  const hostIds = store.listMembers(standby.clusterId).map(({ hostId }) => hostId);
  const others = hostIds.filter((id) => !plan.hosts.some(({ hostId }) => hostId === id));
  const all = [
    ...plan.hosts,
    ...others.map((hostId) => ({ hostId, host: hosts.get(hostId).name, steps: [], hints: [] })),
  ];
  return {
    ...plan,
    hosts: all.map((host) => (hostIds.includes(host.hostId) ? { ...host, steps: [...host.steps, step] } : host)),
    changes: plan.changes + hostIds.length,
    runs: [
      ...plan.runs,
      `bring ${standby.name} up to date${gap.parts.includes('settings') ? ', which may restart its nodes' : ''}`,
    ],
  };
}
