/** What a cluster holds before a restore. Each node is asked for what it knows, so no quorum is needed. */

import { EtcdClient } from '../../hosts/etcd/client.ts';
import type { ClientWay } from '../../hosts/registry/client-ways.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { changesTo, type Present, type Restored } from '../backup/backup-keys.ts';
import type { ClusterContext } from '../install/host/context.ts';

export interface Answering {
  readonly way: ClientWay;
  readonly revision: number;
}

/** The nodes that answer, the most advanced first. */
export async function answeringNodes({ store, ways }: ClusterContext, cluster: StoredCluster): Promise<Answering[]> {
  const answers = await Promise.all(
    store.listMembers(cluster.clusterId).map(async (member) => {
      for (const way of await ways.asConsole(cluster, [member])) {
        const status = await ask(way, (client) => client.status()).catch(() => null);
        if (status !== null) return { way, revision: Number(status.header?.revision ?? 0n) };
      }
      return [];
    }),
  );
  return answers.flat().toSorted((one, other) => other.revision - one.revision);
}

/** Compares with the first of the nodes that sends all its keys. null: none does. */
export async function keyChanges(nodes: readonly Answering[], wanted: Restored): Promise<Present | null> {
  for (const { way } of nodes) {
    const compare = (client: EtcdClient) => changesTo(client.snapshot({ isKnownOnly: true }), wanted);
    const changes = await ask(way, compare).catch(() => null);
    if (changes !== null) return changes;
  }
  return null;
}

async function ask<T>(way: ClientWay, question: (client: EtcdClient) => Promise<T>) {
  const client = new EtcdClient(way);
  try {
    return await question(client);
  } finally {
    client.close();
  }
}
