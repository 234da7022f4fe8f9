/** The body and the buttons of a `ChangeDialog` in each of its phases. */
import { useEffect, useRef } from 'react';
import { isOperationRunning } from '../../live/operations.ts';
import { failureOf } from '../../state/failure.ts';
import { useEngineConnected } from '../../state/connection.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { type DialogButton, DialogContent } from '../../ui/dialog.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextField } from '../../ui/field.tsx';
import { INCOMPLETE_FORM, REFUSED_CHANGE, roleObstacle } from '../../words/obstacles.ts';
import { StartedOperationView } from '../operation-progress.tsx';
import { areAnswered } from '../questions.tsx';
import type { AnyPreview } from './options.ts';
import type { Change } from './use-change.ts';

interface PhaseProps<Order, Shown extends AnyPreview, Result> {
  readonly change: Change<Order, Shown, Result>;
}

const CONTINUES = 'The operation continues if you close the dialog.';
const column = 'grid grid-cols-[minmax(0,1fr)] gap-3';

export function FormPhase<Order, Shown extends AnyPreview, Result>({ change }: PhaseProps<Order, Shown, Result>) {
  const { options, terms, leaveForm } = change;
  const { order, preview, formButton } = options;
  const obstacle = order === null && (terms.obstacle || INCOMPLETE_FORM);
  return (
    <DialogContent
      note={terms.note}
      onEnter={obstacle ? undefined : leaveForm}
      buttons={[
        formButton && { ...formButton, isAside: true },
        closeButton(change, 'Cancel'),
        preview?.button && { ...preview.button, variant: 'primary', needsEngine: true, obstacle, onClick: leaveForm },
      ]}
    >
      <div className={column}>{options.children}</div>
    </DialogContent>
  );
}

export function ReviewPhase<Order, Shown extends AnyPreview, Result>({ change }: PhaseProps<Order, Shown, Result>) {
  const { options, terms, asked, shown, sending, isSent, hasLeftForm, startOver } = change;
  const { order, preview, formButton } = options;
  const { isPending } = sending;
  const isRefused = Boolean(shown?.refusals?.length);
  const isPossible = preview === undefined || (shown !== undefined && !isRefused);
  const obstacle =
    (isRefused && REFUSED_CHANGE) ||
    roleObstacle('This change', terms.needs) ||
    terms.obstacle ||
    (order === null && INCOMPLETE_FORM) ||
    (isPossible && !areAnswered(terms, change.answers) && 'Confirm the change above.');
  const mayRun = useEngineConnected() && !isSent && isPossible && !asked.isOutdated && !obstacle;
  const run = () => mayRun && order !== null && change.send(order);
  const onEnter = useEnterAfterPreview(change, run);
  const failure = sending.error ?? asked.error;
  const remedy = failure && options.result?.renderRemedy?.(failureOf(failure), startOver);
  const mayAskAgain = preview?.follows !== 'cluster' && (hasLeftForm || asked.error !== null || isRefused);
  return (
    <DialogContent
      note={isPending ? CONTINUES : terms.note}
      onEnter={terms.runsOnEnter || terms.confirm ? onEnter : undefined}
      aboveButtons={
        isPossible && (
          <>
            {terms.asksWhy && (
              <TextField
                label="Reason (optional, saved in the audit log)"
                placeholder="ticket 4711"
                maxLength={500}
                className="max-w-md"
                {...change.why}
              />
            )}
            {change.questions}
          </>
        )
      }
      buttons={[
        hasLeftForm ? backButton(change) : formButton && { disabled: isPending, ...formButton, isAside: true },
        closeButton(change, isPending || sending.isError ? 'Close' : 'Cancel'),
        mayAskAgain && {
          label: 'Check again',
          needsEngine: true,
          disabled: asked.isBusy || isPending,
          onClick: startOver,
        },
        {
          label: isPending ? 'Working…' : terms.verb,
          variant: terms.variant ?? 'primary',
          needsEngine: true,
          disabled: !mayRun,
          obstacle: !isSent && obstacle,
          testId: options.testId ?? 'work-run',
          onClick: run,
        },
      ]}
    >
      <div className={column}>
        <FailureNote failure={sending.error} />
        {sending.error !== null && remedy}
        {!hasLeftForm && options.children}
        {asked.isBusy && (
          <BusyIndicator className="justify-center py-8">
            {preview?.busy ?? 'Checking without making changes…'}
          </BusyIndicator>
        )}
        <FailureNote failure={asked.error} />
        {sending.error === null && remedy}
        {shown !== undefined && preview?.render(shown)}
        {isPending && options.running?.progress}
      </div>
    </DialogContent>
  );
}

/** An Enter that comes before the preview of the typed input waits for it. It is dropped if that preview has a warning. */
function useEnterAfterPreview<Order, Shown extends AnyPreview, Result>(
  { subject, asked, shown }: Change<Order, Shown, Result>,
  run: () => void,
): () => void {
  const enteredFor = useRef<string>(null);
  const isWaiting = asked.isBusy || asked.isOutdated;
  useEffect(() => {
    if (isWaiting && enteredFor.current === subject) return;
    const isEntered = enteredFor.current === subject;
    enteredFor.current = null;
    if (isEntered && !shown?.warnings?.length) run();
  });
  return () => {
    if (isWaiting) enteredFor.current = subject;
    else run();
  };
}

export function RunningPhase<Order, Shown extends AnyPreview, Result>({ change }: PhaseProps<Order, Shown, Result>) {
  const { running } = change.options;
  return (
    <DialogContent
      note="The operation stops if you close or reload the window."
      buttons={[{ label: 'Stop', onClick: running?.onStop }]}
    >
      <div className={column}>{running?.progress}</div>
    </DialogContent>
  );
}

export function ResultPhase<Order, Shown extends AnyPreview, Result>({ change }: PhaseProps<Order, Shown, Result>) {
  const { options, sent, operationId, operation, startOver } = change;
  if (sent === null) return null;
  const { render, buttons, retry } = options.result ?? {};
  const hasSucceeded = operationId === null || operation?.state === 'succeeded';
  const hasFailed = operation !== null && !isOperationRunning(operation) && !hasSucceeded;
  const repeat = () => sent.mutate(sent.variables);
  return (
    <DialogContent
      note={!hasSucceeded && !hasFailed && CONTINUES}
      buttons={[
        hasFailed && backButton(change),
        closeButton(change, operationId === null ? 'Done' : 'Close'),
        hasFailed && retry !== undefined && { label: retry, variant: 'primary', onClick: startOver },
        ...((hasSucceeded && buttons?.(sent.data, { startOver, repeat })) || []),
      ]}
    >
      <div className={column}>
        {operationId !== null && <StartedOperationView operation={operation} />}
        {hasSucceeded && render?.(sent.data, sent.variables.shown)}
      </div>
    </DialogContent>
  );
}

function closeButton<Order, Shown extends AnyPreview, Result>(
  { terms, options }: Change<Order, Shown, Result>,
  label: string,
): DialogButton {
  return { label: terms.closeLabel ?? label, onClick: options.onClose };
}

function backButton<Order, Shown extends AnyPreview, Result>(change: Change<Order, Shown, Result>): DialogButton {
  const { hasLeftForm, options, sending, backToForm } = change;
  return (
    hasLeftForm &&
    options.preview?.button && { label: 'Back', isAside: true, disabled: sending.isPending, onClick: backToForm }
  );
}
