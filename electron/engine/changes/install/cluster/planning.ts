/**
 * Plans the changes on the hosts for a new or existing cluster. Examines the hosts in parallel and changes nothing.
 * Plans are stored by hash, so that an operator can approve exactly one, and later differences can be named.
 */
import type * as z from 'zod';
import { deferredHosts, inspectHostOrRefuse, unreachableHostAdvice, upgradeNeedOnHosts } from './examine-hosts.ts';
import type { NodeAddresses } from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import {
  DEFAULT_ELECTION_TIMEOUT_MS,
  DEFAULT_HEARTBEAT_MS,
} from '../../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { serializeDuties } from '../../../../../cluster-node/shared/contract/services/duties.ts';
import type { ClusterPlan, newClusterRequestSchema } from '../../../../contract/changes/clusters.ts';
import { downgradeRisks } from '../../../../contract/changes/downgrade.ts';
import { nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import type { HostAddress } from '../../../../contract/model/model.ts';
import {
  applySettingsChange,
  newClusterSettings,
  describeSettingChanges,
} from '../../../../contract/model/settings.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { emptyLeaderSiteWarning } from '../../../monitoring/status/leader-site.ts';
import { plannedDomainTolerance, domainLossWarnings } from '../../../monitoring/status/survival.ts';
import { certificateWarnings } from '../../../state/certificates/certificate-dates.ts';
import { loadDuties } from '../../../state/certificates/duty-secrets.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import {
  type Advice,
  failureAsAdvice,
  joinAdvice,
  refusalAndWarningFields,
  remediesOf,
  adviceText,
} from '../../../state/failures/pure/advice.ts';
import { newId } from '../../../state/store/ids.ts';
import { describeSettingsConflict } from '../../../state/store/pure/pending-settings.ts';
import {
  memberAddressOf,
  foundingMemberFields,
  hasAddressChanged,
  type StoredCluster,
  type StoredMember,
} from '../../../state/store/records.ts';
import { awaitHostReports } from '../../runner/follow.ts';
import type { ClusterContext } from '../host/context.ts';
import type { DesiredHost } from '../host/desired-host.ts';
import { sha256 } from '../host/inspect-host.ts';
import { plannedHost } from '../host/planned-host.ts';
import { unsafeDiskRefusals } from '../host/unsafe-disks.ts';
import { canonicalJson } from '../plan/canonical-json.ts';
import { type PreliminaryPlan, planCluster } from '../plan/cluster-plan.ts';
import { wipedHostsRefusal, describeReinstalledHosts } from '../plan/wiped-hosts.ts';
import { firewallHints } from '../plan/firewall.ts';
import { objectionsToHost } from '../plan/fitness.ts';
import { targetOfStep } from '../plan/host-plan.ts';
import {
  type ClusterDraft,
  type StoredHostPlan,
  type StoredPlan,
  storedHostPlanOf,
  storedPlanSchema,
} from '../plan/plan-record.ts';
import { isSettingsStep } from '../plan/settings-step.ts';
import { mapHostsInParallel } from './all-hosts.ts';
import { checkPendingSettings, NEEDS_AUTH, settingRisks } from './new-settings.ts';
import { plannedCas, signingRefusals } from './planned-cas.ts';
import { upgradeOutageRisk } from './examine-hosts.ts';

/** The request with its defaults filled in. */
export type ParsedNewClusterRequest = z.output<typeof newClusterRequestSchema>;

const PLANS = 'plan';
const PLANS_SEARCHED = 50;

export interface NewClusterOptions {
  /** The data comes from a backup, so authentication may be on. */
  readonly isRestore?: boolean;
  /** Set if the nodes replace those of a lost cluster with this name, whose numbers they continue. */
  readonly firstSlot?: number;
}

