/**
 * Finds what prevents a plan on a host. Foreign files are never overwritten, removed, or followed as links. Messages
 * name them and say what to do.
 */
import { parseGenerationId } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import {
  backupSenderUnits,
  firewallReaderUnits,
  smartTimerUnitsOf,
  type HostPaths,
  storageReaderUnits,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  type DataFolderOwner,
  parseDataFolderOwner,
} from '../../../../../cluster-node/shared/formats/superblock-format.ts';
import { dataBelongsTo } from './data-owner.ts';
import type { ObservedHost } from './observed-host.ts';
import type { HostResource } from './resources.ts';
import { generationInConfig, oldGenerationTargetDir } from './set-aside.ts';

export interface InstallObstacle {
  readonly kind: 'foreignFiles' | 'foreignData' | 'foreignUser';
  readonly message: string;
  readonly nextStep: string;
}

export interface InstallObstacleInput {
  readonly place: HostPaths;
  /** The login's home folder. In messages, paths in it begin with `~`. */
  readonly home: string;
  readonly clusterId: string;
  readonly nodeId: string;
  readonly dataDir: string;
  readonly desired: readonly HostResource[];
  readonly observed: ObservedHost;
}

/** Names that Synod itself creates as root. */
const ownNames = /^(runtime|releases|nodes|clusters|locks|n-[a-z0-9]{8})$/;
const MAX_NAMED = 5;

/** The first obstacle, or null. */
export function findInstallObstacle(input: InstallObstacleInput): InstallObstacle | null {
  const strangers = [...strangersIn(input), ...misplaced(input)];
  if (strangers.length > 0)
    return foreign([...new Set(strangers)].slice(0, MAX_NAMED).map((path) => abbreviateHomePath(path, input.home)));
  return (
    ownerObstacle(input) ?? dataObstacle(input) ?? laterGeneration(input) ?? unitObstacle(input) ?? userObstacle(input)
  );
}

/** Replaces the login's home folder by `~`. */
export function abbreviateHomePath(path: string, home: string): string {
  return home !== '/' && path.startsWith(`${home}/`) ? `~${path.slice(home.length)}` : path;
}

function strangersIn({ place, observed }: InstallObstacleInput): string[] {
  return [...observed.entries].flatMap(([path, entry]) => {
    if (place.roots.includes(path)) return entry.type === 'folder' ? [] : [path];
    const root = place.roots.find((one) => path.startsWith(`${one}/`));
    const name = root === undefined ? '' : path.slice(root.length + 1);
    if (root === undefined || name.includes('/')) return [];
    return ownNames.test(name) && entry.type === 'folder' ? [] : [path];
  });
}

const wantedTypes: Partial<Record<HostResource['kind'], string>> = {
  folder: 'folder',
  file: 'file',
  shipped: 'file',
  link: 'link',
  noTree: 'folder',
  noEmptyFolder: 'folder',
};

/** Foreign files at paths that Synod uses or needs. */
function misplaced({ desired, observed }: InstallObstacleInput): string[] {
  return desired.flatMap((resource) => {
    const wanted = wantedTypes[resource.kind];
    if (!('path' in resource) || wanted === undefined) return [];
    const entry = observed.entries.get(resource.path);
    return entry === undefined || entry.type === wanted ? [] : [resource.path];
  });
}

/** The configuration identifies the data's owner. If it is missing, as on a reinstalled host, the superblock does. */
function dataObstacle(input: InstallObstacleInput): InstallObstacle | null {
  const { place, clusterId, nodeId, observed, dataDir, desired } = input;
  const { config, configDir } = place.node(nodeId);
  const text = observed.contents.get(config);
  const configured = parseDataFolderOwner(text);
  const owner = configured ?? observed.dataOwner;
  if (owner !== null)
    return dataBelongsTo(owner, input)
      ? null
      : othersData(abbreviateHomePath(configured ? configDir : dataDir, input.home), owner, input);
  // A damaged node can be removed, or begin a new generation, but not be started.
  const isRemoval = desired.some((one) => one.kind === 'noTree');
  const isSetAside = desired.some((one) => one.kind === 'setAside' && oldGenerationTargetDir(one, observed) !== null);
  if (isRemoval || isSetAside || (text === undefined && !observed.filled.has(dataDir))) return null;
  return {
    kind: 'foreignData',
    message: `${abbreviateHomePath(dataDir, input.home)} cannot be identified as data of ${clusterId}: it has no intact superblock, and the node has no valid configuration.`,
    nextStep:
      'Check that the right disk is mounted. If it is, replace the node. Without a quorum, recover the cluster, which reads what is left of the log.',
  };
}

