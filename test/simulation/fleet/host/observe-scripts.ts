/** The simulated scripts that examine a host. */
import { createHash } from 'node:crypto';
import { PEER_DISKS_FILE, nodeLayout, SYSTEM_USER } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { FORMER_SUPERBLOCK_FILE } from '../../../../cluster-node/shared/contract/cluster/salvage.ts';
import {
  type DataFolderOwner,
  parseDataFolderOwner,
} from '../../../../cluster-node/shared/formats/superblock-format.ts';
import { findClusters } from '../../../../electron/engine/changes/sharing/adoption/found-on-host.ts';
import { listHostBaseline } from '../../../../electron/engine/changes/install/host/baseline.ts';
import {
  type ObserveHostRequest,
  observeHost,
} from '../../../../electron/engine/changes/install/host/observe-script.ts';
import type {
  ObservedFileEntry,
  ObservedService,
} from '../../../../electron/engine/changes/install/plan/observed-host.ts';
import type { HostResource } from '../../../../electron/engine/changes/install/plan/resources.ts';
import { resourceUnitsOf } from '../../../../electron/engine/changes/install/plan/resources.ts';
import { type FileEntry, type HostFiles, parentOf } from './files.ts';
import type { SimulatedHost } from './host.ts';
import { exclusive, simulated } from './script-run.ts';

/** The paths for which `valueOf` has a value. */
function mapOf<T>(paths: readonly string[], valueOf: (path: string) => T | undefined): Map<string, T> {
  const found = new Map<string, T>();
  for (const path of paths) {
    const value = valueOf(path);
    if (value !== undefined) found.set(path, value);
  }
  return found;
}

export function digestOf(entry: FileEntry | undefined): string | undefined {
  if (entry?.type !== 'file') return undefined;
  return entry.standsFor?.sha256 ?? createHash('sha256').update(entry.content).digest('hex');
}

export function identityOf(entry: FileEntry | undefined): string | undefined {
  return entry?.type === 'file' ? `changed at ${entry.changedAtUnixMs}` : undefined;
}

function entryOf(files: HostFiles, path: string): ObservedFileEntry | undefined {
  const entry = files.entry(path);
  if (entry === undefined) return undefined;
  const { type, mode, owner, group, changedAtUnixMs } = entry;
  const bytes = type === 'file' ? files.bytes(path) : 0;
  return { type, mode, owner, group, bytes, changedAtUnixSeconds: Math.floor(changedAtUnixMs / 1000) };
}

/** A simulated superblock is plain JSON. */
export function dataOwnerIn(files: HostFiles, dataDir: string): DataFolderOwner | null {
  const parts = files.list(dataDir).flatMap((name) => (name.endsWith('.part') ? `${dataDir}/${name}` : []));
  const paths = [dataDir, ...parts].flatMap((folder) => [
    `${folder}/superblock`,
    `${folder}/${FORMER_SUPERBLOCK_FILE}`,
  ]);
  return parseDataFolderOwner(paths.map((path) => files.text(path)).find((text) => text !== undefined));
}

export const observe = exclusive(observeHost, ({ host, files }, request) => {
  const { place, nodeId, resources, dataDir, disks = {} } = request;
  const pathsOf = (holds: (one: HostResource) => boolean) =>
    resources.flatMap((one) => ('path' in one && holds(one) ? [one.path] : []));
  const ofKind = (kind: HostResource['kind']) => pathsOf((one) => one.kind === kind);
  const isRemoval = resources.some(({ kind }) => kind === 'noService');
  const own = place.roots.flatMap((root) => files.find(root, 3));
  const emptied = ofKind('noEmptyFolder').flatMap((path) => files.find(path, 1));
  const texts = [
    ...pathsOf((one) => one.kind === 'file' && !one.secret),
    ...files.list(place.nodesDir).map((name) => `${place.nodesDir}/${name}/${nodeLayout.launch}`),
    place.node(nodeId).config,
    ...(isRemoval ? [] : [`${dataDir}/${PEER_DISKS_FILE}`]),
  ];
  const comment = place.name === 'system' ? host.users.get(SYSTEM_USER) : undefined;
  const diskOf = (folders: readonly string[]) => (folders.some((one) => files.exists(one)) ? host.disk() : null);
  return {
    observed: {
      login: request.login,
      entries: mapOf([...emptied, ...own, dataDir, ...pathsOf(() => true)], (path) => entryOf(files, path)),
      digests: mapOf([...ofKind('file'), ...ofKind('shipped')], (path) => digestOf(files.entry(path))),
      identities: mapOf(ofKind('shipped'), (path) => identityOf(files.entry(path))),
      contents: mapOf(texts, (path) => files.text(path)),
      links: mapOf([...own, ...ofKind('link')], (path) => targetOf(files, path)),
      filled: new Set(files.list(dataDir).length > 0 ? [dataDir] : []),
      dataOwner: isRemoval ? null : dataOwnerIn(files, dataDir),
      users: new Map(comment === undefined ? [] : [[SYSTEM_USER, { comment, shell: '/usr/sbin/nologin' }]]),
      groupMembers: comment === undefined ? [] : [SYSTEM_USER],
      services: servicesOf(host, request, isRemoval),
      firewalls: [],
    },
    disks: Object.fromEntries(Object.entries(disks).map(([name, folders]) => [name, diskOf(folders)])),
    badNames: [],
    closed: null,
  };
});

