/** Works out what a node still needs of its host after a look at it, and has that judged. */
import type { HostPlace } from '../../../../cluster-node/contract/host-layout.ts';
import type { Disk } from '../../hosts/disk.ts';
import type { GatheredFacts } from '../../hosts/facts.ts';
import { type Advice, advice } from '../../status/advice.ts';
import type { FleetStore } from '../../store/store.ts';
import type { Finding } from '../plan/check-item.ts';
import { judgeFitness, NEEDED_FOR_DATA_BYTES, NEEDED_FREE_BYTES } from '../plan/fitness.ts';
import type { HostStep } from '../plan/host-plan.ts';
import { metricsPortProblem } from '../plan/metrics-port.ts';
import type { ObservedHost } from '../plan/observed-host.ts';
import type { HostWish } from './host-wish.ts';
import { memberPortsAt } from './planned-host.ts';

export const SYSTEM_PROGRAMS = '/opt';
/** If the data already exists, only small files are written. */
const NEEDED_FOR_FILES_BYTES = 2 ** 20;

interface Seen {
  readonly place: HostPlace;
  readonly gathered: GatheredFacts;
  readonly observed: ObservedHost;
  readonly steps: readonly HostStep[];
  readonly disks: Readonly<Record<'system' | 'data', Disk | null>>;
  readonly dataDir: string;
}

export function findingsFor(store: FleetStore, wish: HostWish, seen: Seen): Finding[] {
  const { place, gathered, observed } = seen;
  const { cluster, member, members, freed } = wish;
  const isRunning = observed.services.get(member.nodeId)?.hasProcess === true;
  const listeners = gathered.listeners.filter(({ port }) => !freed?.ports.includes(port));
  const findings = judgeFitness({
    place: place.name,
    gathered: { ...gathered, listeners },
    ...foldersOf(wish, seen),
    address: member.address,
    ports: isRunning ? [] : [member.peerPort, member.clientPort],
    memberPorts: [],
    otherPorts: otherPorts(wish, observed.filled.has(seen.dataDir)),
  });
  const metrics = metricsPortProblem({
    ...wish,
    listeners,
    memberPorts: memberPortsAt(store, member.address),
    sharesNetwork: cluster.origin === 'lab' && members.length > 1,
    runningConfig: isRunning ? (observed.contents.get(place.node(member.nodeId).config) ?? '') : null,
  });
  return metrics === null ? findings : [...findings, metrics];
}

function foldersOf({ member: { dataFolder }, freed }: HostWish, { place, gathered, observed, steps, disks }: Seen) {
  const uploads = steps.flatMap(({ resource }) => (resource.kind === 'shipped' ? [resource] : []));
  // The node stores a copy of the seed as its first snapshot.
  const seedBytes = uploads.find(({ source }) => source === 'seed')?.bytes ?? 0;
  const forData = (observed.filled.size > 0 ? NEEDED_FOR_FILES_BYTES : NEEDED_FOR_DATA_BYTES) + seedBytes;
  const folder = (path: string, disk: Disk | null, bytes: number) => ({
    path,
    disk: disk && (path === (dataFolder ?? path) ? { ...disk, freeBytes: disk.freeBytes + (freed?.bytes ?? 0) } : disk),
    neededBytes: steps.length === 0 ? 0 : bytes,
  });
  const [path, disk] =
    place.name === 'home' ? [gathered.facts.home, gathered.homeDisk] : [SYSTEM_PROGRAMS, disks.system];
  return {
    programs: folder(path, disk, (uploads.length > 0 ? NEEDED_FREE_BYTES : forData) + 2 * seedBytes),
    data: dataFolder === null ? null : { ...folder(dataFolder, disks.data, forData), exists: disks.data !== null },
  };
}

/** `hasData`: the node has run there before. Replacing it keeps the cluster's data. */
function otherPorts({ cluster, member, host, isNewcomer }: HostWish, hasData: boolean): Advice {
  const replace = 'replace the node with one on other ports';
  if (hasData)
    return advice(replace, {
      kind: 'replaceWithOtherPorts',
      cluster: cluster.name,
      node: member.name,
      host: host.name,
    });
  if (isNewcomer) return 'give the new node other ports';
  return `${replace}. A cluster that has never run can be created again with other ports`;
}