function othersData(
  where: string,
  owner: DataFolderOwner,
  { clusterId, nodeId }: InstallObstacleInput,
): InstallObstacle {
  const cluster = parseGenerationId(owner.clusterId).clusterId;
  const whose =
    cluster === clusterId
      ? `the node ${owner.nodeId}, not of ${nodeId}`
      : `the cluster ${cluster}, not of ${clusterId}`;
  return {
    kind: 'foreignData',
    message: `${where} holds data of ${whose}.`,
    nextStep: `Check that the right disk is mounted, then run this again. If the data of ${nodeId} is lost, replace the node with one in another data directory, or recover the cluster if it has no quorum.`,
  };
}

/** Detects a later generation on the host: another console restored or recovered the cluster, but could not record that. */
function laterGeneration({
  place,
  nodeId,
  desired,
  observed,
  home,
  dataDir,
}: InstallObstacleInput): InstallObstacle | null {
  const { config, configDir } = place.node(nodeId);
  const file = desired.find((one) => one.kind === 'file' && one.path === config);
  const wanted = file?.kind === 'file' ? generationInConfig(file.content ?? undefined) : null;
  const configured = generationInConfig(observed.contents.get(config));
  const found = configured ?? (observed.dataOwner && parseGenerationId(observed.dataOwner.clusterId).number);
  if (wanted === null || found === null || found <= wanted) return null;
  return {
    kind: 'foreignData',
    message: `${abbreviateHomePath(configured === null ? dataDir : configDir, home)} is in generation ${found} of the cluster, but this console knows only generation ${wanted}: another console has restored or recovered the cluster.`,
    nextStep: 'Adopt the cluster from its hosts, then run this again.',
  };
}

/**
 * Detects files that the SSH user does not own. A recreated account may have a new user ID, and only root can transfer
 * the old account's files to it.
 */
function ownerObstacle({ place, desired, observed }: InstallObstacleInput): InstallObstacle | null {
  if (place.name === 'system') return null;
  const { entries, login } = observed;
  const others = desired.flatMap((resource) => {
    const isUsed = 'path' in resource && wantedTypes[resource.kind] !== undefined;
    return isUsed && (entries.get(resource.path)?.owner ?? login) !== login ? resource.path : [];
  });
  const topmost = [...new Set(others)].filter((path) => !others.some((other) => path.startsWith(`${other}/`)));
  if (topmost.length === 0) return null;
  return {
    kind: 'foreignFiles',
    message: `The SSH user ${login} does not own ${topmost.join(', ')}.`,
    nextStep: `${chownAdvice(login, topmost)} Then run this again. Two SSH users cannot share a data directory.`,
  };
}

export function chownAdvice(login: string, paths: readonly string[]): string {
  const command = ['chown -R', ...[`${login}:`, ...paths].map(shellQuoteIfNeeded)].join(' ');
  return `If the account was created again or replaced, as after a reinstallation, run \`${command}\` as root on the host.`;
}

/** For a command in a message. */
export function shellQuoteIfNeeded(text: string): string {
  return /^[\w./:@-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

function unitObstacle({ place, nodeId, observed, home }: InstallObstacleInput): InstallObstacle | null {
  const { timer, service } = smartTimerUnitsOf(nodeId);
  const ofSockets = [backupSenderUnits(nodeId), storageReaderUnits(nodeId), firewallReaderUnits(nodeId)].flatMap(
    (one) => [one.socket, one.service],
  );
  const units = [place.node(nodeId).unit, timer, service, ...ofSockets];
  const other = units.find(({ path }) => observed.contents.get(path)?.includes(nodeId) === false);
  return other ? foreign([abbreviateHomePath(other.path, home)]) : null;
}

function userObstacle({ desired, observed }: InstallObstacleInput): InstallObstacle | null {
  const wanted = desired.find((one) => one.kind === 'user');
  if (!wanted) return null;
  const user = observed.users.get(wanted.name);
  if (!user) return groupObstacle(wanted.name, observed);
  if (/\/(nologin|false)$/.test(user.shell)) return null;
  return {
    kind: 'foreignUser',
    message: `A user ${wanted.name} already exists and can log in (shell ${user.shell}), so Synod did not create it.`,
    nextStep: `Check what the user is for (\`getent passwd ${wanted.name}\`). Remove or rename it, or use the home installation mode.`,
  };
}

/** Refuses an existing group that has members, because they could read the nodes' keys. An empty group is reused. */
function groupObstacle(name: string, { groupMembers }: ObservedHost): InstallObstacle | null {
  if (groupMembers.length === 0) return null;
  return {
    kind: 'foreignUser',
    message: `A group ${name} already exists, and its members (${groupMembers.join(', ')}) could read the node's keys.`,
    nextStep: `Check what the group is for (\`getent group ${name}\`). Remove its members or rename it, or use the home installation mode.`,
  };
}

function foreign(paths: readonly string[]): InstallObstacle {
  return {
    kind: 'foreignFiles',
    message: `Files that Synod did not create are in the way: ${paths.join(', ')}.`,
    nextStep: 'Move or remove them if they are not needed there, then run this again.',
  };
}
