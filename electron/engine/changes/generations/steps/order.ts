/** The stored request of a restore or recovery: what the operator asked for, and the state that abandoning restores. */
import { generationIdOf, nextGeneration } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import type { ReseedCommand } from '../../../../contract/model/reseed-command.ts';
import { unfinishedReseed } from '../../../state/store/pure/reseed-states.ts';
import { withNewAddresses, type StoredReseedRequest, type StoredCluster } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';

/**
 * Stores nothing. Reuses a request that was interrupted before its generation began, with its fenced nodes. Its
 * generation gets a new id, because the console that stored the request may have begun the old one out of sight.
 */
export function reseedOrderOf(
  store: FleetStore,
  clusterId: string,
  at: { command: ReseedCommand; nowUnixMs: number },
): StoredReseedRequest {
  const cluster = store.cluster(clusterId);
  const { command } = at;
  if (cluster.order && unfinishedReseed(cluster)?.stage === 'stopping') {
    const { generation, earlierIds = [] } = cluster.order;
    const startedAtUnixMs = Math.max(Math.floor(at.nowUnixMs), generation.startedAtUnixMs + 1);
    const id = generationIdOfOrder(cluster, cluster.order);
    return {
      ...cluster.order,
      command,
      generation: { ...generation, startedAtUnixMs },
      earlierIds: [...earlierIds, id],
    };
  }
  const nodes = store.listNodes(clusterId);
  const { lifecycle, runtimeVersion, releaseVersion, founders, generation, unmanaged } = cluster;
  return {
    command,
    generation: nextGeneration(cluster, nodes, at.nowUnixMs),
    fenced: [],
    ...(cluster.order && !cluster.order.abandon && { replaced: withReplaced(cluster.order) }),
    before: { lifecycle, runtimeVersion, releaseVersion, founders, generation, unmanaged, nodes },
  };
}

function withReplaced({ replaced = [], ...order }: StoredReseedRequest): NonNullable<StoredReseedRequest['replaced']> {
  return [order, ...replaced];
}

export function generationIdOfOrder({ clusterId }: StoredCluster, { generation }: StoredReseedRequest): string {
  return generationIdOf({ clusterId, generation });
}

/** The nodes before the restore or recovery. Hosts that have moved since keep their new addresses. */
export function nodesBeforeReseed(store: FleetStore, { clusterId }: StoredCluster, { before }: StoredReseedRequest) {
  return store.listNodes(clusterId).map((now) => {
    const was = before.nodes.find(({ nodeId }) => nodeId === now.nodeId);
    return was ? withNewAddresses({ ...was, clusterId, hostId: now.hostId }, nodeAddressesOf(now), false) : now;
  });
}
