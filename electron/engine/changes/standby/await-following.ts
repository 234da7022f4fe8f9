/** The last step of every change that makes a cluster follow a source. */
import {
  formatLag,
  STANDBY_BEHIND_AFTER_MS,
  STANDBY_STOP_TEXTS,
} from '../../../../cluster-node/shared/judgement/standby-conditions.ts';
import { highestRevisionOf, standbyReportOf } from '../../monitoring/status/cluster-status.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { pairsAfterReport } from '../../state/store/pure/pairs.ts';
import { changePairsStep } from '../install/cluster/change-pairs.ts';
import { CLUSTER_WIDE_STEP, type ClusterStepContext, type ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { ChangePlan } from '../runner/change.ts';
import { waitForStatus } from '../runner/follow.ts';

const CATCH_UP = { ...CLUSTER_WIDE_STEP, step: 'Catch up with the source' };
export const FOLLOW_LINE = 'follow the source, which is not changed, and wait until the standby has caught up';

/** Adds the step to a plan, and replaces its outcome. `more`: further sentences of the outcome. */
export function endingAsStandby(plan: ChangePlan<ProvisioningDeps>, more = ''): ChangePlan<ProvisioningDeps> {
  let outcome = '';
  const run = (work: ClusterStepContext) =>
    work.run.step(CATCH_UP, async () => {
      const { source, lagMs } = await awaitFollowing(work);
      outcome = `${work.cluster.name} is a standby of ${source}, ${formatLag(lagMs)} behind. It serves no clients until you promote it.`;
      work.run.recommend([{ kind: 'promoteStandby', cluster: work.cluster.name }]);
      return { state: 'succeeded', detail: `${formatLag(lagMs)} behind` };
    });
  const step = {
    id: 'awaitFollowing',
    title: 'Wait until the standby has caught up',
    says: FOLLOW_LINE,
    rows: [CATCH_UP],
    run,
  };
  const record = changePairsStep((cluster) => pairsAfterReport(cluster, 'following'));
  return { ...plan, steps: [...plan.steps, step, record], outcome: () => `${outcome}${more}` };
}

/** Waits for as long as the standby makes progress. */
async function awaitFollowing({ deps: { nodes, clock }, cluster: { clusterId, name }, run }: ClusterStepContext) {
  const wait = { clusterId, timeoutMs: progressTimeoutsMs.start, signal: run.signal };
  const beganAtUnixMs = clock();
  for (;;) {
    const before = highestRevisionOf(nodes.status(clusterId));
    const found = await waitForStatus(nodes, wait, (status) => {
      const { isFirstHand, stop = null, lagMs = null, source = '' } = standbyReportOf(status) ?? {};
      const isCurrent = lagMs !== null && lagMs < Math.min(STANDBY_BEHIND_AFTER_MS, clock() - beganAtUnixMs);
      return stop ?? (isFirstHand && isCurrent ? { source, lagMs } : null);
    });
    if (typeof found === 'object' && found !== null) return found;
    const status = nodes.status(clusterId);
    if (found === null && highestRevisionOf(status) > before) continue;
    const cause = found
      ? STANDBY_STOP_TEXTS[found]
      : `The last attempt failed: ${standbyReportOf(status)?.failure ?? 'the cause is unknown'}.`;
    throw new FailureError({
      kind: 'notAsWanted',
      message: `${name} is installed, but does not follow its source. ${cause}`,
      nextStep: 'Fix the cause, then create the standby again.',
      remedies: [{ kind: 'createStandby', cluster: name }],
    });
  }
}
