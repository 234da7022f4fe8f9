/** The state of a `ChangeDialog`: its phase, its preview, the operator's answers and the run. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useId, useLayoutEffect, useReducer, useState } from 'react';
import { useOperation } from '../../live/operations.ts';
import { debouncedQuery } from '../../state/calls.ts';
import { isAllowed } from '../../state/person.ts';
import { useForm } from '../../ui/use-form.ts';
import { type ChangeLabel, useChangeMutation } from '../background-failures.ts';
import { setReported } from '../operation-progress.tsx';
import { useAnswers } from '../questions.tsx';
import type { Agreed, AnyPreview, ChangeDialogProps, ChangePreviewConfig, Terms } from './options.ts';

/**
 * - `form`: only the form, whose button leads to the preview.
 * - `review`: the preview and the questions. It lasts until the engine has taken the change.
 * - `running`: this window drives the run, which the operator can stop.
 * - `result`: the operation, or what the run has returned.
 * - `closed`: the operation has succeeded, and the tray reports it.
 */
type ChangePhase = 'form' | 'review' | 'running' | 'result' | 'closed';

export type Change<Order, Shown extends AnyPreview, Result> = ReturnType<typeof useChange<Order, Shown, Result>>;

const TYPING_MS = 250;
const AGAIN_MS = 2000;

export function useChange<Order, Shown extends AnyPreview, Result>(options: ChangeDialogProps<Order, Shown, Result>) {
  const { order, preview, cluster, onClose, running, result = {} } = options;
  const { isDone = () => true } = result;
  const dialogId = useId();
  const why = useForm({ why: '' }).field('why');
  const [hasLeftForm, setLeftForm] = useState(false);
  const [round, previewAgain] = useReducer((count: number) => count + 1, 0);
  const sending = useChangeMutation({
    mutationFn: (sent: Agreed<Shown> & ChangeLabel & { order: Order }) => options.run(sent.order, sent),
    onSuccess: (returned) => {
      if (!isDone(returned)) previewAgain();
      else if (result.onDone) result.onDone(returned);
      else if (!result.render && operationIdOf(returned) === null) onClose();
    },
    onError: () => preview && previewAgain(),
  });
  const sent = sending.isSuccess && isDone(sending.data) ? sending : null;
  const operationId = operationIdOf(sent?.data);
  const operation = useOperation(operationId);

  const phaseNow = (): ChangePhase => {
    if (result.closesOnSuccess && operation?.state === 'succeeded' && !operation.remedies?.length) return 'closed';
    if (sent !== null && (operationId !== null || result.render)) return 'result';
    if (sending.isPending && running?.onStop) return 'running';
    return preview?.button && !hasLeftForm ? 'form' : 'review';
  };
  const phase = phaseNow();
  useLayoutEffect(() => {
    if (phase !== 'closed') return;
    if (operationId !== null) setReported(operationId, true);
    onClose();
  }, [phase, onClose, operationId]);

  // A changed request or a new preview needs a new confirmation.
  const subject = JSON.stringify([dialogId, round, order]);
  const isSent = sent !== null || sending.isPending;
  const isPreviewed = phase !== 'form' && isAllowed(options.terms?.needs);
  const asked = usePreviewOf(isPreviewed ? order : null, preview, { subject, enabled: !isSent });
  const shown = isSent ? sending.variables?.shown : asked.shown;
  const terms: Terms = { ...options, ...options.terms, ...(shown !== undefined && preview?.terms?.(shown)) };
  const { answers, fields: questions } = useAnswers(terms, subject);

  const startOver = () => {
    sending.reset();
    previewAgain();
  };
  return {
    options,
    phase,
    subject,
    terms,
    asked,
    shown,
    answers,
    questions,
    why,
    hasLeftForm,
    startOver,
    sending,
    sent,
    isSent,
    operationId,
    operation,
    leaveForm: () => setLeftForm(true),
    backToForm: () => {
      startOver();
      setLeftForm(false);
    },
    send: (agreedOrder: Order) => {
      const agreed = { ...answers, shown: shown as Shown, why: why.value.trim() || null };
      sending.mutate({ ...agreed, order: agreedOrder, title: terms.title, clusterName: cluster?.clusterName });
    },
  };
}

const operationIdOf = (result: unknown) => (result as { operationId?: string } | undefined)?.operationId ?? null;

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