function targetOf(files: HostFiles, path: string): string | undefined {
  const entry = files.entry(path);
  return entry?.type === 'link' ? entry.to : undefined;
}

function servicesOf(host: SimulatedHost, { place, nodeId, resources }: ObserveHostRequest, isRemoval: boolean) {
  const service = (isRunning: boolean): ObservedService => {
    return { isRunning, hasProcess: isRunning, hasFailed: false, needsReload: false, startedAtUnixSeconds: null };
  };
  const { state } = host.services.state(nodeId);
  const startedAtUnixMs = host.services.startedAtUnixMs(nodeId);
  const node = {
    ...service(state === 'running' || state === 'restarting'),
    hasFailed: state === 'failed' && (isRemoval || place.name === 'system'),
    startedAtUnixSeconds: startedAtUnixMs === null ? null : startedAtUnixMs / 1000,
    ...(startedAtUnixMs !== null && { ageSeconds: (Date.now() - startedAtUnixMs) / 1000 }),
  };
  const timers = resources.flatMap(resourceUnitsOf);
  return new Map([[nodeId, node], ...timers.map((name) => [name, service(host.activeTimers.has(name))] as const)]);
}

export const capture = simulated(listHostBaseline, ({ host, files }, { whole, folders }) => {
  const isSystem = whole?.place.name === 'system';
  const ofPlace = (home: string) =>
    isSystem
      ? [
          ...files.find('/etc'),
          ...files.find('/opt', 3),
          ...['/var/lib', '/run', '/srv'].flatMap((one) => files.find(one, 1)),
        ]
      : [...files.find(home, 1), ...files.find(`${home}/.config`, 4)];
  const paths = [...(whole === null ? [] : ofPlace(whole.home)), ...folders.flatMap((one) => files.find(one, 2))];
  const types = { folder: 'directory', file: 'regular file', link: 'symbolic link' };
  const lines = [...mapOf(paths, (path) => files.entry(path))].map(
    ([path, { type, mode, owner, group }]) => `file ${path} ${types[type]} ${mode.toString(8)} ${owner}:${group}`,
  );
  return [...lines, ...(isSystem ? [...host.users.keys()].map((name) => `user ${name}`) : [])].sort();
});

/** Prints what the real script prints, because the files are parsed by its own `read`. */
export const clusters = exclusive(findClusters, ({ files }, input) => {
  const { place, withKeys } = input;
  const line = (key: string, name: string, path: string) => {
    const text = files.text(path);
    return text === undefined ? [] : [`${key}\t${name}\t${Buffer.from(text).toString('base64')}`];
  };
  const records = files
    .list(parentOf(place.clusterRecord('c')))
    .map((name) => name.replace(/\.json$/, ''))
    .flatMap((clusterId) => line('record', clusterId, place.clusterRecord(clusterId)));
  const nodeIds = files.list(place.nodesDir).filter((name) => name.startsWith('n-'));
  const nodes = nodeIds.flatMap((nodeId) => {
    const { configDir, tlsDir, versionLinks } = place.node(nodeId);
    return [
      `node\t${nodeId}`,
      ...(['config', 'launch', ...(withKeys ? (['duties'] as const) : [])] as const).flatMap((key) =>
        line(key, nodeId, `${configDir}/${nodeLayout[key]}`),
      ),
      ...(['runtime', 'release'] as const).flatMap((key) => {
        const to = targetOf(files, versionLinks[key]);
        return to === undefined ? [] : [`${key}\t${nodeId}\t${to}`];
      }),
      ...files
        .list(tlsDir)
        .filter((name) => withKeys || !name.endsWith('.key'))
        .flatMap((name) => line(`tls/${name}`, nodeId, `${tlsDir}/${name}`)),
    ];
  });
  return findClusters.read([...records, ...nodes].join('\n'), input);
});
