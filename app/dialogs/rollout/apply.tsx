/** Applies exactly the plan that was shown, by its hash. If hosts have changed since, the engine refuses. */
import type { ClusterPlan } from '../../../electron/contract/changes/clusters.ts';
import { ClusterDialogButton } from '../cluster-dialog-button.tsx';
import type { PreviewOptions, SendRequest } from '../request-dialog.tsx';
import { PlanView } from './plan-view.tsx';

export const planPreview = {
  busy: 'Checking the hosts without making changes…',
  render: (plan) => <PlanView plan={plan} />,
  terms: ({ hash, upgradesFrom }) => ({
    size: 'xl',
    ...(upgradesFrom && { verb: 'Stop all nodes and upgrade' }),
    obstacle: hash === null && 'This plan has nothing that can be applied.',
  }),
} satisfies PreviewOptions<ClusterPlan>;

export function applyPlan(send: SendRequest, _previewed: unknown, { name, hash }: ClusterPlan) {
  // Without a hash, the engine would do whatever is necessary now.
  if (hash === null) throw new Error('a refused plan cannot be applied');
  return send({ kind: 'clusterApply', cluster: name, plan: hash });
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
