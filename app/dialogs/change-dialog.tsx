/**
 * The frame of every dialog that changes something: a form builds an order, the engine previews it, the operator agrees,
 * and it runs. `run` gets the preview that is on the screen. A change to a cluster or a host uses `RequestDialog`.
 */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { type ComponentProps, type ReactNode, useLayoutEffect, useId, useReducer, useState } from 'react';
import type { Failure } from '../../electron/contract/model/model.ts';
import { isOperationRunning, useOperation } from '../live/operations.ts';
import { debouncedQuery } from '../state/calls.ts';
import { failureOf } from '../state/failure.ts';
import { isAllowed, type Need } from '../state/person.ts';
import { BusyIndicator } from '../ui/busy.tsx';
import type { Button } from '../ui/button.tsx';
import { Dialog, type DialogButton } from '../ui/dialog.tsx';
import { FailureNote } from '../ui/failure-note.tsx';
import { TextField } from '../ui/field.tsx';
import { Form } from '../ui/form.tsx';
import { type FormFields, useForm } from '../ui/use-form.ts';
import { INCOMPLETE_FORM, REFUSED_CHANGE, roleObstacle } from '../words/obstacles.ts';
import { type ChangeLabel, useChangeMutation } from './background-failures.ts';
import { setReported, StartedOperationView } from './operation-progress.tsx';
import { type Answers, areAnswered, type Questions, useAnswers } from './questions.tsx';

/** What the operator is asked. A preview may override each of these. */
interface Terms extends Questions {
  readonly title: string;
  /** Default: the cluster's name. */
  readonly description?: ReactNode;
  /** Text of the button that runs the change. */
  readonly verb: string;
  readonly variant?: ComponentProps<typeof Button>['variant'];
  readonly size?: ComponentProps<typeof Dialog>['size'];
  /** Shown beside the buttons. */
  readonly note?: string;
  /** Why the change cannot run. A preview's `refusals` keep it from running too. */
  readonly obstacle?: string | false;
  /** If the person's role lacks this, the dialog says so, and neither previews nor runs. */
  readonly needs?: Need | undefined;
  /** The audit keeps a reason for this change. */
  readonly asksWhy?: boolean;
}

type AnyPreview = (object & { readonly refusals?: readonly string[] | undefined }) | undefined;

export interface ChangePreviewConfig<Order, Shown> {
  readonly ask: (order: Order, options: { signal: AbortSignal }) => Promise<Shown>;
  readonly render: (shown: Shown) => ReactNode;
  readonly terms?: (shown: Shown) => Partial<Terms>;
  readonly busy?: string;
  /** The button that leads from the form to the preview. Without it, the preview stands below the form. */
  readonly button?: { label: string; testId?: string } | undefined;
  /** Whether the preview refreshes as the operator types, or as the cluster's state changes. */
  readonly follows?: 'typing' | 'cluster';
}

interface Agreed<Shown> extends Answers {
  readonly shown: Shown;
  readonly why: string | null;
}

/** The cluster that a change concerns. */
export interface TargetCluster {
  readonly clusterId: string;
  readonly clusterName: string;
}

export interface ChangeDialogProps<Order, Shown, Result> extends Terms {
  readonly onClose: () => void;
  readonly cluster?: TargetCluster;
  readonly closeLabel?: string | undefined;
  /** The test id of the button that runs the change. */
  readonly testId?: string;

  /** The form. */
  readonly children?: ReactNode;
  readonly formButton?: DialogButton;
  /** Enter runs the change. Do not set this for a disruptive change without input: a repeated Enter would skip its preview. */
  readonly runsOnEnter?: boolean;
  /** The request built from the form. null: a field is missing or wrong. */
  readonly order: Order | null;
  readonly preview?: ChangePreviewConfig<NoInfer<Order>, Shown>;

  /** If the result has an `operationId`, the dialog follows that operation. Otherwise it closes, unless `renderResult` is set. */
  readonly run: (order: Order, agreed: Agreed<Shown>) => Promise<Result>;
  /** Shown while `run` is under way. */
  readonly progress?: ReactNode;
  /** Stops a run that this window drives, and that cannot continue without the dialog. Such a run shows only `progress`. */
  readonly onStop?: () => void;
  /** Shown below a failure of the preview or the run. */
  readonly renderRemedy?: (failure: Failure, startOver: () => void) => ReactNode;
  /** Text of the button that previews again after the operation has failed. */
  readonly retry?: string;

