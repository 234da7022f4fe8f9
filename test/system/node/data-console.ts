/** The engine's calls for keys and leases, in front of real nodes. */
import { createRouterClient } from '@orpc/server';
import { onTestFinished } from 'vitest';
import { DEFAULT_MAX_REQUEST_BYTES } from '../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { kvHandlers, leaseHandlers } from '../../../electron/engine/keys/kv/kv-calls.ts';
import type { KvDeps } from '../../../electron/engine/keys/kv/nodes-to-ask.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { issueCertificate, operatorLeafRequest } from '../../../electron/engine/state/certificates/certificates.ts';
import { foundingMemberFields } from '../../../electron/engine/state/store/records.ts';
import { depsAt } from '../../fixtures/fake-engine/keys.ts';
import type { TestCluster } from '../../fixtures/test-cluster.ts';

export const clusterId = 'c-test0001';

/** It asks the nodes in their order, whichever leads. `clients` has one client for each node. */
export async function dataConsole(cluster: TestCluster, maxRequestBytes = DEFAULT_MAX_REQUEST_BYTES) {
  const { certificate: cert, key } = await issueCertificate(cluster.authority, operatorLeafRequest(), Date.now());
  const routes = cluster.nodes.map(({ member }) => ({
    member: { ...foundingMemberFields, ...member, clusterId, hostId: 'h-host0001', dataFolder: null },
    endpoint: `https://${member.address}:${member.clientPort}`,
    tls: { ca: cluster.authority.certificate, cert, key },
  }));
  const deps: KvDeps = {
    ...depsAt(0, () => {}, maxRequestBytes),
    nodesFor: () => Promise.resolve({ cluster: 'test', routes, maxRequestBytes }),
  };
  const clients = routes.map((way) => new EtcdClient(way)) as [EtcdClient, ...EtcdClient[]];
  onTestFinished(() => clients.forEach((client) => client.close()));
  return {
    routes,
    clients,
    kv: createRouterClient(kvHandlers(deps)),
    leases: createRouterClient(leaseHandlers(deps)),
  };
}