export async function planNewCluster(
  deps: ClusterContext,
  request: ParsedNewClusterRequest,
  options: NewClusterOptions = {},
): Promise<ClusterPlan> {
  const judged = await judge(deps, request, options);
  if (judged.refusals.length > 0) return refusedPlan(judged, []);
  const plain = draftOf(deps, request, judged);
  const nodes = { members: plain.members, tlsSans: plain.settings?.tlsSans, nowUnixMs: deps.clock() };
  const cas = await plannedCas(deps.cas, request, nodes);
  if (cas.refusals.length > 0) return refusedPlan(judged, cas.refusals);
  const draft = { ...plain, ...cas.draft };
  const { cluster, members } = clusterOfDraft(deps, draft);
  const warnings = [...judged.warnings, ...cas.warnings];
  return planOnHosts(
    deps,
    { ...judged, warnings },
    { draft, desiredHosts: await desiredHostsOf(deps, cluster, members) },
  );
}

/**
 * Plans changes to an existing cluster. `wanted`: check rack and site placement for these hosts instead of the members'
 * hosts.
 */
export async function planStoredCluster(
  deps: ClusterContext,
  cluster: StoredCluster,
  wanted?: readonly HostAddress[],
): Promise<ClusterPlan> {
  const { hosts, store, dates, clock } = deps;
  const members = store.listMembers(cluster.clusterId);
  const placed = wanted ?? members.map(({ hostId }) => hosts.get(hostId));
  const survival = plannedDomainTolerance(placed);
  const judged = {
    ...(survival.length > 0 && { survival }),
    name: cluster.name,
    members: members.map((member) => ({
      hostId: member.hostId,
      host: hosts.get(member.hostId).name,
      nodeName: member.name,
      ...nodeAddressesOf(member),
      peerPort: member.peerPort,
      clientPort: member.clientPort,
    })),
    puts: [],
    settingChanges: describeSettingChanges(cluster.lastApplied ?? cluster, cluster),
    ...refusalAndWarningFields(
      [],
      [
        certificateWarnings(cluster, { dates, nowUnixMs: clock() }),
        settingRisks(cluster),
        domainLossWarnings(survival),
        emptyLeaderSiteWarning(cluster.settings?.leaderSite, placed),
      ].flat(),
    ),
  };
  const desiredHosts = await desiredHostsOf(deps, withThisBuildVersions(deps, cluster), members);
  const refusals = await signingRefusalsForNodes(
    deps,
    cluster,
    desiredHosts.flatMap(({ keys, member }) => (keys === null ? member : [])),
  );
  refusals.push(...(await checkPendingSettings(deps, cluster)));
  return refusals.length > 0
    ? refusedPlan(judged, refusals)
    : planOnHosts(deps, judged, { draft: null, desiredHosts, stored: cluster });
}

/** Why the cluster's intermediate cannot sign for nodes with these addresses. */
export async function signingRefusalsForNodes(
  { keysOf, clock }: ClusterContext,
  { clusterId, name, settings }: StoredCluster,
  members: readonly NodeAddresses[],
): Promise<Advice[]> {
  const nodes = { members, tlsSans: settings?.tlsSans, cluster: name, nowUnixMs: clock() };
  return signingRefusals(await keysOf(clusterId).issuer(), nodes);
}

/** Uses the versions of this build, whether they are later or earlier. A change that calls this must list `downgradeRisks`. */
export function withThisBuildVersions(deps: ClusterContext, cluster: StoredCluster): StoredCluster {
  const { runtimeVersion, nodeBundleVersion } = deps.resources;
  return { ...cluster, runtimeVersion, releaseVersion: nodeBundleVersion };
}