  /** For an operation whose effect is visible on the screen behind the dialog. The tray then shows its result. */
  readonly closesOnSuccess?: boolean;
  /** false: the dialog stays at its form, with a new preview. */
  readonly isDone?: (result: Result) => boolean;
  /** Called in place of `onClose` after success. */
  readonly onDone?: (result: Result) => void;
  /** These two are shown after success. */
  readonly renderResult?: (result: Result, shown: Shown) => ReactNode;
  readonly resultButtons?: (result: Result, actions: { startOver: () => void; repeat: () => void }) => DialogButton[];
}

const TYPING_MS = 250;
const AGAIN_MS = 2000;

export function ChangeDialog<Order, Result, Shown extends AnyPreview = undefined>(
  props: ChangeDialogProps<Order, Shown, Result>,
) {
  const { order, preview, cluster, onClose, onStop, isDone = () => true } = props;
  const formId = useId();
  const why = useForm({ why: '' }).field('why');
  const [hasLeftForm, setLeftForm] = useState(false);
  const [round, previewAgain] = useReducer((count: number) => count + 1, 0);
  const sending = useChangeMutation({
    mutationFn: (sent: Agreed<Shown> & ChangeLabel & { order: Order }) => props.run(sent.order, sent),
    onSuccess: (result) => {
      if (!isDone(result)) previewAgain();
      else if (props.onDone) props.onDone(result);
      else if (!props.renderResult && operationIdOf(result) === null) onClose();
    },
    onError: () => preview && previewAgain(),
  });
  const { isPending } = sending;
  const sent = sending.isSuccess && isDone(sending.data) ? sending : null;
  const operationId = operationIdOf(sent?.data);
  const operation = useOperation(operationId);
  const isOver = props.closesOnSuccess === true && operation?.state === 'succeeded' && !operation.remedies?.length;
  useLayoutEffect(() => {
    if (!isOver) return;
    if (operationId !== null) setReported(operationId, true);
    onClose();
  }, [isOver, onClose, operationId]);
  const isFormOnly = preview?.button !== undefined && !hasLeftForm;
  const isOpenToChange = sent === null && !isPending;

  // A changed request or a new preview needs a new confirmation.
  const subject = JSON.stringify([formId, round, order]);
  const asked = usePreviewOf(isFormOnly || !isAllowed(props.needs) ? null : order, preview, {
    subject,
    enabled: isOpenToChange,
  });
  const shown = isOpenToChange ? asked.shown : sending.variables?.shown;
  const terms: Terms = { ...props, ...(shown !== undefined && preview?.terms?.(shown)) };
  const { answers, fields } = useAnswers(terms, subject);
  const isPossible = preview === undefined || (shown !== undefined && !isRefused(shown));
  const obstacle =
    (isRefused(shown) && REFUSED_CHANGE) ||
    roleObstacle('This change', terms.needs) ||
    terms.obstacle ||
    (order === null && INCOMPLETE_FORM) ||
    (isPossible && !areAnswered(terms, answers) && 'Confirm the change above.');
  const mayRun = isOpenToChange && isPossible && !asked.isOutdated && !obstacle;

  const run = () => {
    if (!mayRun || order === null) return;
    const agreed = { ...answers, shown: shown as Shown, why: why.value.trim() || null };
    sending.mutate({ ...agreed, order, title: terms.title, clusterName: cluster?.clusterName });
  };
  const startOver = () => {
    sending.reset();
    previewAgain();
  };
  const back: DialogButton = hasLeftForm &&
    preview?.button && {
      label: 'Back',
      isAside: true,
      disabled: isPending,
      onClick: () => {
        startOver();
        setLeftForm(false);
      },
    };
  const close = (label: string) => ({ label: props.closeLabel ?? label, onClick: onClose });
  const frame = {
    open: true,
    title: terms.title,
    description: terms.description ?? (cluster && `Cluster ${cluster.clusterName}`),
  };

  if (isOver) return null;
  if (sent !== null && (operationId !== null || props.renderResult)) {
    const hasSucceeded = operationId === null || operation?.state === 'succeeded';
    const hasFailed = operation !== null && !isOperationRunning(operation) && !hasSucceeded;
    const repeat = () => sending.mutate(sent.variables);
    return (
      <Dialog
        {...frame}
        onClose={onClose}
        size={operationId === null || terms.size === 'xl' ? terms.size : 'lg'}
        note={!hasSucceeded && !hasFailed && CONTINUES}
        buttons={[
          hasFailed && back,
          close(operationId === null ? 'Done' : 'Close'),
          hasFailed && props.retry !== undefined && { label: props.retry, variant: 'primary', onClick: startOver },
          ...((hasSucceeded && props.resultButtons?.(sent.data, { startOver, repeat })) || []),
        ]}
      >
        <div className={column}>
          {operationId !== null && <StartedOperationView operation={operation} />}
          {hasSucceeded && props.renderResult?.(sent.data, sent.variables.shown)}
        </div>
      </Dialog>
    );
  }

  const failure = sending.error ?? asked.error;
  const remedy = failure && props.renderRemedy?.(failureOf(failure), startOver);
  const stop = isPending ? onStop : undefined;
  const mayAskAgain = preview?.follows !== 'cluster' && (hasLeftForm || asked.error !== null || isRefused(shown));
  const main: DialogButton = isFormOnly
    ? preview.button && {
        ...preview.button,
        variant: 'primary',
        obstacle: order === null && (terms.obstacle || INCOMPLETE_FORM),
        onClick: () => setLeftForm(true),
      }
    : {
        label: isPending ? 'Working…' : terms.verb,
        variant: terms.variant ?? 'primary',
        disabled: !mayRun,
        obstacle: isOpenToChange && obstacle,
        testId: props.testId ?? 'work-run',
        // The second click of a double click was meant for the button that stood here before.
        ...(props.runsOnEnter ? { type: 'submit', form: formId } : { onClick: ({ detail }) => detail < 2 && run() }),
      };
  return (
    <Dialog
      {...frame}
      onClose={stop ?? onClose}
      size={terms.size}
      note={stop ? 'The operation stops if you close or reload the window.' : isPending ? CONTINUES : terms.note}
      aboveButtons={isPossible && fields}
      buttons={[
        hasLeftForm ? back : props.formButton && { disabled: isPending, ...props.formButton, isAside: true },
        stop ? { label: 'Stop', onClick: stop } : close(isPending || sending.isError ? 'Close' : 'Cancel'),
        mayAskAgain && {
          label: 'Check again',
          needsEngine: true,
          disabled: asked.isBusy || isPending,
          onClick: startOver,
        },
        main && { ...main, needsEngine: true },
      ]}
    >
      <div className={column}>
        <FailureNote failure={sending.error} />
        {sending.error !== null && remedy}
        {props.runsOnEnter ? (
          <Form id={formId} className={column} onSubmit={run}>
            {props.children}
          </Form>
        ) : (
          !hasLeftForm && !stop && props.children
        )}
        {asked.isBusy && (
          <BusyIndicator className="justify-center py-8">
            {preview?.busy ?? 'Checking without making changes…'}
          </BusyIndicator>
        )}
        <FailureNote failure={asked.error} />
        {sending.error === null && remedy}
        {shown !== undefined && !stop && preview?.render(shown)}
        {isPending && props.progress}
        {terms.asksWhy && isPossible && !stop && <WhyField form={formId} {...why} />}
      </div>
    </Dialog>
  );
}

