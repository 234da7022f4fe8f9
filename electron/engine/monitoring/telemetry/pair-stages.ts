/** Nodes finish a promotion without a console, so the stored pairs follow what the nodes report. */
import type { NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { atStage, pairsAfterReport, pairsAs, pairsWithoutSource } from '../../state/store/pure/pairs.ts';
import { generationOf, type Pair, type StoredCluster } from '../../state/store/records.ts';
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
    const cluster = store.cluster(clusterId);
    if (isLeaving || !sample || (cluster.pairs ?? sample.serving.standby) === undefined) continue;
    // During a restore, the duties may name a source that this generation has never followed.
    if ((sample.generation ?? 1) !== generationOf(cluster) || cluster.order?.abandon !== undefined) continue;
    if (cluster.order && cluster.order.generation.number !== generationOf(cluster)) continue;
    const pairs = pairsAfterSample(cluster, sample);
    if (pairs.length > 0) store.putCluster({ ...cluster, pairs });
  }
}

function pairsAfterSample(cluster: StoredCluster, { serving, role, appliedUpTo, decidedUpTo }: NodeSample): Pair[] {
  // Any other node may lack the entries that close the cluster.
  const isOpen = role === 'leader' && appliedUpTo >= decidedUpTo && !serving.freeze && cluster.order === undefined;
  const thawed = isOpen ? atStage('ended', pairsAs('source', cluster, 'orphaned')) : [];
  if (serving.standby) return [...thawed, ...pairsAfterReport(cluster, serving.standby.stage)];
  return isOpen ? [...thawed, ...pairsWithoutSource(cluster)] : [];
}
