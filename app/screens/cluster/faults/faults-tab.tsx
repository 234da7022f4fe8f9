/** Injects faults. While links are selected, the graph and the consequences show what the fault would do. */
import { useQuery } from '@tanstack/react-query';
import { previewChange } from '../../../../electron/contract/change-kinds.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { ActionConsequenceView } from '../../../dialogs/consequence-view.tsx';
import { debouncedQuery, engine, engineCalls } from '../../../state/calls.ts';
import { isAllowed } from '../../../state/person.ts';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { RoleNote } from '../../../ui/role-note.tsx';
import { useLastNonNull } from '../../../ui/use-last.ts';
import { TopologyCard } from '../topology/topology-card.tsx';
import { FaultForm, useFaultForm } from './fault-form.tsx';
import { FaultList } from './fault-list.tsx';

/** Waits while the operator draws several cells. */
const PREVIEW_DELAY_MS = 200;
const REFRESH_MS = 2000;

export function FaultsTab({ cluster }: { cluster: ClusterView }) {
  const form = useFaultForm(cluster);
  // This call makes the engine include the commands of other consoles' drills in the cluster's faults.
  useQuery(engineCalls.drills.findCommands.queryOptions({ enabled: isAllowed('drills.findCommands') }));
  const action = form.linkAction;
  const preview = {
    queryKey: ['draftFault', action],
    queryFn: ({ signal }: { signal: AbortSignal }) => action && previewChange(engine, action, { signal }),
    enabled: action !== null && isAllowed(action),
    refetchInterval: REFRESH_MS,
  };
  const { data = null, error: failure } = useQuery(debouncedQuery(PREVIEW_DELAY_MS, preview));
  const consequence = failure === null ? data : null;
  const shown = useLastNonNull(consequence);
  const mayInject = isAllowed('partition');
  const faults = cluster.faults.length > 0 && <FaultList cluster={cluster} />;
  return (
    <>
      <div className="grid gap-3.5 min-[1100px]:grid-cols-[minmax(0,1fr)_400px]">
        {mayInject ? (
          <Card title="Inject a fault" testId="fault-form">
            <FaultForm cluster={cluster} form={form} />
          </Card>
        ) : (
          <div className="grid content-start gap-3.5">
            <RoleNote what="Injecting a fault" needs="partition" />
            {faults || <p className="text-dim">No faults are known.</p>}
          </div>
        )}
        <TopologyCard
          cluster={cluster}
          drawn={form.values.kind === 'partition' ? form.links : (consequence?.cutLinks ?? [])}
        />
      </div>
      {form.linkAction !== null && (
        <Card title="Consequences" testId="draft-consequence">
          <FailureNote failure={failure} />
          {failure === null && shown !== null && (
            <div className={cn(consequence === null && 'opacity-50')}>
              <ActionConsequenceView consequence={shown} cluster={cluster} compact />
            </div>
          )}
        </Card>
      )}
      {mayInject && faults}
    </>
  );
}
