/** Creates a standby on new hosts, or makes an existing cluster one. The source is checked before anything is installed. */
import { isStandbyStage } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import { maxDatabaseBytes } from '../../../../cluster-node/shared/contract/cluster/store-memory.ts';
import { formatBytes, formatDistinctByteSizes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { withServiceSettings } from '../../../../cluster-node/shared/contract/services/service.ts';
import type { StandbyRequest } from '../../../contract/changes/standby.ts';
import { applySettingsChange, describeSettingChanges } from '../../../contract/model/settings.ts';
import { readBackup } from '../../backups/backup-file.ts';
import { etcdClusterIdOf } from '../../hosts/etcd/cluster-id.ts';
import { isServing, standbyReportOf, isClosedToClients } from '../../monitoring/status/cluster-status.ts';
import { closedRoleOf, currentRoleOf } from '../../monitoring/status/pair-status.ts';
import { blockingChangeAdvice } from '../../monitoring/status/unfinished.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type Advice, advice, failureAsAdvice, refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import { unfinishedAttempt } from '../../state/store/pure/reseed-states.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { upgradeNeedOf } from '../../state/store/upgrade-need.ts';
import { previewClusterCreation } from '../clusters/new-cluster.ts';
import { clusterApplyChange } from '../clusters/provisioning.ts';
import { findInheritance, type Inheritance } from '../clusters/restore/inheritance.ts';
import { findBegunCluster, restoreAsNewClusterChange } from '../clusters/restore/restore-as-new.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { refusalError } from '../runner/admission.ts';
import { type ChangeCalls, callsOf } from '../runner/change-calls.ts';
import type { Change } from '../runner/change.ts';
import { awaitHostReports } from '../runner/follow.ts';
import { beginChange } from '../runner/runner.ts';
import { endingAsStandby, FOLLOW_LINE } from './await-following.ts';
import { checkSource, type SourceFacts } from './check-source.ts';
import { withSourceSnapshot } from './copy-source.ts';
import { reseedStandbyChange, updateSourceChange } from './existing-standby.ts';
import { certificateRefusals, fitToSource } from './fit-source.ts';
import { lackedWritesWarnings } from './lacked-writes.ts';
import { sourceLoginOf } from './source-login.ts';

/** The same change with a title, and the step that waits for the standby. */
const asStandby = <Order, Facts>(change: Change<Order, Facts, ProvisioningDeps>): typeof change => ({
  ...change,
  plan(order, facts) {
    const plan = change.plan(order, facts);
    const title = `Create the standby ${plan.cluster.name}`;
    return endingAsStandby({ ...plan, title, audit: { ...plan.audit, title } });
  },
});

const existingClusterCalls = { update: callsOf(updateSourceChange), reseed: callsOf(reseedStandbyChange) };

type Route =
  | { readonly kind: 'resume'; readonly clusterId: string }
  | {
      readonly kind: 'update' | 'reseed';
      readonly clusterId: string;
      readonly facts: SourceFacts;
      readonly isClosed: boolean;
      readonly lacked: readonly Advice[];
    }
  | {
      readonly kind: 'new';
      readonly facts: SourceFacts;
      readonly inheritance: Inheritance;
      readonly notes: readonly Advice[];
    };

export const standbyCreationCalls: ChangeCalls<StandbyRequest, ProvisioningDeps> = {
  async preview(deps, request) {
    const title = `Create the standby ${request.name}`;
    const route = await findRoute(deps, request).catch((error: unknown) =>
      error instanceof FailureError ? error : Promise.reject(error),
    );
    if (route instanceof FailureError)
      return {
        title,
        runs: [],
        ...refusalAndWarningFields([failureAsAdvice(route.failure)], []),
        failure: route.failure,
      };
    if (route.kind === 'resume') return callsOf(asStandby(clusterApplyChange)).preview(deps, route);
    const { source, version, bytes, revision, doubts } = route.facts;
    const about = `copy ${source.name}: ${source.clusterId ? '' : `etcd ${version}, `}${formatBytes(bytes)} at revision ${revision}`;
    const unreached = doubts.map((doubt) => `An endpoint of the source does not work: ${doubt}.`);
    if (source.indirectEndpoints?.length === source.endpoints.length)
      unreached.push(
        `The source's only member does not advertise ${source.name}. If that is a load balancer, specify the member's own endpoint instead: a failed promotion must reach the frozen source to thaw it.`,
      );
    if (route.kind !== 'new') {
      const preview = await existingClusterCalls[route.kind].preview(deps, route);
      return {
        ...preview,
        runs: [...(route.kind === 'reseed' ? [about] : []), ...preview.runs],
        warnings: [...preview.warnings, ...unreached],
      };
    }
    const {
      refusals,
      warnings,
      remedies = [],
      runs,
    } = await previewClusterCreation(deps, route.inheritance.request, { isRestore: true });
    const own = refusalAndWarningFields([], [...route.notes, ...unreached]);
    const steps = [about, ...runs.slice(0, -1), FOLLOW_LINE];
    return {
      title,
      runs: steps,
      refusals,
      warnings: [...own.warnings, ...warnings],
      // After a refusal, every remedy reads as a way out of it.
      remedies: refusals.length > 0 ? remedies : [...(own.remedies ?? []), ...remedies],
    };
  },

  async begin(deps, call) {
    const route = await findRoute(deps, call.order);
    if (route.kind === 'resume') return beginChange(deps, asStandby(clusterApplyChange), { ...call, order: route });
    if (route.kind !== 'new') return existingClusterCalls[route.kind].begin(deps, { ...call, order: route });
    const { facts, inheritance } = route;
    const plan = await previewClusterCreation(deps, inheritance.request, { isRestore: true });
    if (plan.refusals.length > 0) throw refusalError(plan);
    const copy = {
      facts,
      hostId: call.order.hostIds[0] ?? '',
      signal: new AbortController().signal,
      report: { progress: () => undefined },
    };
    return withSourceSnapshot(deps, copy, async (path) => {
      const manifest = await readBackup(path);
      const order = {
        inheritance: { ...inheritance, request: { ...inheritance.request, path } },
        manifest,
        standby: facts,
      };
      return deps.seeds.newClusters(() => beginChange(deps, asStandby(restoreAsNewClusterChange), { ...call, order }));
    });
  },
};

/** Throws FailureError. */
async function findRoute(deps: ClusterContext, request: StandbyRequest): Promise<Route> {
  const { store } = deps;
  const existing = store.listClusters().find(({ name }) => name === request.name);
  const need = existing && upgradeNeedOf(store, existing);
  if (need) throw new FailureError(need);
  if (existing && findBegunCluster(deps, existing.name) && deps.seeds.of(existing)?.isStandby)
    return { kind: 'resume', clusterId: existing.clusterId };
  const hostIds = existing ? store.listMembers(existing.clusterId).map(({ hostId }) => hostId) : request.hostIds;
  const login = await sourceLoginOf(deps, request, existing);
  const ofConsole = store.getCluster(login.clusterId ?? '');
  refuse([
    ...(hostIds.length === 0 ? [`Select the hosts of ${request.name}.`] : []),
    ...(ofConsole
      ? sourceClusterRefusals(deps, ofConsole, existing)
      : await certificateRefusals(login, request.clientCas)),
  ]);
  const facts = await checkSource(deps, login, hostIds);
  const known = ofConsole ? undefined : clusterBehindEndpoints(deps, facts, existing);
  if (known) return findRoute(deps, { ...request, source: { kind: 'cluster', clusterId: known.clusterId } });
  if (existing) {
    const { clusterId, duties, settings } = existing;
    const status = await awaitHostReports(deps.nodes, { clusterId }, (now) => isServing(now) !== null);
    const { stage, stop } = standbyReportOf(status) ?? {};
    // Stopped nodes report no role, as after an interrupted way back.
    const isClosed = isClosedToClients(status) || (isServing(status) === false && closedRoleOf(status) !== undefined);
    const follows =
      isStandbyStage(stage) && stop === null && duties?.standby?.etcdClusterId === facts.source.etcdClusterId;
    if (follows && existing.order === undefined) return { kind: 'update', clusterId, facts, isClosed, lacked: [] };
    refuse(await roomRefusals(deps, facts, { hostIds, quotaBytes: settings?.quotaBytes }));
    // The interrupted attempt has given up the cluster's own data already.
    const isGivenUp = unfinishedAttempt(existing)?.hasBegun;
    const lacked = isGivenUp ? [] : lackedWritesWarnings(status, facts.source.name);
    return { kind: 'reseed', clusterId, facts, isClosed, lacked };
  }
  if (ofConsole) refuse(ownServiceRefusals(request, ofConsole));
  const fitted = ofConsole
    ? {
        request,
        notes: [
          `${request.name} gets the settings, CAs, revocations, backup destination and alert receivers of ${ofConsole.name}, and their later changes.`,
        ],
      }
    : fitToSource(request, facts, request.ca === undefined ? null : deps.cas.get(request.ca));
  const order = { ...fitted.request, path: '', revisionBump: 0 };
  const inheritance = await findInheritance(deps, order, { manifest: null, known: null, standbyOf: ofConsole });
  refuse(await roomRefusals(deps, facts, { hostIds, quotaBytes: inheritance.request.settings?.quotaBytes }));
  return { kind: 'new', facts, inheritance, notes: fitted.notes };
}

/** A cluster of this console is followed as such, however it is named, so that both sides know their roles. */
function clusterBehindEndpoints(
  { store, nodes }: ClusterContext,
  { source: { etcdClusterId } }: SourceFacts,
  existing: StoredCluster | undefined,
): StoredCluster | undefined {
  const present = existing?.duties?.standby;
  // Such a standby has a CA of its own, which new credentials must not replace.
  if (present?.etcdClusterId === etcdClusterId && present.clusterId === undefined) return undefined;
  const found = store.listClusters().find(({ clusterId }) => etcdClusterIdOf(clusterId) === etcdClusterId);
  const role = found && currentRoleOf(nodes.status(found.clusterId));
  if (role === 'standby' || role === 'frozen')
    refuse([`These are the endpoints of ${found?.name}, which serves no clients. Follow the cluster that does.`]);
  return found;
}

function refuse(refusals: readonly Advice[]): void {
  if (refusals.length > 0) throw refusalError(refusalAndWarningFields(refusals, []));
}

/** The next change of the source would undo whatever the request gives the standby of its own. */
function ownServiceRefusals({ settings, ca, clientCas = [] }: StandbyRequest, source: StoredCluster): Advice[] {
  const applied = source.lastApplied ?? source;
  const wanted = withServiceSettings(applied.settings, applySettingsChange(applied.settings, settings));
  const own = [
    ...describeSettingChanges(applied, { ...applied, settings: wanted }),
    ...(ca === undefined ? [] : ['an intermediate CA']),
    ...(clientCas.length === 0 ? [] : ['client CAs']),
  ];
  const text = `A standby has the settings and CAs of its source, so it cannot have its own (${own.join(', ')}). Leave that out, and change ${source.name} instead.`;
  return own.length === 0 ? [] : [text];
}

function sourceClusterRefusals(
  { resources, nodes }: ClusterContext,
  source: StoredCluster,
  existing: StoredCluster | undefined,
): Advice[] {
  const { clusterId, name, releaseVersion } = source;
  if (clusterId === existing?.clusterId) return [`${name} cannot be its own standby.`];
  // Its nodes answer reads from data that the next attempt, or an abandonment, discards.
  const unfinished = unfinishedAttempt(source) && blockingChangeAdvice(nodes.status(clusterId));
  if (unfinished) return [`A standby cannot copy ${name} during a restore or recovery.`, unfinished];
  if (releaseVersion !== resources.nodeBundleVersion)
    return [advice(`${name} runs Synod ${releaseVersion}. Upgrade it first.`, { kind: 'applyPlan', cluster: name })];
  return [];
}

async function roomRefusals(
  { hosts }: ClusterContext,
  { bytes }: SourceFacts,
  { hostIds, quotaBytes }: { hostIds: readonly string[]; quotaBytes: number | null | undefined },
): Promise<Advice[]> {
  const tooSmall = (limitBytes: number, text: (limit: string) => string) => {
    const [size, limit] = formatDistinctByteSizes(bytes, limitBytes);
    return bytes > limitBytes ? [`The source holds ${size}, but ${text(limit)}`] : [];
  };
  await Promise.all(hostIds.map((hostId) => hosts.gather(hostId)));
  return [
    ...tooSmall(quotaBytes ?? Infinity, (limit) => `the quota is ${limit}. Set a higher quota.`),
    ...hostIds.flatMap((hostId) => {
      const { facts, memoryLimitBytes = Infinity } = hosts.gathered(hostId) ?? {};
      const room = maxDatabaseBytes(Math.min(facts?.memoryBytes ?? Infinity, memoryLimitBytes));
      return tooSmall(
        room,
        (limit) => `${hosts.get(hostId).name} has memory for only ${limit}. Choose a host with more memory.`,
      );
    }),
  ];
}
