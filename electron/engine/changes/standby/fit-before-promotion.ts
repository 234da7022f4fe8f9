/**
 * Before a promotion, fits a standby's settings to what etcd's data shows by now. etcd may have been reconfigured since the
 * standby was created, and a cluster that was made a standby has kept its own settings.
 */
import {
  DEFAULT_MAX_REQUEST_BYTES,
  DEFAULT_MAX_TXN_OPS,
  MAX_REQUEST_BYTES,
  MAX_TXN_OPS,
} from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import type { RequestSize } from '../../../../cluster-node/shared/contract/services/standby.ts';
import { changedSettingNames, describeSetting } from '../../../contract/model/settings.ts';
import { type ClusterStatus, leaderMember } from '../../monitoring/status/cluster-status.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { advice } from '../../state/failures/pure/advice.ts';
import { withPendingSettings } from '../../state/store/pure/pending-settings.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import {
  CLUSTER_WIDE_STEP,
  type ClusterStep,
  type ClusterStepContext,
  type ProvisioningDeps,
} from '../install/cluster/rollout.ts';
import type { ChangePlan, ReadOnlyChangeContext } from '../runner/change.ts';
import { isRiskAccepted, type PlannedRisk } from '../runner/risks.ts';
import { describeLimits, type RequestLimits, raisedLimits } from './source-limits.ts';
import { awaitFollowingAgain } from './update-before-promotion.ts';
import { applyToStandby } from './update-standby.ts';

const RAISE = { ...CLUSTER_WIDE_STEP, step: 'Raise the limits on requests' };

/** A sample lacks the last seconds. null: the standby follows no etcd, or its leader does not answer. */
export async function measureRequests(
  deps: ReadOnlyChangeContext<ProvisioningDeps>,
  status: ClusterStatus,
): Promise<RequestSize | null> {
  const leader = leaderMember(status);
  if (!leader?.sample?.serving.standby?.etcdData) return null;
  return deps.measureRequests(leader).catch(() => null);
}

/** The limits that the leader checks once more after the freeze. undefined: it checks none. */
export function limitsToCheck({ deps, cluster, accepted }: ClusterStepContext): RequestSize | undefined {
  if (cluster.duties?.standby?.clusterId !== undefined || isRiskAccepted({ kind: 'lockout' }, accepted))
    return undefined;
  const stored = deps.store.cluster(cluster.clusterId);
  const { maxRequestBytes = DEFAULT_MAX_REQUEST_BYTES, maxTxnOps = DEFAULT_MAX_TXN_OPS } =
    (stored.lastApplied ?? stored).settings ?? {};
  // A limit that cannot be raised must not block the promotion.
  const unlessHighest = (limit: number, highest: number) => (limit < highest ? limit : Number.MAX_SAFE_INTEGER);
  return {
    requestBytes: unlessHighest(maxRequestBytes, MAX_REQUEST_BYTES),
    txnOps: unlessHighest(maxTxnOps, MAX_TXN_OPS),
  };
}

/** Adds the step, the risk and the warning to the plan of a promotion. */
export function withFittedSettings(
  plan: ChangePlan<ProvisioningDeps>,
  { cluster, status, measured }: { cluster: StoredCluster; status: ClusterStatus; measured: RequestSize | null },
): ChangePlan<ProvisioningDeps> {
  const reports = status.members.flatMap(({ sample }) => sample?.serving.standby?.etcdData ?? []);
  if (reports.length === 0) return plan;
  const { name } = cluster;
  const applied = cluster.lastApplied ?? cluster;
  const { risks = [], warnings = [], steps } = plan;
  const losesHistory = applied.settings?.autoCompaction !== undefined && !reports.some((one) => one.isCompacted);
  const history = advice(
    `The source has never compacted, but ${name} has “${describeSetting('autoCompaction', applied)}”. If clients read older revisions, turn that off and apply the plan first.`,
    { kind: 'keepHistory', cluster: name },
    { kind: 'applyPlan', cluster: name },
  );
  const warned = losesHistory ? { ...plan, warnings: [...warnings, history] } : plan;
  const needed = {
    maxRequestBytes: Math.max(measured?.requestBytes ?? 0, ...reports.map(({ requestBytes }) => requestBytes)),
    maxTxnOps: Math.max(measured?.txnOps ?? 0, ...reports.map(({ txnOps }) => txnOps)),
  };
  const raised = raisedLimits(needed, applied.settings ?? {});
  if (Object.keys(raised).length === 0) return warned;
  const mayFail: PlannedRisk = {
    kind: 'lockout',
    isPossible: true,
    text: `If its limits cannot be raised first, ${name} refuses large requests that the source has accepted.`,
  };
  return { ...warned, risks: [...risks, mayFail], steps: [raiseStep(raised), ...steps] };
}

const raiseStep = (raised: Partial<RequestLimits>): ClusterStep => ({
  id: 'raiseLimits',
  title: RAISE.step,
  // The apply takes the lock itself.
  effect: 'none',
  says: `raise ${describeLimits(raised)}, as the source's data needs, and restart the nodes`,
  async run(work) {
    const { deps, cluster, run, accepted } = work;
    const { clusterId, name } = cluster;
    try {
      await run.step(RAISE, async (report) => {
        saveLimits(deps, deps.store.cluster(clusterId), raised);
        await applyToStandby(work, { clusterId }, report);
        return { state: 'succeeded', detail: describeLimits(raised) };
      });
    } catch (error) {
      run.signal.throwIfAborted();
      if (isRiskAccepted({ kind: 'lockout' }, accepted)) return;
      const { message, nextStep, remedies = [] } = failureOf(error);
      throw new FailureError({
        kind: 'refused',
        message: `${name} was not promoted, because it would refuse large requests that the source has accepted. ${message}`,
        nextStep: `${nextStep} Or promote it as it is, and accept that.`,
        remedies: [...remedies, { kind: 'promoteOutdatedStandby', cluster: name }],
      });
    }
    await awaitFollowingAgain(work);
  },
});

/** Throws FailureError if an apply would also install this console's release, or other saved settings. */
function saveLimits({ store, resources }: ProvisioningDeps, own: StoredCluster, raised: Partial<RequestLimits>): void {
  const { name, heartbeatMs, electionTimeoutMs, lastApplied = own, releaseVersion } = own;
  store.putCluster(
    withPendingSettings(own, { heartbeatMs, electionTimeoutMs, settings: { ...own.settings, ...raised } }),
  );
  const hasOthers = changedSettingNames(lastApplied, own).some((setting) => !(setting in raised));
  if (!hasOthers && releaseVersion === resources.nodeBundleVersion) return;
  throw new FailureError({
    kind: 'pendingChanges',
    message: `Higher limits are saved, but its plan would also ${hasOthers ? 'apply other saved settings' : `replace Synod ${releaseVersion}`}.`,
    nextStep: `Apply the plan of ${name}.`,
    remedies: [{ kind: 'applyPlan', cluster: name }],
  });
}