/** The desired state of each host, with existing keys. */
export async function desiredHostsOf(
  { hosts, store, keysOf, seeds, nodes }: ClusterContext,
  cluster: StoredCluster,
  members: readonly StoredMember[],
): Promise<DesiredHost[]> {
  const keys = keysOf(cluster.clusterId);
  const duties = await loadDuties(keys.dir, cluster);
  const outside = members.some(({ joined }) => joined !== null) ? await nodesOutside(nodes, cluster) : [];
  const moved = store.listMembers(cluster.clusterId).filter(hasAddressChanged);
  return Promise.all(
    members.map(async (member) => ({
      intent: 'present' as const,
      host: hosts.get(member.hostId),
      cluster,
      member,
      members,
      moved: moved.map(memberAddressOf),
      keys: await keys.known(member, cluster.settings?.tlsSans ?? []),
      duties: duties === null ? undefined : serializeDuties(duties),
      // Nodes that were added later get the data from the others.
      seed: member.joined ? null : seeds.of(cluster),
      staysStopped: member.joined !== null && outside.includes(member.nodeId),
    })),
  );
}

/** Ids of the nodes that have not joined the cluster. They cannot serve clients, so an apply does not start them. */
async function nodesOutside(nodes: ClusterContext['nodes'], { clusterId }: StoredCluster): Promise<string[]> {
  // An engine that has just started has no samples from the nodes yet.
  const status = await awaitHostReports(nodes, { clusterId }, (now) => isServing(now) !== null);
  const members = isServing(status) ? status.members : [];
  return members.filter(({ standing }) => standing === 'outside').map(({ nodeId }) => nodeId);
}

/**
 * Without a hash, the newest plan for a new cluster of this name. Otherwise the plan whose hash starts with `hash`.
 * null: there is none. Throws FailureError `noPlan` if there are several.
 */
export function findStoredPlan(deps: ClusterContext, name: string, hash: string | null): StoredPlan | null {
  const plans = deps.store
    .listDocuments(PLANS, storedPlanSchema, PLANS_SEARCHED)
    .filter((plan) => plan.name === name && plan.hash.startsWith(hash ?? ''));
  if (hash !== null && new Set(plans.map((plan) => plan.hash)).size > 1)
    throw new FailureError({
      kind: 'noPlan',
      message: `Several plans of ${name} have a hash that starts with ${hash}.`,
      nextStep: 'Nothing was changed. Specify more characters of the hash.',
    });
  return plans[0] ?? null;
}

async function judge(
  deps: ClusterContext,
  request: ParsedNewClusterRequest,
  { isRestore, firstSlot }: NewClusterOptions,
) {
  const { hosts, store, resources } = deps;
  for (const hostId of request.hostIds) hosts.get(hostId);
  // Errors are ignored here: a host that fails is marked unreachable, and the plan is refused for that reason.
  await Promise.allSettled(
    [...new Set(request.hostIds)].map((hostId) => hosts.gather(hostId, undefined, { again: true })),
  );
  const planned = [];
  for (const hostId of request.hostIds)
    planned.push(await plannedHost(deps, hostId, request.ports?.[hostId] ?? request));
  const { place = 'home', hostIds, dataFolders } = request;
  const elsewhere = hostIds.flatMap((hostId) => installModeConflicts(deps, hostId, place));
  const unsafe = await Promise.all(
    (request.allowUnsafeDisk ? [] : hostIds).map((hostId) =>
      unsafeDiskRefusals(deps, { place, hostId, dataFolder: dataFolders[hostId] ?? null }),
    ),
  );
  const judged = planCluster({
    name: request.name,
    hosts: planned,
    place,
    mayStayDown: request.place === 'home',
    settings: applySettingsChange(newClusterSettings, request.settings),
    takenNames: firstSlot === undefined ? store.listClusters().map((cluster) => cluster.name) : [],
    firstSlot,
    runtimeVersion: resources.runtimeVersion,
    releaseVersion: resources.nodeBundleVersion,
  });
  const withoutAuth = request.settings?.clientCertificates && !isRestore ? [NEEDS_AUTH] : [];
  const refusals = [...judged.refusals, ...withoutAuth, ...elsewhere, ...unsafe.flat().map(adviceText)];
  return { ...judged, refusals, ...remediesOf([judged, ...unsafe.flat()]) };
}

