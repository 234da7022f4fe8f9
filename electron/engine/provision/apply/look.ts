/**
 * Examines one host: what is there, what should be there, the steps in between, and what prevents them. Changes
 * nothing.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { type HostPlace, hostPlace } from '../../../../cluster-node/contract/host-layout.ts';
import type { MemberAddress } from '../../../../cluster-node/contract/node-config.ts';
import { FailureError, type FailureFacts } from '../../failures/failure.ts';
import type { GatheredFacts } from '../../hosts/facts.ts';
import type { Hosts } from '../../hosts/hosts.ts';
import type { Privileges } from '../../hosts/privileges.ts';
import { scriptFromStdin } from '../../ssh/basics/shell-command.ts';
import type { Executor } from '../../ssh/elevation.ts';
import {
  dataFoldersOf,
  loggedOf,
  type StoredCluster,
  type StoredHost,
  type StoredMember,
} from '../../store/records.ts';
import type { FleetStore } from '../../store/store.ts';
import { type DesiredInput, dataDirOf, desiredOfHost, type NodeKeyFiles, type SeedFile } from '../plan/desired.ts';
import { unfitness } from '../plan/fitness.ts';
import { type GoneInput, goneFromHost } from '../plan/gone.ts';
import { type HostStep, planHost } from '../plan/host-plan.ts';
import { metricsPortProblem } from '../plan/metrics-port.ts';
import { type KnownOfHost, type ObservedHost, parseObserved } from '../plan/observed-host.ts';
import { obstacleIn } from '../plan/obstacles.ts';
import type { Resource } from '../plan/resources.ts';
import { keptFolders } from './capture.ts';
import { type KnownDigest, observeScript } from './observe-script.ts';
import { memberPortsAt } from './planned-host.ts';
import type { Shipping } from './shipped-files.ts';

export interface LookParts {
  readonly hosts: Hosts;
  readonly privileges: Privileges;
  readonly store: FleetStore;
  readonly shipping: Shipping;
}

/** The wanted state of a host for one node. */
export interface HostWish {
  readonly intent: 'present' | 'gone';
  readonly host: StoredHost;
  readonly cluster: StoredCluster;
  readonly member: StoredMember;
  readonly members: readonly StoredMember[];
  /** Members whose address differs from the one in the cluster's log, with their present address. */
  readonly moved: readonly MemberAddress[];
  /** null: created when the plan is applied. */
  readonly keys: NodeKeyFiles | null;
  /** null: the node starts without data. */
  readonly seed: SeedFile | null;
  /** The node was stopped on purpose. Its files are updated, but it is not started. */
  readonly staysStopped?: boolean;
  /** The node is being added to a running cluster. */
  readonly isNewcomer?: boolean;
  /** What another node, which is removed first, still takes up: its ports, and space on the disk for the data. */
  readonly freed?: { readonly ports: readonly number[]; readonly bytes: number };
}

export interface LookedHost {
  readonly place: HostPlace;
  readonly gathered: GatheredFacts;
  readonly observed: ObservedHost;
  readonly desired: readonly Resource[];
  readonly steps: readonly HostStep[];
  readonly obstacle: (FailureFacts & { host: string }) | null;
  readonly gone: GoneInput;
}

const LOOK_TIMEOUT_MS = 60_000;
const DIGESTS = 'digests';
const digestsSchema = z.array(z.object({ path: z.string(), identity: z.string(), digest: z.string() }));

