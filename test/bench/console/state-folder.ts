/** The state folder of a console that has a fleet of generated hosts. */
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { knownHostName } from '../../../electron/engine/hosts/ssh/basics/known-hosts.ts';
import { generateSshKeyPair } from '../../../electron/engine/hosts/ssh/keys/key-pair.ts';
import { foundingMemberFields, type StoredMember } from '../../../electron/engine/state/store/records.ts';
import { FleetStore } from '../../../electron/engine/state/store/store.ts';
import type { GeneratedHost } from './generated-fleet.ts';

const address = '127.0.0.1';
/** Above those of the members that are there. */
const FIRST_SLOT_LEFT = 10;
const ports = { peerPort: 2380, clientPort: 2379 } as const;

/** `hostKey` and `ports`: where the hosts listen, in the same order. */
export function fillStateFolder(
  folder: string,
  fleet: { readonly hosts: readonly GeneratedHost[]; readonly hostKey: string; readonly ports: readonly number[] },
): void {
  const keyPath = join(folder, 'login-key');
  writeFileSync(keyPath, generateSshKeyPair().private, { mode: 0o600 });
  const store = new FleetStore({ path: join(folder, 'fleet.db'), clock: Date.now });
  store.transaction(() => {
    for (const [at, host] of fleet.hosts.entries()) {
      const port = fleet.ports[at] as number;
      appendFileSync(join(folder, 'known_hosts'), `${knownHostName({ address, port })} ${fleet.hostKey}\n`);
      putHost(store, { hostId: host.hostId, port, keyPath });
    }
    for (const member of membersOn(fleet.hosts)) {
      if (store.getCluster(member.clusterId) === null) putCluster(store, member.clusterId);
      store.putMember({
        ...foundingMemberFields,
        ...member,
        name: `node-${member.memberSlot}`,
        address,
        ...ports,
        dataFolder: null,
      });
    }
  });
  store.close();
}

function putHost(
  store: FleetStore,
  { hostId, port, keyPath }: { hostId: string; port: number; keyPath: string },
): void {
  store.putHost({
    hostId,
    name: hostId,
    address,
    port,
    user: 'ops',
    auth: { kind: 'key', path: keyPath },
    alias: null,
    via: null,
    transport: 'builtin',
    origin: 'operator',
    addedAtUnixMs: Date.now(),
    facts: null,
    place: null,
  });
}

function putCluster(store: FleetStore, clusterId: string): void {
  store.putCluster({
    clusterId,
    name: clusterId,
    origin: 'operator',
    createdAtUnixMs: Date.now(),
    lifecycle: 'provisioned',
    runtimeVersion: '0',
    releaseVersion: '0',
    heartbeatMs: 50,
    electionTimeoutMs: 500,
    place: 'home',
    founders: [],
  });
}

type Placed = Pick<StoredMember, 'clusterId' | 'hostId' | 'nodeId' | 'memberSlot' | 'isLeaving'>;

/**
 * The engine keeps an agent only where a node is or was. So each host without one is still to be cleaned of a node that a cluster has
 * removed: it is watched like the others, and has no node.
 */
function membersOn(hosts: readonly GeneratedHost[]): Placed[] {
  const members = hosts.flatMap(({ hostId, node }) => (node ? [{ ...node, hostId, isLeaving: false }] : []));
  const clusterIds = [...new Set(members.map(({ clusterId }) => clusterId))];
  const leaving = hosts
    .filter(({ node }) => node === null)
    .map(({ hostId }, at) => ({
      clusterId: clusterIds[at % clusterIds.length] as string,
      hostId,
      nodeId: hostId.replace('h', 'n'),
      memberSlot: FIRST_SLOT_LEFT + Math.floor(at / clusterIds.length),
      isLeaving: true,
    }));
  return [...members, ...leaving];
}