/** A host has one agent, which only manages one installation mode. */
export function installModeConflicts(
  { hosts, store }: ClusterContext,
  hostId: string,
  place: StoredCluster['place'],
): string[] {
  return store.listMembersOnHost(hostId).flatMap((member) => {
    const other = store.getCluster(member.clusterId);
    if (!other || other.place === place) return [];
    const { name } = hosts.get(hostId);
    return [
      `${name} already has a node of ${other.name} in the ${other.place} installation mode; use the same mode for this cluster.`,
    ];
  });
}

/** Repeated requests get the same ids, so that equal plans have equal hashes. */
function draftOf(
  deps: ClusterContext,
  request: ParsedNewClusterRequest,
  judged: Pick<ClusterPlan, 'members'>,
): ClusterDraft {
  const { store } = deps;
  const before = findStoredPlan(deps, request.name, null)?.draft ?? null;
  const isFree = before !== null && store.getCluster(before.clusterId) === null;
  const nodeIdOf = (hostId: string) => {
    const known = isFree ? before.members.find((member) => member.hostId === hostId)?.nodeId : undefined;
    return known !== undefined && store.getMember(known) === null ? known : newId('n');
  };
  return {
    name: request.name,
    clusterId: isFree ? before.clusterId : newId('c'),
    place: request.place ?? 'home',
    settings: applySettingsChange(newClusterSettings, request.settings),
    ...(request.timeouts && { timeouts: request.timeouts }),
    members: judged.members.map(({ hostId, nodeName, peerPort, clientPort, ...member }) => ({
      hostId,
      nodeId: nodeIdOf(hostId),
      name: nodeName,
      ...nodeAddressesOf(member),
      peerPort,
      clientPort,
      dataFolder: request.dataFolders[hostId] ?? null,
    })),
  };
}

/** The records of a cluster after its plan was approved. */
export function clusterOfDraft(
  deps: ClusterContext,
  draft: ClusterDraft,
): { cluster: StoredCluster; members: StoredMember[] } {
  const { hosts, clock } = deps;
  const { clusterId, name, place } = draft;
  const isLab = draft.members.every((member) => hosts.get(member.hostId).origin === 'lab');
  const cluster = withThisBuildVersions(deps, {
    clusterId,
    name,
    origin: isLab ? 'lab' : 'operator',
    createdAtUnixMs: clock(),
    lifecycle: 'provisioning',
    runtimeVersion: '',
    releaseVersion: '',
    heartbeatMs: DEFAULT_HEARTBEAT_MS,
    electionTimeoutMs: DEFAULT_ELECTION_TIMEOUT_MS,
    ...(draft.timeouts ?? deps.timeouts),
    settings: draft.settings ?? {},
    place,
    founders: [],
    ...((draft.ca ?? draft.clientCas) && { trust: { clientCas: draft.clientCas ?? [], revoked: [] } }),
  });
  return {
    cluster,
    members: draft.members.map((member, at) => ({ ...member, ...foundingMemberFields, clusterId, memberSlot: at + 1 })),
  };
}

