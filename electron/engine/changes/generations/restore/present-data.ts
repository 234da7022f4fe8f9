/** What a cluster holds before a restore. Each node is asked for what it knows, so no quorum is needed. */

import { hostPaths, nodeLayout } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { EtcdClient } from '../../../hosts/etcd/client.ts';
import { loginForInstallMode } from '../../../hosts/port/host-port.ts';
import { hasFileScript } from '../../../hosts/port/probes.ts';
import type { MemberRoute } from '../../../hosts/registry/client-routes.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import { restoreImpactOn, type RestoreImpact, type RestoredContent } from '../../../backups/backup-keys.ts';
import type { ClusterContext } from '../../install/host/context.ts';

export interface AnsweringNode {
  readonly route: MemberRoute;
  readonly revision: number;
}

/** The nodes that answer, the most advanced first. */
export async function answeringNodes(
  { store, routes }: ClusterContext,
  cluster: StoredCluster,
): Promise<AnsweringNode[]> {
  const answers = await Promise.all(
    store.listMembers(cluster.clusterId).map(async (member) => {
      for (const route of await routes.asConsole(cluster, [member])) {
        const status = await ask(route, (client) => client.status()).catch(() => null);
        if (status !== null) return { route, revision: Number(status.header?.revision ?? 0n) };
      }
      return [];
    }),
  );
  return answers.flat().toSorted((one, other) => other.revision - one.revision);
}

/** Compares with the first of the nodes that sends all its keys. null: none does. */
export async function fetchRestoreImpact(
  nodes: readonly AnsweringNode[],
  wanted: RestoredContent,
): Promise<RestoreImpact | null> {
  for (const { route } of nodes) {
    const compare = (client: EtcdClient) => restoreImpactOn(client.snapshot({ isKnownOnly: true }), wanted);
    const changes = await ask(route, compare).catch(() => null);
    if (changes !== null) return changes;
  }
  return null;
}

/** Asks the hosts, not the nodes, so it also works while no node runs. False if no host says so. */
export async function isAuthMarkedOnHosts(deps: ClusterContext, cluster: StoredCluster): Promise<boolean> {
  const members = deps.store.listMembers(cluster.clusterId).filter(({ hostId }) => deps.hosts.isReachable(hostId));
  const answers = await Promise.allSettled(
    members.map(({ hostId, nodeId }) => {
      const { stateDir } = hostPaths(cluster.place, deps.hosts.get(hostId).facts?.home ?? '').node(nodeId);
      const login = loginForInstallMode(cluster, { hostId });
      return deps.port.read(hasFileScript, `${stateDir}/${nodeLayout.authMarker}`, { login });
    }),
  );
  return answers.some((answer) => answer.status === 'fulfilled' && answer.value);
}

async function ask<T>(route: MemberRoute, question: (client: EtcdClient) => Promise<T>) {
  const client = new EtcdClient(route);
  try {
    return await question(client);
  } finally {
    client.close();
  }
}
