/** The dialogs of actions and of operations. They belong to no screen. */
import { useState } from 'react';
import type { Action } from '../../electron/contract/actions.ts';
import { useCluster } from '../live/fleet.ts';
import { useOperation } from '../live/operations.ts';
import { calls } from '../state/calls.ts';
import { useStore } from '../state/store.ts';
import { Dialog } from '../ui/dialog.tsx';
import { buttonOf } from './action-button.ts';
import { ChangeDialog } from './change-dialog.tsx';
import { ClientLimitDialog } from './client-limit-dialog.tsx';
import { ConsequenceView } from './consequence-view.tsx';
import { OperationProgress } from './operation-progress.tsx';
import { openedOperation, requestedAction } from './requests.ts';
import { rememberLeader } from './undo.ts';

export function ActionDialog() {
  const requested = useStore(requestedAction);
  if (requested?.action.kind === 'clientLimit')
    return <ClientLimitDialog key={requested.opening} action={requested.action} />;
  return requested && <ActionDialogOf key={requested.opening} action={requested.action} />;
}

function ActionDialogOf({ action }: { action: Action }) {
  const cluster = useCluster(action.clusterId);
  // The name from when the dialog was opened, because a destroyed cluster is no longer in the fleet.
  const [name] = useState(() => cluster?.name ?? 'cluster');
  const destroys = action.kind === 'clusterDestroy';
  return (
    <ChangeDialog
      onClose={() => requestedAction.set(null)}
      cluster={{ clusterId: action.clusterId, clusterName: name }}
      title="Preview of the action"
      verb="Run"
      testId="preview-run"
      asksWhy
      closesOnSuccess={['failover', 'heal', 'healAll'].includes(action.kind) || 'ttlMs' in action}
      confirm={destroys && { name }}
      // With the right name. Otherwise the preview would be refused until the name is typed.
      order={destroys ? { ...action, confirmName: name } : action}
      preview={{
        ask: calls.actions.preview.call,
        // A refresh would extend the consent to a limit that another operator has set in the meantime.
        ...(action.kind !== 'clientUnlimit' && { follows: 'cluster' }),
        busy: 'Computing the consequences…',
        render: (consequence) => <ConsequenceView consequence={consequence} cluster={cluster} />,
        terms: (consequence) => {
          const { run: verb, look } = buttonOf(consequence, action.kind);
          const { title, targetId } = consequence.words;
          return { title, verb, look, description: `${name} · ${targetId}` };
        },
      }}
      run={async (order, { shown, why }) => {
        const begun = await calls.actions.run.call({ ...order, why, consent: shown.consent });
        if (action.kind === 'failover') rememberLeader(begun.operationId, cluster?.leader?.nodeId);
        return begun;
      }}
    />
  );
}

/** Shows an operation that was opened from the tray. */
export function OperationDialog() {
  const operationId = useStore(openedOperation);
  const operation = useOperation(operationId);
  return (
    <Dialog
      open={operation !== null}
      onClose={() => openedOperation.set(null)}
      size="lg"
      title={operation?.title ?? ''}
      description={<span className="font-mono text-xs">{operationId}</span>}
    >
      {operation !== null && <OperationProgress operation={operation} />}
    </Dialog>
  );
}
