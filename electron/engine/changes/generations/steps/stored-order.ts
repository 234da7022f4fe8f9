/**
 * Manages the stored request of a restore or recovery. `phases.ts` stores it before the first node stops, and success
 * removes it. After a failure it remains, to be resumed or abandoned, unless no data was touched yet.
 */

import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { asNextStep } from '../../../state/failures/pure/advice.ts';
import { unfinishedAttempt } from '../../../state/store/pure/reseed-states.ts';
import { generationOf } from '../../../state/store/records.ts';
import type { ClusterStepContext } from '../../install/cluster/rollout.ts';
import { DATA_REPLACEMENT_SCOPE } from '../../runner/conflicts.ts';
import { previewAgainAdvice } from '../../runner/data-consent.ts';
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

/** Abandons the attempt, under the failed change's lock, where that is certain to be better than leaving it. */
async function afterFailure(work: ClusterStepContext, cause: unknown): Promise<unknown> {
  const { deps, run } = work;
  const cluster = deps.store.cluster(work.cluster.clusterId);
  const { clusterId, name, lifecycle, order } = cluster;
  if (lifecycle !== 'provisioning') await deps.seeds.discardAfter(clusterId, generationOf(cluster));
  const attempt = unfinishedAttempt(cluster);
  if (order === undefined || attempt?.state !== 'uncommitted') return cause;
  const failure = failureOf(cause);
  const hasOnlyStoppedNodes = lifecycle === 'provisioning' && !hasBegunGeneration(cluster) && !run.signal.aborted;
  // A single write to the recovered nodes would supersede the majority that has returned.
  const hasMajorityReturned =
    attempt.hasBegun && order.command.kind === 'recover' && failure.kind === 'consentOutdated';
  if (!hasOnlyStoppedNodes && !hasMajorityReturned) return cause;
  const abandoned = await runNestedChange(work, abandonGenerationChange, { order: { clusterId, order } }).catch(
    (err: unknown) => void deps.log.warn({ err }, 'the stored change request was not reverted'),
  );
  if (abandoned === undefined || !hasMajorityReturned) return cause;
  const message = `${failure.message} ${stepResultOf(abandoned).detail}`;
  return new FailureError({ ...failure, message, ...asNextStep(previewAgainAdvice(name)) }, { cause });
}
