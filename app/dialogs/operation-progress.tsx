/** The progress and result of an operation: one column per host, one line per step. */
import { Progress } from '@base-ui/react/progress';
import { useMutation } from '@tanstack/react-query';
import { Check, CircleDashed, CircleHelp, Equal, Loader, Minus, X } from 'lucide-react';
import { useEffect } from 'react';
import { formatDuration, pluralizeWithCommas } from '../../cluster-node/shared/contract/common/wording.ts';
import type { Operation, OperationStep } from '../../electron/contract/model/model.ts';
import { roleToStop } from '../../electron/contract/state/operations.ts';
import { isOperationRunning } from '../live/operations.ts';
import { engineCalls } from '../state/calls.ts';
import { useNow } from '../state/clock.ts';
import { createStore } from '../state/store.ts';
import { withLineBreakHints } from '../ui/breakable.tsx';
import { BusyIndicator } from '../ui/busy.tsx';
import { Button } from '../ui/button.tsx';
import { cn } from '../ui/class-names.ts';
import { FailureNote } from '../ui/failure-note.tsx';
import { TextWithInlineCode } from '../ui/prose.tsx';

const ended = new Set<OperationStep['state']>(['succeeded', 'unchanged', 'skipped', 'failed', 'unknown']);

/** These operations examine the hosts first, and only then know most of their steps. */
const DEFAULT_STEPS: Partial<Record<Operation['kind'], number>> = { labUp: 30, clusterCreate: 30, clusterRestore: 30 };

/** Keyed by operation id, so that the dialog and the tray agree. */
const shown = new Map<string, { done: number; ratio: number }>();

export function OperationProgress({ operation }: { operation: Operation }) {
  const now = useNow();
  useWatchedOperation(operation.operationId);
  const groups = Map.groupBy(operation.steps, ({ host }) => host);
  const done = operation.steps.filter(({ state }) => state === 'succeeded' || state === 'unchanged').length;
  const failures = operation.steps.flatMap((step) => (step.failure === null ? [] : [step.failure]));
  const shown =
    operation.failure === null
      ? failures
      : [operation.failure, ...failures.filter((f) => f.message !== operation.failure?.message)];
  return (
    <div className="grid gap-3">
      <div className="flex items-center gap-2.5">
        <StepStateIcon state={operation.state} className="size-4" />
        <span className="font-medium" data-testid="operation-state" aria-live="polite">
          {operation.state}
        </span>
        <span className="ml-auto text-xs text-faint">
          {/* No total: an operation may find further steps as it runs. */}
          {done > 0 && `${pluralizeWithCommas(done, 'step')} done · `}
          {formatDuration(Math.max(0, (operation.endedAtUnixMs ?? now) - operation.startedAtUnixMs))}
        </span>
        {isOperationRunning(operation) && <StopButton operation={operation} />}
      </div>
      <OperationProgressBar operation={operation} />
      {operation.outcome !== null && operation.outcome !== operation.failure?.message && (
        <TextWithInlineCode text={operation.outcome} />
      )}
      {shown.map((failure) => (
        <FailureNote key={`${failure.host} ${failure.step} ${failure.message}`} failure={failure} />
      ))}
      <div className="grid grid-cols-[repeat(auto-fit,minmax(236px,1fr))] gap-2">
        {Array.from(groups, ([host, steps]) => (
          <section
            key={host ?? ''}
            aria-label={host ?? 'cluster'}
            className="min-w-0 rounded-lg border border-line bg-bg px-3 py-2"
          >
            <h3 className="mb-1 text-xs font-semibold text-dim">{host ?? 'the whole cluster'}</h3>
            <ol className="grid gap-1">
              {steps.map((step) => (
                <StepLine key={step.step} step={step} now={operation.endedAtUnixMs ?? now} />
              ))}
            </ol>
          </section>
        ))}
      </div>
    </div>
  );
}

/** The button reports no outcome, because the operation's progress view shows how it ended. */
function StopButton({ operation: { operationId, kind } }: { operation: Operation }) {
  const stop = useMutation(engineCalls.operations.stop.mutationOptions());
  const isAsked = stop.isPending || stop.isSuccess;
  return (
    <Button
      needs={roleToStop(kind)}
      size="sm"
      disabled={isAsked}
      title="Stops the operation at a point from which it can be resumed"
      onClick={() => stop.mutate({ operationId })}
    >
      {isAsked ? 'Stopping…' : 'Stop'}
    </Button>
  );
}

const barTones: Partial<Record<Operation['state'], string>> = {
  failed: 'bg-bad',
  unknown: 'bg-unknown',
  succeeded: 'bg-ok',
};