/** `gathered`: recent facts. Throws SshError, FailureError. */
export async function lookAtHost(
  parts: LookParts,
  wish: HostWish,
  options: { gathered?: GatheredFacts | undefined; signal?: AbortSignal | undefined } = {},
): Promise<LookedHost> {
  const { hostId } = wish.host;
  const gathered = options.gathered ?? (await parts.hosts.gather(hostId, options.signal, { again: true }));
  const place = placeOf(wish.cluster, gathered.facts.home);
  const shipped = await parts.shipping.describe(gathered.facts.architecture, wish.host.name);
  const input = { ...inputOf(wish, gathered), place, shipped };
  const gone: GoneInput = {
    place,
    nodeId: wish.member.nodeId,
    clusterId: wish.cluster.clusterId,
    dataFolders: dataFoldersOf(wish.member),
    isClusterStaying: othersOnHost(parts.store, wish.member).some((one) => one.clusterId === wish.member.clusterId),
    keepVersions: versionsOfOthers(parts.store, wish.member),
    kept: keptFolders(parts.store, hostId),
    observed: null,
  };
  const isGone = wish.intent === 'gone';
  const asked = isGone ? goneFromHost(gone) : desiredOfHost(input);
  const known = parts.store.getDocument(DIGESTS, hostId, digestsSchema) ?? [];
  const disk = place.name === 'home' ? gathered.facts.home : '/opt';
  const seen = knownFrom(gathered);
  const script = observeScript({
    place,
    nodeId: wish.member.nodeId,
    resources: asked,
    dataDir: dataDirOf(input),
    checked: [gathered.facts.home, ...dataFoldersOf(wish.member)],
    known,
    disks: [disk, wish.member.dataFolder].flatMap((path) => (path === null || seen.disks.has(path) ? [] : [path])),
  });
  const executor = await executorOn(parts, wish, options.signal);
  const { stdout } = await executor.exec(scriptFromStdin, {
    stdin: script,
    timeoutMs: LOOK_TIMEOUT_MS,
    signal: options.signal,
  });
  const observed = parse(stdout, { host: wish.host.name, known: seen });
  // When a node is removed, no digests are read, so the known ones must be kept.
  if (!isGone) rememberDigests(parts.store, hostId, { observed, known });
  const desired = isGone ? goneFromHost({ ...gone, observed }) : desiredGiven(parts.store, input, observed);
  const steps = planHost(desired, observed);
  const at = { place, home: gathered.facts.home, clusterId: wish.cluster.clusterId, nodeId: wish.member.nodeId };
  const isRunning = observed.services.get(wish.member.nodeId)?.hasProcess === true;
  const listeners = gathered.listeners.filter(({ port }) => !wish.freed?.ports.includes(port));
  const problem =
    obstacleIn({ ...at, dataDir: dataDirOf(input), desired, observed }) ??
    (isGone
      ? null
      : (unfitness({
          place: place.name,
          gathered: { ...gathered, listeners },
          observed,
          steps,
          disk,
          dataFolder: wish.member.dataFolder,
          member: wish.member,
          isRunning,
          hasData: observed.filled.has(dataDirOf(input)),
          isNewcomer: wish.isNewcomer ?? false,
          freedBytes: wish.freed?.bytes ?? 0,
          names: { cluster: wish.cluster.name, node: wish.member.name, host: wish.host.name },
        }) ??
        metricsPortProblem({
          ...wish,
          listeners,
          memberPorts: memberPortsAt(parts.store, wish.member.address),
          sharesNetwork: wish.cluster.origin === 'lab' && wish.members.length > 1,
          runningConfig: isRunning ? (observed.contents.get(place.node(wish.member.nodeId).config) ?? '') : null,
        })));
  return {
    place,
    gathered,
    observed,
    desired,
    steps,
    obstacle: problem && { ...problem, host: wish.host.name },
    gone: { ...gone, observed },
  };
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

/** Plans again for a different wanted state, without examining the host again. */
export async function planAgain(
  parts: Pick<LookParts, 'shipping' | 'store'>,
  wish: HostWish,
  looked: LookedHost,
): Promise<LookedHost> {
  const { place, observed, gathered } = looked;
  const shipped = await parts.shipping.describe(gathered.facts.architecture, wish.host.name);
  const input = { ...inputOf(wish, gathered), place, shipped };
  const desired = desiredGiven(parts.store, input, observed);
  return { ...looked, desired, steps: planHost(desired, observed) };
}

/** The wanted state, which keeps a configuration file that is as good as the one that would replace it. */
function desiredGiven(store: FleetStore, input: DesiredInput, observed: ObservedHost): Resource[] {
  const config = observed.contents.get(input.place.node(input.member.nodeId).config);
  const nodeIds = store.listMembers(input.cluster.clusterId).map(({ nodeId }) => nodeId);
  return desiredOfHost({ ...input, onHost: config === undefined ? undefined : { config, nodeIds } });
}

function inputOf(wish: HostWish, { userServices }: GatheredFacts) {
  const { cluster, member, members } = wish;
  const { dataFolder, joined } = member;
  const founders = cluster.founders.length > 0 ? cluster.founders : members.map(loggedOf);
  return { ...wish, members: founders, dataFolder, joined, userUnit: userServices, digest: sha256 };
}

export function placeOf(cluster: Pick<StoredCluster, 'place'>, home: string): HostPlace {
  return cluster.place === 'system' ? hostPlace('system') : hostPlace('home', home);
}

/** Runs commands as root if the node's place requires it. */
export async function executorOn(
  parts: Pick<LookParts, 'hosts' | 'privileges'>,
  wish: { readonly cluster: Pick<StoredCluster, 'place'>; readonly host: Pick<StoredHost, 'hostId'> },
  signal?: AbortSignal,
): Promise<Executor> {
  const { hostId } = wish.host;
  return wish.cluster.place === 'system'
    ? parts.privileges.root(hostId, signal)
    : parts.hosts.connection(hostId, signal);
}

export function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

function knownFrom({ facts, homeNoexec, homeWritable }: GatheredFacts): KnownOfHost {
  const { user, home, homeFreeBytes } = facts;
  const disk = { freeBytes: homeFreeBytes ?? 0, isNoexec: homeNoexec, isReadOnly: !homeWritable };
  return { login: user, disks: new Map(homeFreeBytes === null ? [] : [[home, disk]]) };
}

function parse(stdout: string, { host, known }: { host: string; known: KnownOfHost }): ObservedHost {
  try {
    return parseObserved(stdout, known);
  } catch (cause) {
    throw new FailureError(
      {
        kind: 'badObservation',
        host,
        command: 'sh -s (look)',
        message: `The file listing from ${host} cannot be parsed: ${(cause as Error).message}.`,
        nextStep: 'Check that find, stat and sha256sum work there, then run this again.',
      },
      { cause },
    );
  }
}

/**
 * Stores the digests of large files, so that 120 MB need not be read each time. The host reports whether it is still
 * the same file.
 */
function rememberDigests(
  store: FleetStore,
  hostId: string,
  { observed, known }: { observed: ObservedHost; known: readonly KnownDigest[] },
): void {
  const seen = [...observed.identities].map(([path, identity]) => {
    return { path, identity, digest: observed.digests.get(path) ?? '' };
  });
  if (JSON.stringify(seen) !== JSON.stringify(known)) store.putDocument(DIGESTS, hostId, seen);
}
