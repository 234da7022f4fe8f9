import type { ClusterView } from '../../../../electron/contract/model.ts';
import { ApplyView } from '../../../actions/rollout/apply-view.tsx';
import { useApply } from '../../../actions/rollout/use-apply.ts';
import { isRunning, useOperations } from '../../../live/operations.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';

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
  const apply = useApply(isFree ? { clusterId } : null, { occasion });
  const { started, planned, plan } = apply;
  const isBegun = started.operationId !== null;
  const lacksMembers = cluster.hasUnrecordedMembers === true;
  return (
    <Card title="Plan" aside="changes that bring the hosts to the desired state" testId="plan-card">
      <div className="grid gap-3">
        {!isFree && !isBegun && (
          <p className="text-dim">“{others.title}” is running. The plan is updated when it ends.</p>
        )}
        <ApplyView apply={apply} hostCount={cluster.nodes.length} />
        {!isBegun && lacksMembers && (
          <p>The members were changed elsewhere. If an etcd client did that, apply this plan to record the change.</p>
        )}
        <div className="flex gap-2">
          {!isBegun && (
            <Button needsEngine disabled={planned.isFetching || !isFree} onClick={() => void planned.refetch()}>
              {planned.isFetching ? 'Checking…' : 'Check again'}
            </Button>
          )}
          {!isBegun &&
            plan !== null &&
            (plan.changes > 0 || lacksMembers || cluster.change?.remedies?.[0]?.kind === 'applyPlan') && (
              <Button
                needsEngine
                look="primary"
                disabled={!apply.mayApply}
                data-testid="apply-run"
                onClick={() => void apply.apply()}
              >
                {started.isAsked ? 'Starting…' : 'Apply this plan'}
              </Button>
            )}
          {isBegun && started.operation !== null && !isRunning(started.operation) && (
            <Button needsEngine look={apply.hasFailed ? 'primary' : 'plain'} onClick={apply.startOver}>
              {apply.hasFailed ? 'Plan the remaining steps' : 'Check again'}
            </Button>
          )}
        </div>
      </div>
    </Card>
  );
}
