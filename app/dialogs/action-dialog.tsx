/** The dialogs of actions and of operations. They belong to no screen. */
import { useState } from 'react';
import type { Action } from '../../electron/contract/changes/actions.ts';
import { useCluster } from '../live/fleet.ts';
import { useOperation } from '../live/operations.ts';
import { engineCalls } from '../state/calls.ts';
import { CheckboxField } from '../ui/check-field.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { confirmButtonOf } from './action-button.ts';
import { ChangeDialog } from './change-dialog.tsx';
import { ClientLimitDialog } from './client-limit-dialog.tsx';
import { ActionConsequenceView } from './consequence-view.tsx';
import { OperationProgress } from './operation-progress.tsx';
import { RecoverClusterDialog } from './recovery/recovery-dialog.tsx';
import { useCurrentDialog } from './requests.ts';
import { rememberLeaderForUndo } from './undo.ts';

export function GlobalDialogs() {
  const [request, onClose] = useCurrentDialog();
  if (request?.kind === 'operation') return <OperationDialog operationId={request.operationId} onClose={onClose} />;
  // This dialog is rendered here, because the outage band disappears while the recovery runs.
  if (request?.kind === 'recover') return <RecoverClusterDialog clusterId={request.clusterId} onClose={onClose} />;
  if (request?.kind === 'clientLimit')
    return <ClientLimitDialog key={request.opening} request={request} onClose={onClose} />;
  if (request?.kind !== 'action') return null;
  const { action, opening } = request;
  return <ActionDialog key={opening} action={action} onClose={onClose} />;
}

function ActionDialog({ action, onClose }: { action: Action; onClose: () => void }) {
  const cluster = useCluster(action.clusterId);
  // The name from when the dialog was opened, because a destroyed cluster is no longer in the fleet.
  const [name] = useState(() => cluster?.name ?? 'cluster');
  const destroys = action.kind === 'clusterDestroy';
  const [hasArchive] = useState(
    () => destroys && cluster?.backups.settings.store !== undefined && cluster.settings?.recordChanges === true,
  );
  const [acceptLoss, setAcceptLoss] = useState(false);
  return (
    <ChangeDialog
      onClose={onClose}
      cluster={{ clusterId: action.clusterId, clusterName: name }}
      title="Preview of the action"
      verb="Run"
      testId="preview-run"
      asksWhy
      closesOnSuccess={['failover', 'heal', 'healAll'].includes(action.kind) || 'ttlMs' in action}
      confirm={destroys && { name }}
      {...(hasArchive && { retry: 'Try again…' })}
      // Fill in the name. Otherwise the preview would be refused until the name is typed.
      order={destroys ? { ...action, confirmName: name, acceptLoss } : action}
      preview={{
        ask: engineCalls.actions.preview.call,
        // Do not refresh this preview: the consent would then cover a limit that another operator has set meanwhile.
        ...(action.kind !== 'clientUnlimit' && { follows: 'cluster' }),
        busy: 'Computing the consequences…',
        render: (consequence) => <ActionConsequenceView consequence={consequence} cluster={cluster} />,
        terms: (consequence) => {
          const { run: verb, variant } = confirmButtonOf(consequence, action.kind);
          return { title: consequence.words.title, verb, variant };
        },
      }}
      run={async (order, { shown, why }) => {
        const begun = await engineCalls.actions.run.call({ ...order, why, consent: shown.consent });
        if (action.kind === 'failover') rememberLeaderForUndo(begun.operationId, cluster?.leader?.nodeId);
        return begun;
      }}
    >
      {hasArchive && (
        <CheckboxField
          label="Delete the data even if the last writes are missing from the archive"
          hint="Otherwise, nothing is deleted until Synod has read the last revision back from the backup destination."
          checked={acceptLoss}
          onChange={setAcceptLoss}
        />
      )}
    </ChangeDialog>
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