/** `stored`: an existing cluster, with its stored release. */
async function planOnHosts(
  deps: ClusterContext,
  judged: PreliminaryPlan,
  {
    draft,
    desiredHosts,
    stored,
  }: { draft: ClusterDraft | null; desiredHosts: readonly DesiredHost[]; stored?: StoredCluster },
): Promise<ClusterPlan> {
  const inspected = await mapHostsInParallel(desiredHosts, (desired) =>
    inspectHostOrRefuse(deps, desired, draft === null),
  );
  const left = draft === null ? await deferredHosts(deps, inspected) : [];
  const refusalsOf = (isLeft: boolean) =>
    inspected.flatMap(({ desired, refusal }) =>
      refusal === null || left.includes(desired) !== isLeft
        ? []
        : [joinAdvice([refusal, ...(draft === null ? unreachableHostAdvice(deps, desired) : [])])],
    );
  const refusals = refusalsOf(false);
  if (refusals.length > 0) return refusedPlan(judged, refusals);
  const seen = inspected.map(({ desired, found }) => ({
    ...desired.member,
    host: desired.host.name,
    holds: found?.holds,
  }));
  const emptied = desiredHosts[0] && wipedHostsRefusal(desiredHosts[0].cluster, seen);
  if (emptied) return refusedPlan(judged, [emptied]);
  const inOrder = inspected.flatMap(({ desired, found }) => (found ? [{ desired, found }] : []));
  const planned = inOrder.map(({ desired, found }) => storedHostPlanOf(desired.host, found));
  const record = storedPlanOf(judged.name, draft, planned);
  deps.store.putDocument(PLANS, record.hash, record);
  const later = refusalsOf(true);
  const doubts = inOrder.flatMap(({ desired, found }) => objectionsToHost(desired.host.name, found.findings).warnings);
  const downgrade = downgradeRisks(deps.resources.nodeBundleVersion, [
    stored?.releaseVersion ?? '',
    ...inOrder.map(({ found }) => found.release),
  ]);
  const upgrade =
    stored &&
    upgradeNeedOnHosts(
      deps,
      stored,
      inOrder.map(({ found }) => found),
    );
  if (upgrade?.isBlocked) return refusedPlan(judged, [failureAsAdvice(upgrade)]);
  const ofRelease = [...(upgrade ? [upgradeOutageRisk(upgrade)] : []), ...downgrade];
  return {
    ...judged,
    title: `${draft ? 'Create' : 'Apply to'} ${judged.name}`,
    runs: [],
    ...(upgrade && { upgradesFrom: upgrade.release, stopsWrites: true }),
    risks: [...ofRelease, ...(judged.risks ?? [])],
    warnings: [
      ...ofRelease.map(adviceText),
      ...judged.warnings,
      ...desiredHosts.slice(0, 1).flatMap(({ cluster }) => describeSettingsConflict(cluster) ?? []),
      ...describeReinstalledHosts(seen),
      ...doubts.map(adviceText),
      ...later.map((why) => `Deferred to a later apply: ${adviceText(why)}`),
    ],
    ...remediesOf([judged, ...later]),
    puts:
      judged.puts.length > 0
        ? judged.puts
        : inOrder.flatMap(({ desired, found }) =>
            found.steps.map((step) => `${desired.host.name}: ${step.change} ${targetOfStep(step)}`),
          ),
    hash: record.hash,
    hosts: inOrder.map(({ desired, found }, at) => ({
      hostId: desired.host.hostId,
      host: desired.host.name,
      steps: (planned[at]?.steps ?? []).map((step, index) =>
        isSettingsStep(found.steps[index], found.observed, desired.cluster) ? { ...step, isOfSettings: true } : step,
      ),
      hints: firewallHints(found.observed.firewalls, desired),
    })),
    changes: planned.reduce((sum, host) => sum + host.steps.length, 0),
  };
}

export function storedPlanOf(name: string, draft: ClusterDraft | null, hosts: readonly StoredHostPlan[]): StoredPlan {
  const plan = { name, draft, hosts: [...hosts] };
  return { ...plan, hash: sha256(canonicalJson(plan)).slice(0, 16) };
}

/** The plan without steps, with these refusals added. */
export function refusedPlan(plan: PreliminaryPlan, more: readonly Advice[]): ClusterPlan {
  const refusals = [...plan.refusals, ...more.map(adviceText)];
  const none = { runs: [], risks: [], hash: null, hosts: [], changes: 0 };
  return { title: `Plan for ${plan.name}`, ...plan, refusals, ...remediesOf([plan, ...more]), ...none };
}
