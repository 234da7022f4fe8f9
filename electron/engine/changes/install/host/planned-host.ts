/** A host with its last facts, and the ports that a node would get there. */
import { randomInt } from 'node:crypto';
import { nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import { canBind } from '../../../hosts/lab/ports.ts';
import type { HostRegistry } from '../../../hosts/registry/hosts.ts';
import { portsOf, type StoredHost } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import { DEFAULT_CLIENT_PORT, DEFAULT_PEER_PORT, type PlannedHost } from '../plan/cluster-plan.ts';

/** Below the port range for outgoing connections (ip_local_port_range), so these ports stay free. */
const LOWEST = 10_240;
const HIGHEST = 32_000;
const TRIES = 50;

/** A null port is chosen automatically. */
export interface WantedPorts {
  readonly peerPort: number | null;
  readonly clientPort: number | null;
}

/** Does not contact the host. */
export async function plannedHost(
  deps: { hosts: HostRegistry; store: FleetStore },
  hostId: string,
  ports: WantedPorts,
): Promise<PlannedHost> {
  const host = deps.hosts.get(hostId);
  const memberPorts = memberPortsAt(deps.store, nodeAddressesOf(host).address);
  const free = await portsFor(host, new Set(memberPorts.map((one) => one.port)));
  return {
    view: deps.hosts.view(hostId),
    place: host.place,
    gathered: deps.hosts.gathered(hostId),
    memberPorts,
    peerPort: ports.peerPort ?? free.peerPort,
    clientPort: ports.clientPort ?? free.clientPort,
  };
}

async function portsFor(
  host: StoredHost,
  taken: ReadonlySet<number>,
): Promise<{ peerPort: number; clientPort: number }> {
  const usual = { peerPort: DEFAULT_PEER_PORT, clientPort: DEFAULT_CLIENT_PORT };
  return host.origin === 'lab' ? freeLabPorts(host.address, taken).catch(() => usual) : usual;
}

/** Ports of all clusters' members at this address. */
export function memberPortsAt(store: FleetStore, address: string): { port: number; cluster: string }[] {
  return store.listClusters().flatMap((cluster) =>
    store
      .listMembers(cluster.clusterId)
      .filter((member) => member.address === address)
      .flatMap((member) => portsOf(member, cluster).map((port) => ({ port, cluster: cluster.name }))),
  );
}

/**
 * Finds two consecutive free ports on this computer, for a node on a lab host. The choice is random, so that engines
 * that run concurrently get different ports. `taken`: ports to avoid. Throws Error if it finds no free ports.
 */
async function freeLabPorts(
  address: string,
  taken: ReadonlySet<number>,
): Promise<{ peerPort: number; clientPort: number }> {
  for (let tried = 0; tried < TRIES; tried++) {
    const clientPort = randomInt(LOWEST, HIGHEST);
    const peerPort = clientPort + 1;
    if (taken.has(peerPort) || taken.has(clientPort)) continue;
    if ((await canBind(address, peerPort)) && (await canBind(address, clientPort))) return { peerPort, clientPort };
  }
  throw new Error(`no free ports at ${address}`);
}