const CONTINUES = 'The operation continues if you close the dialog.';
const column = 'grid grid-cols-[minmax(0,1fr)] gap-3';

const operationIdOf = (result: unknown) => (result as { operationId?: string } | undefined)?.operationId ?? null;
const isRefused = (shown: AnyPreview) => Boolean(shown?.refusals?.length);

/** `isOutdated`: the displayed preview belongs to earlier input. */
function usePreviewOf<Order, Shown>(
  order: Order | null,
  preview: ChangePreviewConfig<Order, Shown> | undefined,
  { subject, enabled }: { subject: string; enabled: boolean },
) {
  const isWanted = order !== null && preview !== undefined;
  const isTyped = preview?.follows === 'typing';
  const { data, error, isPlaceholderData } = useQuery(
    debouncedQuery(isTyped ? TYPING_MS : 0, {
      queryKey: ['preview', subject],
      queryFn: async ({ signal }: { signal: AbortSignal }) => ({
        shown: isWanted ? await preview.ask(order, { signal }) : undefined,
      }),
      enabled: enabled && isWanted,
      structuralSharing: false,
      ...(isTyped && { placeholderData: keepPreviousData }),
      ...(preview?.follows === 'cluster' && { refetchInterval: AGAIN_MS }),
    }),
  );
  const shown = isWanted && error === null ? data?.shown : undefined;
  return { shown, error, isOutdated: isPlaceholderData, isBusy: enabled && isWanted && !error && shown === undefined };
}

function WhyField(field: ReturnType<FormFields<{ why: string }>['field']> & { form: string }) {
  return (
    <TextField
      label="Reason (optional, saved in the audit log)"
      placeholder="ticket 4711"
      maxLength={500}
      className="max-w-md"
      {...field}
    />
  );
}
