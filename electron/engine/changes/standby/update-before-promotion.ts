/** A promotion first brings the standby up to date. What it cannot bring is a risk. */
import { formatServiceParts } from '../../../../cluster-node/shared/contract/clients/service-summary.ts';
import { type ClusterStatus, standbyReportOf } from '../../monitoring/status/cluster-status.ts';
import { followsClosely } from '../../monitoring/status/pair-status.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import type { ClusterStep, ClusterStepContext, ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { ChangePlan, ReadOnlyChangeContext } from '../runner/change.ts';
import { waitForStatus } from '../runner/follow.ts';
import { isRiskAccepted, type PlannedRisk } from '../runner/risks.ts';
import { describeServiceGap } from './copy-service.ts';
import { findServiceGap, followedClusterId, reportedOutdatedParts, type ServiceGap } from './service-gap.ts';
import { closeServiceGap } from './update-standby.ts';

/** Reads the source's record, unless the standby's nodes have just found that nothing differs. */
export async function findGapBeforePromotion(deps: ReadOnlyChangeContext<ProvisioningDeps>, status: ClusterStatus) {
  const sourceId = followedClusterId(status);
  if (sourceId === undefined) return null;
  const isConfirmed =
    followsClosely(status) &&
    standbyReportOf(status)?.service?.isCompared &&
    reportedOutdatedParts(status).length === 0;
  if (!isConfirmed) await deps.followRecord(sourceId);
  return findServiceGap(deps, status.cluster.clusterId);
}

/** Adds the step and the risks to the plan of a promotion. */
export function withServiceUpdate(
  plan: ChangePlan<ProvisioningDeps>,
  { status, gap }: { status: ClusterStatus; gap: ServiceGap | null },
): ChangePlan<ProvisioningDeps> {
  if (followedClusterId(status) === undefined) return plan;
  const { risks = [], warnings = [], steps } = plan;
  const { name } = status.cluster;
  const { source = 'its source', service, stop } = standbyReportOf(status) ?? {};
  const parts = gap?.parts ?? reportedOutdatedParts(status);
  const lacked = parts.length > 0 ? formatServiceParts(parts) : gap?.lacksRevocations && 'revocations';
  const effect = `${name} would serve without them: it may refuse clients of ${source}, admit others, or send backups and alerts as before those changes.`;
  if (gap === null || gap.obstacle !== null) {
    const cure = gap
      ? `Import the keys of ${source} on this console`
      : `Adopt ${source} on this console, or use the console that has changed it`;
    const text = `${name} lacks changes to the ${lacked} of ${source}, and this console cannot copy them. ${effect} ${cure}.`;
    const unknown =
      service?.isCompared === false
        ? [`The nodes of ${name} have not compared their settings with those of ${source}.`]
        : [];
    return {
      ...plan,
      risks: lacked ? [...risks, { kind: 'lockout', text }] : risks,
      warnings: [...warnings, ...unknown],
    };
  }
  const mayFail: PlannedRisk = {
    kind: 'lockout',
    isPossible: true,
    text: `If the ${lacked} of ${source} cannot be copied first, ${effect}`,
  };
  // New credentials or endpoints may be all that the standby needs to catch up.
  const mayCatchUp = gap.lacksDuties && stop === null;
  const others = risks.map(
    (risk): PlannedRisk => (risk.kind === 'loss' && mayCatchUp ? { ...risk, isPossible: true } : risk),
  );
  return {
    ...plan,
    risks: lacked ? [...others, mayFail] : others,
    steps: [updateStep(gap, Boolean(lacked)), ...steps],
  };
}

const updateStep = (gap: ServiceGap, isNeeded: boolean): ClusterStep => ({
  id: 'updateStandby',
  title: 'Bring the standby up to date',
  // The update takes the lock itself.
  effect: 'none',
  says: `copy the ${describeServiceGap(gap)} of ${gap.source.cluster.name}`,
  async run(work) {
    const { cluster, run, accepted } = work;
    await closeServiceGap(work, gap).catch((error: unknown) => {
      run.signal.throwIfAborted();
      if (!isNeeded || isRiskAccepted({ kind: 'lockout' }, accepted)) return;
      const { message, nextStep, remedies } = failureOf(error);
      throw new FailureError({
        kind: 'refused',
        message: `${cluster.name} was not promoted, because it is out of date. ${message}`,
        nextStep: `${nextStep} Or promote it as it is, and accept that it may refuse clients.`,
        remedies: [...(remedies ?? []), { kind: 'promoteOutdatedStandby', cluster: cluster.name }],
      });
    });
    await awaitFollowingAgain(work);
  },
});

/** After an update, which may have restarted the nodes. */
export async function awaitFollowingAgain({ deps, cluster, run, accepted }: ClusterStepContext): Promise<void> {
  const timeoutMs = isRiskAccepted({ kind: 'loss' }, accepted)
    ? progressTimeoutsMs.nextSample
    : progressTimeoutsMs.election;
  await waitForStatus(
    deps.nodes,
    { clusterId: cluster.clusterId, timeoutMs, signal: run.signal },
    (now) => followsClosely(now) || null,
  );
}
