/**
 * Examines one host: what is there, what should be there, the steps in between, and what prevents them. Changes
 * nothing.
 */
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import * as z from 'zod';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import {
  firstStartPathOf,
  type HostPaths,
  hostPaths,
  PEER_DISKS_FILE,
  type NodePaths,
  nodeLayout,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { loginForInstallMode } from '../../../hosts/port/host-port.ts';
import type { GatheredHostFacts } from '../../../hosts/registry/facts.ts';
import type { FailureFacts } from '../../../state/failures/failure.ts';
import {
  dataFoldersOf,
  generationOf,
  loggedAddressOf,
  type StoredCluster,
  type StoredMember,
} from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import { oldConsoleFailure } from '../../runner/downgrade.ts';
import type { HostCheckFinding } from '../plan/check-item.ts';
import { type DesiredStateInput, dataDirOf, desiredHostResources } from '../plan/desired.ts';
import { type NodeFilesOnHost, parseKnownMemberSlots } from '../plan/wiped-hosts.ts';
import { type NodeRemovalInput, resourcesToRemove } from '../plan/gone.ts';
import { type HostStep, planHost } from '../plan/host-plan.ts';
import { observedChildPaths, type ObservedHost } from '../plan/observed-host.ts';
import { findInstallObstacle } from '../plan/obstacles.ts';
import type { HostResource } from '../plan/resources.ts';
import { preexistingFolders } from './baseline.ts';
import type { ClusterContext } from './context.ts';
import type { DesiredHost } from './desired-host.ts';
import { fitnessFindingsFor, fitnessChecksFor } from './node-fitness.ts';
import { type CachedFileDigest, observeHost } from './observe-script.ts';
import { compareReleases } from '../../../../contract/changes/downgrade.ts';

export interface InspectedHost {
  readonly place: HostPaths;
  readonly gathered: GatheredHostFacts;
  readonly observed: ObservedHost;
  readonly resources: readonly HostResource[];
  readonly steps: readonly HostStep[];
  readonly findings: readonly HostCheckFinding[];
  readonly obstacle: (FailureFacts & { host: string }) | null;
  readonly gone: NodeRemovalInput;
  readonly holds: NodeFilesOnHost;
  /** The version of the release that the node's files name. Empty: it is not installed. */
  readonly release: string;
  /** Presumed. Differs from `release` if the node has not restarted since that was installed. */
  readonly runningRelease: string;
}

const launchSchema = z.object({ release: z.string() });
const DIGESTS = 'digests';
const digestsSchema = z.array(z.object({ path: z.string(), identity: z.string(), digest: z.string() }));

/** `gathered`: recent facts. Throws SshError, FailureError. */
export async function inspectHost(
  deps: ClusterContext,
  desired: DesiredHost,
  options: { gathered?: GatheredHostFacts | undefined; signal?: AbortSignal | undefined } = {},
): Promise<InspectedHost> {
  const { hostId } = desired.host;
  const gathered = options.gathered ?? (await deps.port.gather(hostId, options.signal, { again: true }));
  const place = hostPathsOf(desired.cluster, gathered.facts.home);
  const shipped = await deps.uploader.describe(gathered.facts.architecture, desired.host.name);
  const input = { ...inputOf(desired, gathered), place, shipped };
  const gone: NodeRemovalInput = {
    place,
    nodeId: desired.member.nodeId,
    clusterId: desired.cluster.clusterId,
    dataFolders: dataFoldersOf(desired.member),
    isClusterStaying: othersOnHost(deps.store, desired.member).some(
      (one) => one.clusterId === desired.member.clusterId,
    ),
    keepVersions: versionsOfOthers(deps.store, desired.member),
    kept: preexistingFolders(deps.store, hostId),
    observed: null,
  };
  const isGone = desired.intent === 'gone';
  // Whether the node starts by a unit or by cron depends on what is found, so the files of both are observed.
  const asked = isGone
    ? resourcesToRemove(gone)
    : (gathered.life.hasCron ? [false, true] : [false]).flatMap((runsWithoutUnit) =>
        desiredHostResources({ ...input, runsWithoutUnit }),
      );
  const known = deps.store.getDocument(DIGESTS, hostId, digestsSchema) ?? [];
  const request = {
    host: desired.host.name,
    login: gathered.facts.user,
    place,
    nodeId: desired.member.nodeId,
    resources: asked,
    dataDir: dataDirOf(input),
    checked: [gathered.facts.home, ...dataFoldersOf(desired.member)],
    known,
    ...(!isGone && fitnessChecksFor(desired)),
  };
  const login = loginForInstallMode(desired.cluster, desired.host);
  const observation = await deps.port.read(observeHost, request, { login, signal: options.signal });
  const { observed } = observation;
  // The inspection for a removal reads no digests, so it must not overwrite the cached digests.
  if (!isGone) rememberDigests(deps.store, hostId, { observed, known });
  const resources = isGone ? resourcesToRemove({ ...gone, observed }) : desiredGiven(deps.store, input, observed);
  const steps = planHost(resources, observed);
  const at = { place, home: gathered.facts.home, clusterId: desired.cluster.clusterId, nodeId: desired.member.nodeId };
  const seen = { ...observation, place, gathered, steps, dataDir: dataDirOf(input) };
  const findings = isGone ? [] : fitnessFindingsFor(deps.store, desired, seen);
  // Without a downgrade, this console would install its own program under the name of the cluster's later release.
  const tooOld = isGone ? null : oldConsoleFailure(desired.cluster, deps.resources.nodeBundleVersion);
  const problem =
    tooOld ??
    findInstallObstacle({ ...at, dataDir: seen.dataDir, desired: resources, observed }) ??
    firstRefusal(findings);
  return {
    place,
    gathered,
    observed,
    resources,
    steps,
    findings,
    obstacle: problem && { ...problem, host: desired.host.name },
    gone: { ...gone, observed },
    release: releaseIn(observed, place.node(at.nodeId)),
    runningRelease: runningReleaseIn(observed, place, at.nodeId),
    holds: {
      config: observed.contents.has(place.node(at.nodeId).config),
      data: observed.filled.has(seen.dataDir),
      generationId: observed.dataOwner?.clusterId,
      seed: resources.some(isSeed) && !steps.some(({ resource }) => isSeed(resource)),
      met: parseKnownMemberSlots(observed.contents.get(`${seen.dataDir}/${PEER_DISKS_FILE}`)),
    },
  };
}

function releaseIn({ contents, links }: ObservedHost, { configDir, versionLinks }: NodePaths): string {
  const launch = tryParseJson(launchSchema, contents.get(`${configDir}/${nodeLayout.launch}`));
  return posix.basename(launch ? posix.dirname(launch.release) : (links.get(versionLinks.release) ?? ''));
}

/** A process that is older than the file that names its release is taken to run the release that was replaced. */
function runningReleaseIn(observed: ObservedHost, place: HostPaths, nodeId: string): string {
  const node = place.node(nodeId);
  const installed = releaseIn(observed, node);
  const startedAt = observed.services.get(nodeId)?.startedAtUnixSeconds ?? Infinity;
  const naming =
    observed.entries.get(`${node.configDir}/${nodeLayout.launch}`) ?? observed.entries.get(node.versionLinks.release);
  if ((naming?.changedAtUnixSeconds ?? 0) <= startedAt + 1) return installed;
  const releases = observedChildPaths(posix.dirname(posix.dirname(place.release('any'))), observed);
  const before = releases
    .map((path) => posix.basename(path))
    .filter((one) => one !== installed && compareReleases(one, installed) <= 0);
  return before.toSorted(compareReleases).at(-1) ?? installed;
}

function isSeed(resource: HostResource): boolean {
  return resource.kind === 'shipped' && resource.source === 'seed';
}

function firstRefusal(findings: readonly HostCheckFinding[]): FailureFacts | null {
  for (const { refusal, found, nextStep, remedies } of findings)
    if (refusal !== undefined)
      return {
        kind: refusal,
        message: `${found}.`,
        nextStep: `${nextStep} Then run this again.`,
        remedies,
      };
  return null;
}

function othersOnHost(store: FleetStore, member: StoredMember): StoredMember[] {
  return store.listMembersOnHost(member.hostId).filter((one) => one.nodeId !== member.nodeId);
}

/** Versions that other nodes on this host use or will use. */
function versionsOfOthers(store: FleetStore, member: StoredMember): string[] {
  return othersOnHost(store, member).flatMap((one) => {
    const cluster = store.getCluster(one.clusterId);
    return cluster ? [cluster.runtimeVersion, cluster.releaseVersion] : [];
  });
}

/** Plans again for a different desired state, without examining the host again. */
export async function replanHost(
  deps: ClusterContext,
  desired: DesiredHost,
  inspected: InspectedHost,
): Promise<InspectedHost> {
  const { place, observed, gathered } = inspected;
  const shipped = await deps.uploader.describe(gathered.facts.architecture, desired.host.name);
  const input = { ...inputOf(desired, gathered), place, shipped };
  const resources = desiredGiven(deps.store, input, observed);
  return { ...inspected, resources, steps: planHost(resources, observed) };
}

/** The desired state, adjusted to keep an existing configuration file that is equivalent to the new file. */
function desiredGiven(store: FleetStore, input: DesiredStateInput, observed: ObservedHost): HostResource[] {
  const node = input.place.node(input.member.nodeId);
  const config = observed.contents.get(node.config);
  const hasRun = observed.filled.size > 0 || observed.entries.has(firstStartPathOf(node, generationOf(input.cluster)));
  const nodeIds = store.listMembers(input.cluster.clusterId).map(({ nodeId }) => nodeId);
  return desiredHostResources({
    ...input,
    ...(config === undefined ? { isReinstalled: hasRun } : { onHost: { config, nodeIds } }),
    runsWithoutUnit: config !== undefined && !observed.entries.has(node.unit.path),
  });
}

function inputOf(desired: DesiredHost, { life, facts: { user } }: GatheredHostFacts) {
  const { cluster, member, members } = desired;
  const { dataFolder, joined } = member;
  const founders = cluster.founders.length > 0 ? cluster.founders : members.map(loggedAddressOf);
  return { ...desired, members: founders, dataFolder, joined, login: { user, life }, digest: sha256 };
}

export function hostPathsOf(cluster: Pick<StoredCluster, 'place'>, home: string): HostPaths {
  return cluster.place === 'system' ? hostPaths('system') : hostPaths('home', home);
}

export function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/**
 * Caches the digests of large files, so that an inspection need not read 150 MB each time. The host reports whether
 * each file has changed.
 */
function rememberDigests(
  store: FleetStore,
  hostId: string,
  { observed, known }: { observed: ObservedHost; known: readonly CachedFileDigest[] },
): void {
  const seen = [...observed.identities].map(([path, identity]) => {
    return { path, identity, digest: observed.digests.get(path) ?? '' };
  });
  if (JSON.stringify(seen) !== JSON.stringify(known)) store.putDocument(DIGESTS, hostId, seen);
}

/** Caches a digest that the host has just computed, so that the next inspection does not read the file again. */
export function cacheHostFileDigest(store: FleetStore, hostId: string, file: CachedFileDigest): void {
  const others = (store.getDocument(DIGESTS, hostId, digestsSchema) ?? []).filter(({ path }) => path !== file.path);
  store.putDocument(DIGESTS, hostId, [...others, file]);
}
