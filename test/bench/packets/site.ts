/**
 * Three hosts of the lab with two clusters. A fourth host has only clients. With IPv6, peers have an address of their own
 * and connect from yet another one, and the client port listens everywhere.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { makeStateDir, startEngine, succeeded } from '../../engine/engine-under-test.ts';
import { addLabHost, buildLightResources } from '../../hosts/lab-fleet.ts';
import { type Lab } from '../../lab/lab.ts';

export const PORTS = { orders: { peerPort: 7380, clientPort: 2379 }, other: { peerPort: 7382, clientPort: 2381 } };

export type Site = Awaited<ReturnType<typeof createSite>>;

export async function createSite(lab: Lab, isIpv6: boolean, cleanUp: AsyncDisposableStack) {
  const stateDir = makeStateDir();
  cleanUp.defer(() => rmSync(stateDir, { recursive: true, force: true }));
  const resources = await buildLightResources(join(stateDir, 'dist'));
  const { engine, client } = await startEngine(stateDir, resources);
  const hosts = lab.hosts.slice(0, 3);
  const peerAddresses = hosts.map(({ address, number }) => (isIpv6 ? `fd00::${number}` : address));
  try {
    const hostIds: string[] = [];
    for (const host of lab.hosts) {
      hostIds.push(await addLabHost(client, host, { name: `db${host.number}`, user: 'ops' }));
      // A deprecated address is never chosen as a source.
      await host.root(`set -e; card=$(ip -o addr show to ${host.address} | cut -d' ' -f2)
        ip addr add fd00::${host.number}/64 dev $card nodad preferred_lft 0; ip addr add fd00::a${host.number}/64 dev $card nodad`);
    }
    for (const [at, { address }] of isIpv6 ? hosts.entries() : []) {
      const network = { peerAddress: peerAddresses[at], clientAddress: address, listenClient: '::' };
      await client.hosts.change({ hostId: hostIds[at] ?? '', ...network });
    }
    for (const [name, ports] of Object.entries(PORTS)) {
      const wanted = { name, hostIds: hostIds.slice(0, 3), place: 'system' as const, ...ports };
      await succeeded(client, (await client.clusters.create(wanted)).operationId);
    }
  } finally {
    await engine.close();
  }
  const ports = [
    ...peerAddresses.map((host) => ({ host, port: PORTS.orders.peerPort })),
    ...hosts.map(({ address }) => ({ host: address, port: PORTS.orders.clientPort })),
  ];
  return { lab, hosts, stateDir, resources, cluster: 'orders', ports, peerAddresses, isIpv6 };
}
