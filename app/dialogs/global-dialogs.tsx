/** The dialogs that belong to no screen: of any change without a form, and of operations. */
import { useState } from 'react';
import type { ChangeRequest } from '../../electron/contract/change-kinds.ts';
import { type Action, actionSchema } from '../../electron/contract/changes/actions.ts';
import { useCluster } from '../live/fleet.ts';
import { useOperation } from '../live/operations.ts';
import { Dialog } from '../ui/dialog.tsx';
import { confirmButtonOf } from './action-button.ts';
import { ClientLimitDialog } from './client-limit-dialog.tsx';
import { ActionConsequenceView } from './consequence-view.tsx';
import { OperationProgress } from './operation-progress.tsx';
import { RecoverClusterDialog } from './recovery/recovery-dialog.tsx';
import { RequestDialog } from './request-dialog.tsx';
import { useCurrentDialog } from './requests.ts';
import { rememberLeaderForUndo } from './undo.ts';

export function GlobalDialogs() {
  const [request, onClose] = useCurrentDialog();
  if (request?.kind === 'operation') return <OperationDialog operationId={request.operationId} onClose={onClose} />;
  // This dialog is rendered here, because the outage band disappears while the recovery runs.
  if (request?.kind === 'recover') return <RecoverClusterDialog clusterId={request.clusterId} onClose={onClose} />;
  if (request?.kind === 'clientLimit')
    return <ClientLimitDialog key={request.opening} request={request} onClose={onClose} />;
  if (request?.kind !== 'change') return null;
  const { change, verb, opening } = request;
  const action = actionSchema.safeParse(change).data;
  if (action !== undefined) return <ActionDialog key={opening} action={action} onClose={onClose} />;
  return <PlainChangeDialog key={opening} {...{ change, verb, onClose }} />;
}

/** Knows nothing about the kind of its change, so a new kind needs no dialog of its own. */
function PlainChangeDialog(props: { change: ChangeRequest; verb: string | undefined; onClose: () => void }) {
  const { change, verb, onClose } = props;
  const current = useCluster('clusterId' in change ? change.clusterId : '');
  // The cluster from when the dialog was opened, because a destroyed cluster is no longer in the fleet.
  const [cluster] = useState(current);
  return (
    <RequestDialog
      onClose={onClose}
      {...(cluster && { cluster: { clusterId: cluster.clusterId, clusterName: cluster.name } })}
      size="lg"
      title="Preview of the change"
      verb={verb ?? 'Run'}
      testId="preview-run"
      result={{ retry: 'Try again…' }}
      request={change}
      preview={{ terms: ({ title }) => ({ title }) }}
    />
  );
}

function ActionDialog({ action, onClose }: { action: Action; onClose: () => void }) {
  const cluster = useCluster(action.clusterId);
  return (
    <RequestDialog
      onClose={onClose}
      cluster={{ clusterId: action.clusterId, clusterName: cluster?.name ?? 'cluster' }}
      title="Preview of the action"
      verb="Run"
      testId="preview-run"
      result={{ closesOnSuccess: ['failover', 'heal', 'healAll'].includes(action.kind) || 'ttlMs' in action }}
      request={action}
      preview={{
        // Do not refresh this preview: the consent would then cover a limit that another operator has set meanwhile.
        ...(action.kind !== 'clientUnlimit' && { follows: 'cluster' }),
        busy: 'Computing the consequences…',
        render: (consequence) => <ActionConsequenceView consequence={consequence} cluster={cluster} />,
        terms: (consequence) => {
          const { run: verb, variant } = confirmButtonOf(consequence, action.kind);
          return { title: consequence.words.title, verb, variant };
        },
      }}
      run={async (send, request) => {
        const begun = await send(request);
        if (action.kind === 'failover') rememberLeaderForUndo(begun.operationId, cluster?.leader?.nodeId);
        return begun;
      }}
    />
  );
}

/** Shows an operation that was opened from the tray. */
function OperationDialog({ operationId, onClose }: { operationId: string; onClose: () => void }) {
  const operation = useOperation(operationId);
  return (
    <Dialog open={operation !== null} onClose={onClose} size="lg" title={operation?.title ?? ''}>
      {operation !== null && <OperationProgress operation={operation} />}
    </Dialog>
  );
}
