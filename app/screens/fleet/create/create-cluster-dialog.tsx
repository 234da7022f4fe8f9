/** Creates a cluster: form, plan with all steps on each host, then progress. */
import { useState } from 'react';
import { RequestDialog } from '../../../dialogs/request-dialog.tsx';
import { openClusterButton } from '../../../dialogs/requests.ts';
import { applyPlan, PLAN_REMAINING_LABEL, planPreview } from '../../../dialogs/rollout/apply.tsx';
import { useHosts } from '../../../live/fleet.ts';
import { defaultVoters } from '../host-choice.tsx';
import { ClusterFormView, useClusterForm } from './cluster-form-view.tsx';

/** `chosen`: the candidate hosts from which the default voters are picked. */
export function CreateClusterDialog({ chosen, onClose }: { chosen: readonly string[]; onClose: () => void }) {
  const hosts = useHosts();
  const form = useClusterForm(defaultVoters(chosen));
  /** The new cluster's id, known once the plan is applied. From then on, it is planned like an existing cluster. */
  const [clusterId, setClusterId] = useState<string | null>(null);
  const button = clusterId === null ? { label: 'Show the plan', testId: 'plan-cluster' } : undefined;
  return (
    <RequestDialog
      onClose={onClose}
      size="lg"
      title="Create a cluster"
      terms={{ note: 'Nothing is changed before you apply the plan.' }}
      verb="Apply this plan"
      testId="create-run"
      request={
        clusterId === null
          ? form.order && { kind: 'clusterCreate', ...form.order }
          : { kind: 'clusterApply', cluster: clusterId }
      }
      preview={{
        ...planPreview,
        button,
        terms: (plan) => ({ ...planPreview.terms(plan), title: `Create ${plan.name}` }),
      }}
      run={applyPlan}
      result={{
        retry: PLAN_REMAINING_LABEL,
        onDone: (begun) => setClusterId(begun.clusterId),
        buttons: (begun) => [openClusterButton(begun.clusterId, onClose)],
      }}
    >
      <ClusterFormView form={form} hosts={hosts} />
    </RequestDialog>
  );
}
