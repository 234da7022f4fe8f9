/**
 * Manages the stored request of a restore or recovery. `phases.ts` stores it before the first node stops, and success
 * removes it. After a failure it remains, to be resumed or abandoned, unless no data was touched yet.
 */

import { generationOf, type StoredReseedRequest } from '../../../state/store/records.ts';
import type { ClusterStepContext } from '../../install/cluster/rollout.ts';
import { DATA_REPLACEMENT_SCOPE } from '../../runner/conflicts.ts';
import { stepResultOf } from '../../runner/outcomes.ts';
import { runNestedChange } from '../../runner/runner.ts';
import { abandonGenerationChange } from './abandon.ts';
import { hasBegunGeneration } from './attempt.ts';

/** Plan fields shared by restores and recoveries. */
export const reseedPlanDefaults = {
  unfinished: 'ends',
  touches: DATA_REPLACEMENT_SCOPE,
  onFailure: afterFailure,
} as const;

/** Abandons the request under the lock of the change that has stored it. Returns the outcome. */
export async function abandonReseedUnderLock(work: ClusterStepContext, order: StoredReseedRequest): Promise<string> {
  const abandon = { clusterId: work.cluster.clusterId, order };
  return stepResultOf(await runNestedChange(work, abandonGenerationChange, { order: abandon })).detail;
}

/** If the failure came before any generation began, abandons the request, so that the nodes restart with their existing data. */
async function afterFailure(work: ClusterStepContext, error: unknown): Promise<unknown> {
  const { deps, run } = work;
  const now = deps.store.cluster(work.cluster.clusterId);
  if (now.lifecycle !== 'provisioning') await deps.seeds.discardAfter(now.clusterId, generationOf(now));
  else if (now.order && !now.order.abandon && !hasBegunGeneration(now) && !run.signal.aborted)
    await abandonReseedUnderLock(work, now.order).catch((err: unknown) =>
      deps.log.warn({ err }, 'the stored change request was not reverted'),
    );
  return error;
}
