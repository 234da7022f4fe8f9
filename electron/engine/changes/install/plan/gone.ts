/**
 * Lists everything to remove from a host when a node leaves it: the node with its data, and with the last node also
 * the programs, folders and user. Files of other nodes stay.
 */
import {
  backupSenderUnits,
  firewallReaderUnits,
  dataDirUnder,
  type HostPaths,
  lingerMarkerPath,
  needrestartOverrideOf,
  nodeLayout,
  kernelFaultLocationsOf,
  SYSTEM_USER,
  storageReaderUnits,
  unitWantsLinkOf,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { absentSmartTimerResources } from './drives-timer.ts';
import { observedChildPaths, type ObservedHost, parentPathOf } from './observed-host.ts';
import type { HostPhase, HostResource } from './resources.ts';
import { absentSocketServiceResources } from './socket-service.ts';

export interface NodeRemovalInput {
  readonly place: HostPaths;
  readonly nodeId: string;
  readonly clusterId: string;
  /** The node's chosen data folders, including those of an unfinished move. */
  readonly dataFolders: readonly string[];
  /** The host will have another node of this cluster, so its record and lock stay. */
  readonly isClusterStaying: boolean;
  /** Versions that other nodes on this host use or will use, as far as this console knows. */
  readonly keepVersions: readonly string[];
  /** Folders that existed before Synod. They are never deleted. */
  readonly kept: ReadonlySet<string>;
  /** null: the host was not examined yet. Then only lists the node's own files. */
  readonly observed: ObservedHost | null;
}

export function resourcesToRemove(input: NodeRemovalInput): HostResource[] {
  const { observed } = input;
  return [...service(input), ...data(input), ...(observed ? [...checks(observed), ...programs(input, observed)] : [])];
}

/** Files of disk checks that were interrupted by a power failure or a lost connection. */
function checks(observed: ObservedHost): HostResource[] {
  return [...observed.entries.keys()]
    .filter((path) => /^\.synod-check-\w{8}$/.test(nameOf(path)))
    .map((path) => ({ phase: 'Remove data', kind: 'noFile', path }));
}

function service({ place, nodeId, kept }: NodeRemovalInput): HostResource[] {
  const { unit } = place.node(nodeId);
  const folder = parentPathOf(unit.path);
  const wants = unitWantsLinkOf(unit);
  const overrides = place.name === 'system' ? [needrestartOverrideOf(nodeId)] : [];
  const files = [wants, unit.path, ...overrides].flatMap((path) => [path, `${path}.synod-new`]);
  const ours = unit.scope === 'system' ? [parentPathOf(wants)] : [parentPathOf(wants), ...ancestors(folder, 3)];
  return [
    { phase: 'Stop node', kind: 'noService', nodeId, unit },
    ...(place.name === 'system'
      ? [
          ...absentSmartTimerResources(nodeId),
          ...[backupSenderUnits(nodeId), storageReaderUnits(nodeId), firewallReaderUnits(nodeId)].flatMap(
            absentSocketServiceResources,
          ),
          noPacketFaults(nodeId),
        ]
      : [{ phase: 'Stop node', kind: 'cron', nodeId, line: null } as const]),
    ...files.map((path): HostResource => ({ phase: 'Remove data', kind: 'noFile', path })),
    ...ours.filter((path) => !kept.has(path)).map((path) => emptyFolder('Remove data', path)),
  ];
}

/** The folder and its parents, innermost first, `count` in total. */
function ancestors(folder: string, count: number): string[] {
  return count === 0 ? [] : [folder, ...ancestors(parentPathOf(folder), count - 1)];
}

function data({ place, nodeId, clusterId, isClusterStaying, dataFolders }: NodeRemovalInput): HostResource[] {
  const node = place.node(nodeId);
  const trees = new Set([node.configDir, node.stateDir, node.runDir]);
  if (place.name === 'system') trees.add(node.versionLinks.dir);
  const ofCluster = isClusterStaying ? [] : [place.clusterRecord(clusterId), place.operationLock(clusterId)];
  const inside = [...trees].filter((path) => ![...trees].some((other) => path.startsWith(`${other}/`)));
  return [
    ...inside.map((path): HostResource => ({ phase: 'Remove data', kind: 'noTree', path })),
    ...ofCluster.flatMap((path): HostResource[] => [
      { phase: 'Remove data', kind: 'noFile', path },
      { phase: 'Remove data', kind: 'noFile', path: `${path}.synod-new` },
    ]),
    ...dataFolders.flatMap((chosen): HostResource[] => {
      const path = nodeFolderOn(chosen, nodeId);
      return [{ phase: 'Remove data', kind: 'noTree', path }, emptyFolder('Remove data', parentPathOf(path))];
    }),
  ];
}

/** Folder that contains the data, and remains of an interrupted move. */
export function nodeFolderOn(dataFolder: string, nodeId: string): string {
  return parentPathOf(dataDirUnder(dataFolder, nodeId));
}

function programs(input: NodeRemovalInput, observed: ObservedHost): HostResource[] {
  const { place, nodeId } = input;
  if (othersAreAtWork(input, observed)) return [];
  const used = usedVersions(input, observed);
  const families = [parentPathOf(parentPathOf(place.runtime('v'))), parentPathOf(parentPathOf(place.release('v')))];
  const files = [nameOf(place.runtime('v')), nameOf(place.release('v'))];
  const versions = families.flatMap((family, at) =>
    observedChildPaths(family, observed)
      .filter((folder) => !used.has(nameOf(folder)) && observed.entries.get(folder)?.type === 'folder')
      .flatMap((folder): HostResource[] => [
        ...observedChildPaths(folder, observed)
          .filter((path) => nameOf(path) === files[at] || nameOf(path).startsWith(`${files[at]}.part`))
          .map((path): HostResource => ({ phase: 'Remove programs', kind: 'noFile', path })),
        emptyFolder('Remove programs', folder),
      ]),
  );
  const record = parentPathOf(place.clusterRecord('c'));
  const lock = parentPathOf(place.operationLock('c'));
  const folders = new Set([
    ...families,
    place.nodesDir,
    parentPathOf(place.node(nodeId).versionLinks.dir),
    record,
    lock,
    ...place.roots,
  ]);
  const inside = [...folders].filter((path) =>
    place.roots.some((root) => path === root || path.startsWith(`${root}/`)),
  );
  return [
    ...versions,
    ...(place.name === 'home' && isOnlyNodeOnHost(input, observed) ? [noLinger(place, observed)] : []),
    ...inside.toSorted((a, b) => b.length - a.length).map((path) => emptyFolder('Remove programs', path)),
    ...(place.name === 'system' && isOnlyNodeOnHost(input, observed)
      ? [{ phase: 'Remove programs', kind: 'noUser', name: SYSTEM_USER } as const]
      : []),
  ];
}

/** The marker file is empty unless sudo's password was needed to enable lingering. */
function noLinger(place: HostPaths, { login, entries }: ObservedHost): HostResource {
  const path = lingerMarkerPath(place);
  const needsPassword = (entries.get(path)?.bytes ?? 0) > 0;
  return { phase: 'Remove programs', kind: 'noLinger', path, user: login, ...(needsPassword && { needsPassword }) };
}

/** Folders of other nodes in this installation mode. */
function otherNodes({ place, nodeId }: NodeRemovalInput, observed: ObservedHost): string[] {
  return observedChildPaths(place.nodesDir, observed)
    .map(nameOf)
    .filter((name) => /^n-[a-z0-9]{8}$/.test(name) && name !== nodeId);
}

/**
 * True if another cluster is being changed on this host, perhaps by another console. It may need any of the programs.
 */
function othersAreAtWork({ place, clusterId }: NodeRemovalInput, observed: ObservedHost): boolean {
  const own = place.operationLock(clusterId);
  return observedChildPaths(parentPathOf(own), observed).some((path) => path.endsWith('.json') && path !== own);
}

/** True if no other node on this host needs files of Synod. */
export function isOnlyNodeOnHost(input: NodeRemovalInput, observed: ObservedHost): boolean {
  const hasOthers = otherNodes(input, observed).length > 0 || input.keepVersions.length > 0;
  return !hasOthers && !othersAreAtWork(input, observed);
}

function usedVersions(input: NodeRemovalInput, observed: ObservedHost): Set<string> {
  const { place, keepVersions } = input;
  const advertised = otherNodes(input, observed).flatMap((other) => {
    const { configDir, versionLinks } = place.node(other);
    const launch = observed.contents.get(`${configDir}/${nodeLayout.launch}`) ?? '';
    const links = [versionLinks.runtime, versionLinks.release].map((link) => observed.links.get(link) ?? '');
    return [...[...launch.matchAll(/\/([^/"]+)\/[^/"]+"/g)].map((found) => found[1] ?? ''), ...links.map(nameOf)];
  });
  return new Set([...keepVersions, ...advertised]);
}

/** Paths that should be gone but still exist. */
export function leftoverPaths(input: NodeRemovalInput, observed: ObservedHost): string[] {
  const { place, nodeId, dataFolders } = input;
  const own = isOnlyNodeOnHost(input, observed)
    ? place.roots
    : [place.node(nodeId).configDir, place.node(nodeId).stateDir];
  const mine = [...own, ...dataFolders.map((chosen) => nodeFolderOn(chosen, nodeId))];
  const left = [...observed.entries.keys()].filter((path) =>
    mine.some((own) => path === own || path.startsWith(`${own}/`)),
  );
  const services = observed.services.get(nodeId)?.hasProcess ? [`a process of ${nodeId}`] : [];
  return [...left, ...services];
}

function emptyFolder(phase: HostPhase, path: string): HostResource {
  return { phase, kind: 'noEmptyFolder', path };
}

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

function noPacketFaults(nodeId: string): HostResource {
  const { folder, tablePrefix } = kernelFaultLocationsOf(nodeId);
  return { phase: 'Remove data', kind: 'noTree', path: folder, tablePrefix };
}
