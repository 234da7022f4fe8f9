import { skipToken, useQuery } from '@tanstack/react-query';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { openClusterDialog } from '../../../actions/requests.ts';
import { planPreview } from '../../../actions/rollout/apply.tsx';
import { PlanView } from '../../../actions/rollout/plan-view.tsx';
import { isRunning, useOperations } from '../../../live/operations.ts';
import { calls, perOccasion } from '../../../state/calls.ts';
import { Busy } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';

/** Shows the changes that bring the hosts to the desired state. `ApplyDialog` applies them. */
export function PlanCard({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  const { heartbeatMs, electionTimeoutMs } = cluster;
  const operations = useOperations().filter((each) => each.clusterId === clusterId);
  const others = operations.find(isRunning);
  const isFree = others === undefined;
  // Plans again when the desired timeouts or settings change and after each operation.
  const ended = operations.find((each) => !isRunning(each))?.operationId;
  const occasion = `${heartbeatMs} ${electionTimeoutMs} ${JSON.stringify(cluster.settings)} ${ended}`;
  const input = isFree ? { clusterId } : skipToken;
  const planned = useQuery(perOccasion(occasion, calls.clusters.plan.queryOptions({ input })));
  const plan = planned.isSuccess && !planned.isFetching ? planned.data : null;
  const mayApply = plan?.hash != null && plan.refusals.length === 0;
  const lacksMembers = cluster.hasUnrecordedMembers === true;
  return (
    <Card title="Plan" aside="changes that bring the hosts to the desired state" testId="plan-card">
      <div className="grid gap-3">
        {!isFree && <p className="text-dim">“{others.title}” is running. The plan is updated when it ends.</p>}
        <FailureNote failure={planned.error} />
        {planned.isFetching && <Busy className="justify-center py-10">{planPreview.busy}</Busy>}
        {plan !== null && <PlanView plan={plan} />}
        {lacksMembers && (
          <p>The members were changed elsewhere. If an etcd client did that, apply this plan to record the change.</p>
        )}
        <div className="flex gap-2">
          <Button needsEngine disabled={planned.isFetching || !isFree} onClick={() => void planned.refetch()}>
            {planned.isFetching ? 'Checking…' : 'Check again'}
          </Button>
          {plan !== null &&
            (plan.changes > 0 || lacksMembers || cluster.change?.remedies?.[0]?.kind === 'applyPlan') && (
              <Button
                needsEngine
                look="primary"
                disabled={!mayApply}
                data-testid="apply-open"
                onClick={() => openClusterDialog('apply', clusterId)}
              >
                Apply the plan…
              </Button>
            )}
        </div>
      </div>
    </Card>
  );
}
