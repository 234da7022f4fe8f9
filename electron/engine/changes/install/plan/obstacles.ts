/**
 * Finds what prevents a plan on a host. Foreign files are never overwritten, removed, or followed as links. Messages
 * name them and say what to do.
 */
import * as z from 'zod';
import {
  backupSenderOf,
  drivesTimerOf,
  type HostPlace,
  storageReaderOf,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { ObservedHost } from './observed-host.ts';
import type { Resource } from './resources.ts';
import { generationIn, setAsideTo } from './set-aside.ts';

export interface Obstacle {
  readonly kind: 'foreignFiles' | 'foreignData' | 'foreignUser';
  readonly message: string;
  readonly nextStep: string;
}

export interface ObstacleInput {
  readonly place: HostPlace;
  /** The login's home folder. In messages, paths in it begin with `~`. */
  readonly home: string;
  readonly clusterId: string;
  readonly nodeId: string;
  readonly dataDir: string;
  readonly desired: readonly Resource[];
  readonly observed: ObservedHost;
}

/** Names that Synod itself creates as root. */
const ownNames = /^(runtime|releases|nodes|clusters|locks|n-[a-z0-9]{8}|\.removing-n-[a-z0-9]{8})$/;
const NAMED_AT_MOST = 5;

/** The first obstacle, or null. */
export function obstacleIn(input: ObstacleInput): Obstacle | null {
  const strangers = [...strangersIn(input), ...misplaced(input)];
  if (strangers.length > 0)
    return foreign([...new Set(strangers)].slice(0, NAMED_AT_MOST).map((path) => shownPath(path, input.home)));
  return dataObstacle(input) ?? laterGeneration(input) ?? unitObstacle(input) ?? userObstacle(input);
}

/** Replaces the login's home folder by `~`. */
export function shownPath(path: string, home: string): string {
  return home !== '/' && path.startsWith(`${home}/`) ? `~${path.slice(home.length)}` : path;
}

function strangersIn({ place, observed }: ObstacleInput): string[] {
  return [...observed.entries].flatMap(([path, entry]) => {
    if (place.roots.includes(path)) return entry.type === 'folder' ? [] : [path];
    const root = place.roots.find((one) => path.startsWith(`${one}/`));
    const name = root === undefined ? '' : path.slice(root.length + 1);
    if (root === undefined || name.includes('/')) return [];
    return ownNames.test(name) && entry.type === 'folder' ? [] : [path];
  });
}

const wantedTypes: Partial<Record<Resource['kind'], string>> = {
  folder: 'folder',
  file: 'file',
  shipped: 'file',
  link: 'link',
  noTree: 'folder',
  noEmptyFolder: 'folder',
};

/** Foreign files at paths that Synod uses or needs. */
function misplaced({ place, desired, observed }: ObstacleInput): string[] {
  return desired.flatMap((resource) => {
    const wanted = wantedTypes[resource.kind];
    if (!('path' in resource) || wanted === undefined) return [];
    const entry = observed.entries.get(resource.path);
    if (!entry) return [];
    const isOurs = place.name === 'system' || entry.owner === observed.login;
    return entry.type === wanted && isOurs ? [] : [resource.path];
  });
}

const configIdentitySchema = z.object({ clusterId: z.string(), nodeId: z.string() });

function dataObstacle(input: ObstacleInput): Obstacle | null {
  const { place, clusterId, nodeId, observed, dataDir } = input;
  const { config, configDir } = place.node(nodeId);
  const text = observed.contents.get(config);
  const isRemoval = input.desired.some((one) => one.kind === 'noTree');
  const found = text === undefined ? null : identityIn(text);
  const isOther = found !== null && (found.clusterId !== clusterId || found.nodeId !== nodeId);
  const isSetAside = input.desired.some((one) => one.kind === 'setAside' && setAsideTo(one, observed) !== null);
  // A damaged node can be removed, or begin a new generation, but not be started.
  const isUnclear =
    !isRemoval &&
    !isSetAside &&
    ((text !== undefined && found === null) || (text === undefined && observed.filled.has(dataDir)));
  if (!isOther && !isUnclear) return null;
  const where = shownPath(text === undefined ? dataDir : configDir, input.home);
  const owner = found === null ? 'an unknown cluster' : `the cluster ${found.clusterId}`;
  return {
    kind: 'foreignData',
    message: `${where} holds data of ${owner}, not of ${clusterId}.`,
    nextStep: `Check the contents of ${where}. Move them away if they are not needed there, then run this again.`,
  };
}

/** Another console has restored or recovered the cluster, and could not record it. */
function laterGeneration({ place, nodeId, desired, observed, home }: ObstacleInput): Obstacle | null {
  const { config, configDir } = place.node(nodeId);
  const file = desired.find((one) => one.kind === 'file' && one.path === config);
  const wanted = file?.kind === 'file' ? generationIn(file.content ?? undefined) : null;
  const found = generationIn(observed.contents.get(config));
  if (wanted === null || found === null || found <= wanted) return null;
  return {
    kind: 'foreignData',
    message: `${shownPath(configDir, home)} is in generation ${found} of the cluster, but this console knows only generation ${wanted}: another console has restored or recovered the cluster.`,
    nextStep: 'Adopt the cluster from its hosts, then run this again.',
  };
}

function identityIn(text: string): z.infer<typeof configIdentitySchema> | null {
  try {
    return configIdentitySchema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

function unitObstacle({ place, nodeId, observed, home }: ObstacleInput): Obstacle | null {
  const { timer, service } = drivesTimerOf(nodeId);
  const ofSockets = [backupSenderOf(nodeId), storageReaderOf(nodeId)].flatMap((one) => [one.socket, one.service]);
  const units = [place.node(nodeId).unit, timer, service, ...ofSockets];
  const other = units.find(({ path }) => observed.contents.get(path)?.includes(nodeId) === false);
  return other ? foreign([shownPath(other.path, home)]) : null;
}

function userObstacle({ desired, observed }: ObstacleInput): Obstacle | null {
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

/** The group can read the nodes' keys. An empty one is used as it is. */
function groupObstacle(name: string, { groupMembers }: ObservedHost): Obstacle | null {
  if (groupMembers.length === 0) return null;
  return {
    kind: 'foreignUser',
    message: `A group ${name} already exists, and its members (${groupMembers.join(', ')}) could read the node's keys.`,
    nextStep: `Check what the group is for (\`getent group ${name}\`). Remove its members or rename it, or use the home installation mode.`,
  };
}

function foreign(paths: readonly string[]): Obstacle {
  return {
    kind: 'foreignFiles',
    message: `Files that Synod did not create are in the way: ${paths.join(', ')}.`,
    nextStep: 'Move or remove them if they are not needed there, then run this again.',
  };
}
