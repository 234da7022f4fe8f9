/** Applies exactly the plan that was shown, by its hash. If hosts have changed since, the engine refuses. */
import type { ClusterPlan, NewClusterRequest } from '../../../electron/contract/changes/clusters.ts';
import type { Consent } from '../../../electron/contract/changes/consent.ts';
import { engineCalls } from '../../state/calls.ts';
import { ACCEPT_OUTAGE_LABEL, type ChangePreviewConfig } from '../change-dialog.tsx';
import { ClusterDialogButton } from '../cluster-dialog-button.tsx';
import { PlanView } from './plan-view.tsx';

export const planPreviewConfig: ChangePreviewConfig<NewClusterRequest | { clusterId: string }, ClusterPlan> = {
  ask: engineCalls.clusters.plan.call,
  busy: 'Checking the hosts without making changes…',
  render: (plan) => <PlanView plan={plan} />,
  terms: ({ hash, stopsWrites = false, upgradesFrom, warnings }) => ({
    size: 'xl',
    accept: [
      stopsWrites &&
        (upgradesFrom
          ? { label: 'Accept that writes stop during the upgrade', hint: warnings.join(' ') }
          : { label: ACCEPT_OUTAGE_LABEL }),
    ],
    ...(upgradesFrom && { verb: 'Stop all nodes and upgrade', variant: 'dangerSolid' }),
    mayRun: hash !== null,
  }),
};

export function applyPlan({ name, hash, downgrade, upgradesFrom }: ClusterPlan, why: string | null, consent?: Consent) {
  // Without a hash, the engine would do whatever is necessary now.
  if (hash === null) throw new Error('a refused plan cannot be applied');
  const accepted = { consent, acceptDowngrade: downgrade, acceptUpgradeOutage: upgradesFrom !== undefined };
  return engineCalls.clusters.apply.call({ name, plan: hash, why, ...accepted });
}

export const PLAN_REMAINING_LABEL = 'Plan the remaining steps';

/** Names the settings that are saved but not in effect. */
export function PendingSettingsNotice({ clusterId, what }: { clusterId: string; what: string }) {
  return (
    <div
      className="my-2 flex items-center gap-3 rounded-lg border border-warn/50 bg-warnwash px-3 py-1.5"
      data-testid="not-applied"
    >
      <p className="min-w-0 flex-1 [overflow-wrap:anywhere]">
        <b className="font-semibold">Not applied:</b> {what}.
      </p>
      <ClusterDialogButton dialog="apply" clusterId={clusterId} variant="primary">
        Apply…
      </ClusterDialogButton>
    </div>
  );
}