export function OperationProgressBar({ operation }: { operation: Operation }) {
  const tone = barTones[operation.state] ?? 'bg-accent';
  return (
    <Progress.Root value={Math.round(operationProgressRatio(operation) * 100)} aria-label={operation.title}>
      <Progress.Track className="h-1.5 overflow-hidden rounded-full bg-raise">
        <Progress.Indicator className={cn('h-full rounded-full transition-[width] duration-300', tone)} />
      </Progress.Track>
    </Progress.Root>
  );
}

export function StepLine({ step, now }: { step: OperationStep; now: number }) {
  const detail = 'block break-words whitespace-pre-line text-faint';
  const took = step.startedAtUnixMs === null ? null : Math.max(0, (step.endedAtUnixMs ?? now) - step.startedAtUnixMs);
  return (
    <li
      className={cn('flex items-baseline gap-1.5 text-xs', step.state === 'pending' && 'text-faint')}
      aria-current={step.state === 'running' ? 'step' : undefined}
    >
      <StepStateIcon state={step.state} className="size-3 self-center" />
      <span className="min-w-0 flex-1">
        {step.step}{' '}
        {step.detail !== null &&
          (step.failure ? (
            <TextWithInlineCode className={detail} text={step.detail} />
          ) : (
            <span className={detail}>{withLineBreakHints(step.detail)}</span>
          ))}
      </span>
      <span className="shrink-0 text-xs whitespace-nowrap text-faint">
        {step.progressRatio !== null
          ? `${Math.round(step.progressRatio * 100)} %`
          : took !== null && formatDuration(took)}
      </span>
    </li>
  );
}

/** `operation` null: the engine has not reported it yet. */
export function StartedOperationView({ operation }: { operation: Operation | null }) {
  return operation === null ? (
    <BusyIndicator>Started. Waiting for progress…</BusyIndicator>
  ) : (
    <OperationProgress operation={operation} />
  );
}

const styles = {
  pending: { icon: CircleDashed, tone: 'text-faint' },
  running: { icon: Loader, tone: 'text-accent animate-spin' },
  succeeded: { icon: Check, tone: 'text-ok' },
  unchanged: { icon: Equal, tone: 'text-dim' },
  failed: { icon: X, tone: 'text-bad' },
  unknown: { icon: CircleHelp, tone: 'text-unknown' },
  skipped: { icon: Minus, tone: 'text-faint' },
} as const;

/** An icon for the state of a step or an operation. Screen readers read the state. */
export function StepStateIcon({ state, className }: { state: OperationStep['state']; className?: string }) {
  const { icon: Icon, tone } = styles[state];
  return (
    <>
      <Icon aria-hidden className={cn('size-3.5 shrink-0', tone, className)} strokeWidth={2.4} />
      <span className="sr-only">{state}: </span>
    </>
  );
}

/** Operations that a dialog shows. The tray does not show them a second time. */
export const watchedOperations = createStore<ReadonlySet<string>>(new Set());

/** The operations whose results the tray shows, because no dialog does. Oldest first. */
export const operationsToReport = createStore<readonly string[]>([]);

export function setReported(operationId: string, isReported: boolean): void {
  const others = operationsToReport.get().filter((id) => id !== operationId);
  operationsToReport.set(isReported ? [...others, operationId] : others);
}

/** Marks an operation as watched while the component is mounted. */
export function useWatchedOperation(operationId: string): void {
  useEffect(() => {
    watchedOperations.set(new Set([...watchedOperations.get(), operationId]));
    setReported(operationId, false);
    return () => watchedOperations.set(new Set([...watchedOperations.get()].filter((id) => id !== operationId)));
  }, [operationId]);
}

/**
 * How far the bar of an operation is filled. An operation learns its steps as it goes, so the share of finished steps can
 * fall. The bar must not: each finished step fills its share of what is still empty.
 */
export function operationProgressRatio({ operationId, kind, state, steps }: Operation): number {
  if (state !== 'pending' && state !== 'running') {
    shown.delete(operationId);
    return 1;
  }
  const before = shown.get(operationId) ?? { done: 0, ratio: 0 };
  const done = steps.reduce((sum, step) => sum + (ended.has(step.state) ? 1 : (step.progressRatio ?? 0)), 0);
  if (done <= before.done) return before.ratio;
  // Half a step stays empty while the operation runs, because more may follow.
  const left = Math.max(steps.length + 0.5, DEFAULT_STEPS[kind] ?? 0) - before.done;
  const ratio = before.ratio + ((1 - before.ratio) * (done - before.done)) / left;
  shown.set(operationId, { done, ratio });
  return ratio;
}
