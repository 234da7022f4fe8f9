/** Derives from a host's inspection what a node still requires, and checks the host against those requirements. */
import { isDeepStrictEqual } from 'node:util';
import type { HostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { listenAddressesOf } from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import type { FileSystemInfo } from '../../../hosts/registry/disk.ts';
import type { GatheredHostFacts } from '../../../hosts/registry/facts.ts';
import { isLocalOnlyAddress } from '../../../hosts/registry/own-address.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import { sharesPort } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import { addressFindings, peerNameFinding } from '../plan/address-fitness.ts';
import { type HostCheckFinding, failedCheck, blockingFinding } from '../plan/check-item.ts';
import { diskFindings, type FolderSpaceRequirement } from '../plan/disk-fitness.ts';
import { judgeHostFitness, MIN_DATA_FREE_BYTES, MIN_INSTALL_FREE_BYTES } from '../plan/fitness.ts';
import type { HostStep } from '../plan/host-plan.ts';
import { rebootSurvivalFinding } from '../plan/lifetime-fitness.ts';
import { metricsPortProblem } from '../plan/metrics-port.ts';
import { folderAccessFinding } from './folder-access.ts';
import type { DesiredHost } from './desired-host.ts';
import type { InstallObservation, ObserveHostRequest } from './observe-script.ts';
import { memberPortsAt } from './planned-host.ts';

const SYSTEM_PROGRAMS = '/opt/synod';
const SYSTEM_STATE = '/var/lib/synod';
/** The first of these that exists has the file system of a node's state in `system` mode. */
export const SYSTEM_STATE_FOLDERS = [SYSTEM_STATE, '/var/lib'];
/** If the data already exists, only small files are written. */
const NEEDED_FOR_FILES_BYTES = 2 ** 20;

interface Seen extends InstallObservation {
  readonly place: HostPaths;
  readonly gathered: GatheredHostFacts;
  readonly steps: readonly HostStep[];
  readonly dataDir: string;
}

/** What an inspection must check in addition to the node's files. */
export function fitnessChecksFor({
  cluster,
  member,
  members,
}: DesiredHost): Pick<ObserveHostRequest, 'disks' | 'peers' | 'mustEnter'> {
  const isSystem = cluster.place === 'system';
  const { dataFolder } = member;
  return {
    disks: {
      ...(isSystem && { programs: [SYSTEM_PROGRAMS, '/opt', '/'], state: SYSTEM_STATE_FOLDERS }),
      ...(dataFolder !== null && { data: [dataFolder] }),
    },
    peers: members.map(({ address }) => address).filter((address) => address !== member.address),
    ...(isSystem && dataFolder !== null && { mustEnter: dataFolder }),
  };
}

export function fitnessFindingsFor(store: FleetStore, desired: DesiredHost, seen: Seen): HostCheckFinding[] {
  const { place, gathered, observed } = seen;
  const { cluster, member, members, freed } = desired;
  const isRunning = observed.services.get(member.nodeId)?.hasProcess === true;
  const listeners = gathered.listeners.filter(({ port }) => !freed?.ports.includes(port));
  const { state, ...folders } = foldersOf(desired, seen);
  const findings = judgeHostFitness({
    place: place.name,
    gathered: { ...gathered, listeners },
    ...folders,
    listen: listenAddressesOf(member),
    ports: isRunning ? [] : [member.peerPort, member.clientPort],
    memberPorts: [],
    otherPorts: otherPorts(desired, observed.filled.has(seen.dataDir)),
  });
  const metrics = metricsPortProblem({
    ...desired,
    listeners,
    memberPorts: memberPortsAt(store, member.address),
    sharesNetwork: cluster.origin === 'lab' && members.length > 1,
    runningConfig: isRunning ? (observed.contents.get(place.node(member.nodeId).config) ?? '') : null,
  });
  const closed = isRunning || member.dataFolder === null ? null : folderAccessFinding(seen.closed, member.dataFolder);
  return [
    ...[replacedFinding(store, desired), closed].filter((one) => one !== null),
    ...findings,
    ...(state === null ? [] : diskFindings(state).filter(({ refusal }) => refusal !== undefined)),
    ...[metrics].filter((one) => one !== null),
    ...surroundings(desired, seen, store.getCluster(cluster.clusterId) === null),
  ];
}

/** An interrupted same-host replacement leaves two members on the same ports. Only resuming it removes the old node. */
function replacedFinding(
  store: FleetStore,
  { cluster, member, host, isNewcomer, members }: DesiredHost,
): HostCheckFinding | null {
  const old = store.listMembers(cluster.clusterId).find((one) => sharesPort(one, member));
  if (old === undefined || old.nodeId === member.nodeId || isNewcomer) return null;
  if (!members.some(({ nodeId }) => nodeId === old.nodeId)) return null;
  const nextStep = 'Run the replacement again to continue, or abandon it. Without a quorum, recover the cluster.';
  const folder = member.dataFolder ?? undefined;
  return {
    ...blockingFinding(
      'portInUse',
      failedCheck(
        'ports',
        `${member.name} is the pending replacement for ${old.name} and uses the same ports`,
        nextStep,
      ),
    ),
    remedies: [
      { kind: 'replaceNode', cluster: cluster.name, node: old.name, host: host.name, folder },
      { kind: 'abandonChange', cluster: cluster.name },
    ],
  };
}

/** These findings refuse only a new cluster. An existing cluster must remain repairable, so its plan only warns. */
function surroundings({ host, member }: DesiredHost, seen: Seen, isNew: boolean): HostCheckFinding[] {
  const { place, gathered } = seen;
  // The gathered facts describe the host's addresses, so they apply only if the member uses the same addresses.
  const isAsked = isDeepStrictEqual(nodeAddressesOf(host), nodeAddressesOf(member));
  // If the node's own name deliberately resolves to loopback, all hosts are the same machine.
  const isOneMachine = gathered.ownAddress.state === 'usable' && isLocalOnlyAddress(gathered.ownAddress.resolved ?? '');
  const badNames = seen.badNames.filter(({ resolved }) => resolved === null || !isOneMachine);
  const findings = [
    ...(isAsked ? addressFindings(member, gathered) : []),
    ...badNames.map(peerNameFinding),
    ...(place.name === 'home' ? [rebootSurvivalFinding(gathered)] : []),
  ];
  return isNew ? findings : findings.map(({ refusal: _refusal, ...item }) => item);
}

interface Folders {
  readonly programs: FolderSpaceRequirement;
  readonly data: (FolderSpaceRequirement & { readonly exists: boolean }) | null;
  /** The folder that holds a backup until the node reads it, if that is neither the program nor the data folder. */
  readonly state: FolderSpaceRequirement | null;
}

function foldersOf({ member: { dataFolder }, freed }: DesiredHost, seen: Seen): Folders {
  const { place, gathered, observed, steps } = seen;
  const { programs: ofPrograms = null, data: chosen = null, state = null } = seen.disks;
  const uploads = steps.flatMap(({ resource }) => (resource.kind === 'shipped' ? [resource] : []));
  // The node stores a copy of the seed as its first snapshot.
  const seedBytes = uploads.find(({ source }) => source === 'seed')?.bytes ?? 0;
  const forData = (observed.filled.size > 0 ? NEEDED_FOR_FILES_BYTES : MIN_DATA_FREE_BYTES) + seedBytes;
  const folder = (path: string, disk: FileSystemInfo | null, bytes: number): FolderSpaceRequirement => ({
    path,
    disk,
    neededBytes: steps.length === 0 ? 0 : bytes,
  });
  const withFreed = (disk: FileSystemInfo | null) =>
    disk && { ...disk, freeBytes: disk.freeBytes + (freed?.bytes ?? 0) };
  const [path, disk] = place.name === 'home' ? [gathered.facts.home, gathered.homeDisk] : [SYSTEM_PROGRAMS, ofPrograms];
  const data =
    dataFolder === null ? null : { ...folder(dataFolder, withFreed(chosen), forData), exists: chosen !== null };
  if (state === null || state.mountPoint === disk?.mountPoint) {
    const bytes = (uploads.length > 0 ? MIN_INSTALL_FREE_BYTES : forData) + 2 * seedBytes;
    return { programs: folder(path, data === null ? withFreed(disk) : disk, bytes), data, state: null };
  }
  const hasPrograms = uploads.some(({ source }) => source !== 'seed');
  const programs = folder(path, disk, hasPrograms ? MIN_INSTALL_FREE_BYTES : NEEDED_FOR_FILES_BYTES);
  if (data !== null) return { programs, data, state: folder(SYSTEM_STATE, state, NEEDED_FOR_FILES_BYTES + seedBytes) };
  return {
    programs,
    data: { ...folder(SYSTEM_STATE, withFreed(state), forData + seedBytes), exists: true },
    state: null,
  };
}

/**
 * Advises how to give the node other ports. `hasData`: the node has already run on this host, and replacing it keeps
 * the cluster's data.
 */
function otherPorts({ cluster, member, host, isNewcomer }: DesiredHost, hasData: boolean): Advice {
  const replace = 'replace the node with a new node on other ports';
  if (hasData)
    return advice(replace, {
      kind: 'replaceWithOtherPorts',
      cluster: cluster.name,
      node: member.name,
      host: host.name,
    });
  if (isNewcomer) return 'specify other ports for the new node';
  return `${replace}. A cluster that has never run can be created again with other ports`;
}
