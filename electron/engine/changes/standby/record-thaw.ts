/** Ends the pair in which a cluster was replaced, once its nodes are thawed. */
import type { OperationRun } from '../../state/operations/operations.ts';
import { atStage, pairRoleOf, pairsAs } from '../../state/store/pure/pairs.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { changePairsStep } from '../install/cluster/change-pairs.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { Change } from '../runner/change.ts';
import { runChangeInOperation } from '../runner/runner.ts';

const endedPairsOf = (cluster: StoredCluster) =>
  atStage('ended', pairsAs('source', cluster, 'promoted', 'detached', 'orphaned'));

const recordThawChange: Change<string, StoredCluster, ProvisioningDeps> = {
  name: 'recordThaw',
  observe: ({ store }, clusterId) => store.cluster(clusterId),
  plan: (_, cluster) => ({
    kind: 'dutiesChange',
    title: `Record that ${cluster.name} serves again`,
    cluster,
    touches: { changes: [] },
    unfinished: 'judged',
    lock: 'some',
    // The runner writes the record of a change that has changed a host.
    steps: [{ ...changePairsStep(endedPairsOf), effect: undefined }],
    outcome: () => 'The roles are recorded.',
  }),
};

/** A thaw takes no lock, so it does not fail for lack of one. The cluster's next change then writes the record. */
export async function recordThaw(deps: ProvisioningDeps, clusterId: string, run: OperationRun): Promise<void> {
  const cluster = deps.store.cluster(clusterId);
  if (pairRoleOf(cluster) !== 'frozen') return;
  deps.store.putCluster({ ...cluster, pairs: endedPairsOf(cluster) });
  await runChangeInOperation(deps, recordThawChange, { order: clusterId, run }).catch((err: unknown) =>
    deps.log.warn({ err }, 'the thaw is not in the record on the hosts yet'),
  );
}
