/**
 * The dialog for all actions that change something: shows the consequences, runs the action, then shows the result.
 * Closing it does not stop the action.
 */
import { useState } from 'react';
import type { Action } from '../../electron/contract/actions.ts';
import { useCluster } from '../live/fleet.ts';
import { isRunning, useOperation } from '../live/operations.ts';
import { engine } from '../state/connection.ts';
import { useStore } from '../state/store.ts';
import { Button } from '../ui/button.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { FailureNote } from '../ui/failure-note.tsx';
import { TextField } from '../ui/field.tsx';
import { useLast } from '../ui/use-last.ts';
import { buttonOf } from './action-button.ts';
import { ConsequenceView } from './consequence-view.tsx';
import { OperationProgress } from './operation-progress.tsx';
import { openedOperation, requestedAction } from './requests.ts';
import { StartedView } from './started-view.tsx';
import { rememberLeader } from './undo.ts';
import { usePreview } from './use-preview.ts';
import { useStart } from './use-start.ts';
import { WhyField } from './why-field.tsx';

export function ActionDialog() {
  const requested = useStore(requestedAction);
  const shown = useLast(requested);
  if (shown === null) return null;
  return <ActionDialogOf key={shown.opening} action={shown.action} open={requested !== null} />;
}

function ActionDialogOf({ action, open }: { action: Action; open: boolean }) {
  const cluster = useCluster(action.clusterId);
  // The name from when the dialog was opened, because a destroyed cluster is no longer in the fleet.
  const [name] = useState(() => cluster?.name ?? 'cluster');
  const started = useStart();
  const { operationId, operation, isAsked: asked } = started;
  const [typed, setTyped] = useState('');
  const [why, setWhy] = useState('');
  const destroys = action.kind === 'clusterDestroy';
  const final: Action = destroys ? { ...action, confirmName: typed } : action;
  // Previewed with the right name. Otherwise the preview would always be refused until the name is typed.
  const previewed: Action = destroys ? { ...action, confirmName: cluster?.name ?? '' } : action;
  const preview = usePreview(open && operationId === null ? previewed : null);
  const told = useLast(preview.consequence);
  const button = told === null ? null : buttonOf(told, action.kind);
  const wrongName = typed !== '' && cluster !== null && !cluster.name.startsWith(typed);
  const mayRun = preview.consequence?.refusals.length === 0 && !asked && (!destroys || typed === cluster?.name);

  const run = () =>
    started.start(async () => {
      const ledBy = cluster?.leader?.nodeId;
      const begun = await engine().actions.run({ ...final, why: why.trim() || null, consent: told?.consent });
      if (action.kind === 'failover') rememberLeader(begun.operationId, ledBy);
      return begun;
    });
  const close = () => {
    requestedAction.set(null);
  };

  return (
    <Dialog
      open={open}
      onClose={close}
      size={operationId === null ? 'md' : 'lg'}
      title={told?.words.title ?? 'What this would do'}
      description={
        <>
          {name} · <span className="font-mono text-xs">{told?.words.targetId ?? action.clusterId}</span>
        </>
      }
      footer={
        operationId === null ? (
          <>
            {destroys && (
              // In the footer, so that it stays visible above a long list of consequences.
              <div className="mr-auto w-72">
                <TextField
                  label={`Type ${cluster?.name ?? ''} to confirm`}
                  problem={wrongName ? `The cluster is called ${cluster.name}.` : null}
                  value={typed}
                  onChange={(event) => setTyped(event.target.value)}
                />
              </div>
            )}
            <Button onClick={close}>Cancel</Button>
            <Button
              needsEngine
              look={button?.look ?? 'primary'}
              disabled={!mayRun}
              data-testid="preview-run"
              onClick={() => void run()}
            >
              {asked ? 'Starting…' : (button?.run ?? 'Run')}
            </Button>
          </>
        ) : (
          <>
            {operation !== null && isRunning(operation) && (
              <span className="mr-auto text-xs text-faint">This continues if you close the dialog.</span>
            )}
            <Button onClick={close}>Close</Button>
          </>
        )
      }
    >
      <div className="grid gap-3">
        <StartedView started={started} />
        {operationId === null && preview.failure !== null && <FailureNote failure={preview.failure} />}
        {operationId === null && preview.consequence !== null && (
          <ConsequenceView consequence={preview.consequence} cluster={cluster} />
        )}
        {operationId === null && preview.consequence === null && preview.failure === null && (
          <p className="py-8 text-center text-dim">Computing the consequences…</p>
        )}
        {operationId === null && preview.consequence !== null && <WhyField value={why} onChange={setWhy} />}
      </div>
    </Dialog>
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
