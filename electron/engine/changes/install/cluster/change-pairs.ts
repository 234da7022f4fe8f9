/** Changes a service's pairs in the store, and in the records of all its clusters. */
import { failureOf } from '../../../state/failures/failure.ts';
import type { OperationRun } from '../../../state/operations/operations.ts';
import { otherClusterIdsOf } from '../../../state/store/pure/pairs.ts';
import type { Pair, StoredCluster } from '../../../state/store/records.ts';
import { runningOperationOn } from '../../sharing/adoption/take-record.ts';
import { CLUSTER_WIDE_STEP, type ClusterStep, type ClusterStepContext } from './rollout.ts';

const RECORD_WITHIN_MS = 5000;
const TITLE = 'Record the roles of source and standby';

/** Returns the changed pairs of the cluster as it is stored now. */
type PairsEdit = (cluster: StoredCluster) => Pair[];

/**
 * The runner writes the changed cluster's own record at the end. Another side that is away never fails the change:
 * every console that knows both sides merges their pairs, and that side's next change writes them.
 */
export function changePairsStep(edit: PairsEdit): ClusterStep {
  return {
    id: 'changePairs',
    title: TITLE,
    effect: 'none',
    async run(work) {
      const { store } = work.deps;
      const { clusterId } = work.cluster;
      const before = store.cluster(clusterId);
      store.putCluster({ ...before, pairs: edit(before) });
      const ids = new Set([before, store.cluster(clusterId)].flatMap(otherClusterIdsOf));
      await Promise.all([...ids].flatMap((id) => store.getCluster(id) ?? []).map((one) => recordOn(work, one)));
    },
  };
}

async function recordOn({ deps, run, log }: ClusterStepContext, cluster: StoredCluster): Promise<void> {
  const { members, hosts } = deps.nodes.status(cluster.clusterId);
  const nodeIds = members.filter((one) => one.fresh || hosts.get(one.hostId)?.isAgentStarting).map((one) => one.nodeId);
  await run.step({ ...CLUSTER_WIDE_STEP, step: `Record in ${cluster.name}` }, async () => {
    if (nodeIds.length === 0) return { state: 'skipped', detail: 'its hosts do not respond' };
    if (cluster.lifecycle === 'destroying' || runningOperationOn(deps, cluster))
      return { state: 'skipped', detail: 'left to the change that is running there' };
    const request = { cluster, kind: 'dutiesChange', title: TITLE, needs: { nodeIds } };
    const claim = deps.newClaim(request, { run: withoutRows(run), log });
    try {
      await claim.take();
      await claim.succeed('The roles are recorded.');
      return { state: 'succeeded', detail: null };
    } catch (error) {
      const { message } = failureOf(error);
      await claim.fail(message);
      return { state: 'skipped', detail: message };
    }
  });
}

/** The rows "Lock" and "Record" belong to the changed cluster. */
const withoutRows = (run: OperationRun): OperationRun => ({
  ...run,
  signal: AbortSignal.any([run.signal, AbortSignal.timeout(RECORD_WITHIN_MS)]),
  step: (_, action) => action({ progress: () => undefined }),
});
