/** Nodes finish a promotion without a console, so the stored pairs follow what the nodes report. */
import { pairsAfterReport } from '../../state/store/pure/pairs.ts';
import { generationOf } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { NodeObservation } from '../status/observed-cluster.ts';

interface PairStageDeps {
  readonly store: FleetStore;
  readonly observations: { readonly nodes: ReadonlyMap<string, NodeObservation> };
}

/** Call it after each sample of this host. */
export function followPairStages({ store, observations }: PairStageDeps, hostId: string): void {
  for (const { nodeId, clusterId, isLeaving } of store.listMembersOnHost(hostId)) {
    const sample = observations.nodes.get(nodeId)?.sample;
    if (isLeaving || !sample?.serving.standby) continue;
    const cluster = store.cluster(clusterId);
    // During a restore, the duties may name a source that this generation has never followed.
    if ((sample.generation ?? 1) !== generationOf(cluster) || cluster.order?.abandon !== undefined) continue;
    if (cluster.order && cluster.order.generation.number !== generationOf(cluster)) continue;
    const pairs = pairsAfterReport(cluster, sample.serving.standby.stage);
    if (pairs.length > 0) store.putCluster({ ...cluster, pairs });
  }
}
