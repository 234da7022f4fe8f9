import { skipToken, useMutation, useQuery } from '@tanstack/react-query';
import type { ClusterPlan } from '../../../../electron/contract/clusters.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { WhyField } from '../../../actions/change-dialog.tsx';
import { StartedOperation } from '../../../actions/operation-progress.tsx';
import { applyPlan, PLAN_THE_REST, planPreview } from '../../../actions/rollout/apply.tsx';
import { PlanView } from '../../../actions/rollout/plan-view.tsx';
import { isRunning, useOperation, useOperations } from '../../../live/operations.ts';
import { calls, perOccasion } from '../../../state/calls.ts';
import { Busy } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { useField } from '../../../ui/field.tsx';

/** Shows the changes that bring the hosts to the desired state, and applies them. */
export function PlanCard({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  const { heartbeatMs, electionTimeoutMs } = cluster;
  const operations = useOperations().filter((each) => each.clusterId === clusterId);
  const others = operations.find(isRunning);
  const isFree = others === undefined;
  // Plans again when the desired timeouts or settings change and after each operation.
  const ended = operations.find((each) => !isRunning(each))?.operationId;
  const occasion = `${heartbeatMs} ${electionTimeoutMs} ${JSON.stringify(cluster.settings)} ${ended}`;
  const why = useField();
  const applying = useMutation({ mutationFn: (shown: ClusterPlan) => applyPlan(shown, why.value.trim() || null) });
  const operation = useOperation(applying.data?.operationId ?? null);
  const isBegun = applying.isSuccess;
  const input = isFree && !isBegun ? { clusterId } : skipToken;
  const planned = useQuery(perOccasion(occasion, calls.clusters.plan.queryOptions({ input })));
  const plan = planned.isSuccess && !planned.isFetching ? planned.data : null;
  const mayApply = plan?.hash != null && plan.refusals.length === 0;
  const hasFailed = operation?.state !== 'succeeded';
  const lacksMembers = cluster.hasUnrecordedMembers === true;
  return (
    <Card title="Plan" aside="changes that bring the hosts to the desired state" testId="plan-card">
      <div className="grid gap-3">
        {!isFree && !isBegun && (
          <p className="text-dim">“{others.title}” is running. The plan is updated when it ends.</p>
        )}
        <FailureNote failure={applying.error ?? planned.error} />
        {isBegun && <StartedOperation operation={operation} />}
        {planned.isFetching && <Busy className="justify-center py-10">{planPreview.busy}</Busy>}
        {plan !== null && <PlanView plan={plan} />}
        {mayApply && plan.changes > 0 && <WhyField {...why} />}
        {!isBegun && lacksMembers && (
          <p>The members were changed elsewhere. If an etcd client did that, apply this plan to record the change.</p>
        )}
        <div className="flex gap-2">
          {!isBegun && (
            <Button needsEngine disabled={planned.isFetching || !isFree} onClick={() => void planned.refetch()}>
              {planned.isFetching ? 'Checking…' : 'Check again'}
            </Button>
          )}
          {plan !== null &&
            (plan.changes > 0 || lacksMembers || cluster.change?.remedies?.[0]?.kind === 'applyPlan') && (
              <Button
                needsEngine
                look="primary"
                disabled={!mayApply || applying.isPending}
                data-testid="apply-run"
                onClick={() => applying.mutate(plan)}
              >
                {applying.isPending ? 'Starting…' : 'Apply this plan'}
              </Button>
            )}
          {isBegun && operation !== null && !isRunning(operation) && (
            <Button needsEngine look={hasFailed ? 'primary' : 'plain'} onClick={applying.reset}>
              {hasFailed ? PLAN_THE_REST : 'Check again'}
            </Button>
          )}
        </div>
      </div>
    </Card>
  );
}
