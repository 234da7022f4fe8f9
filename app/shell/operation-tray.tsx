/** Running operations, one line each, below the screen, and then their results. The audit log has all results. */
import { X } from 'lucide-react';
import { useEffect } from 'react';
import { formatDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView, Operation } from '../../electron/contract/model/model.ts';
import {
  dismissBackgroundFailure,
  type BackgroundFailure,
  backgroundFailures,
} from '../dialogs/background-failures.ts';
import {
  OperationProgressBar,
  operationsToReport,
  setReported,
  StepStateIcon,
  watchedOperations,
} from '../dialogs/operation-progress.tsx';
import { openDialog } from '../dialogs/requests.ts';
import { fleetStore } from '../live/fleet.ts';
import { isOperationRunning, useOperations } from '../live/operations.ts';
import { useDerivedFromNow, useNow } from '../state/clock.ts';
import { useStore } from '../state/store.ts';
import { Button } from '../ui/button.tsx';
import { FailureNote } from '../ui/failure-note.tsx';
import { IconActionButton } from '../ui/icon-action.tsx';
import { TextWithInlineCode } from '../ui/prose.tsx';

const RESULT_SHOWN_MS = 15_000;

export function OperationTray() {
  const snapshot = useStore(fleetStore);
  const watched = useStore(watchedOperations);
  const late = useStore(backgroundFailures);
  const unwatched = useOperations().filter(({ operationId }) => !watched.has(operationId));
  const ended = useStore(operationsToReport).flatMap((id) =>
    unwatched.filter((one) => one.operationId === id && !isOperationRunning(one)),
  );
  return (
    <section
      aria-label="Operations"
      aria-live="polite"
      className="col-start-2 max-h-[30vh] overflow-y-auto not-empty:border-t not-empty:border-edge"
      data-testid="operation-tray"
    >
      {late.map((failure) => (
        <LateResult key={failure.id} {...failure} />
      ))}
      {ended.map((operation) => (
        <Result key={operation.operationId} operation={operation} />
      ))}
      {unwatched.filter(isOperationRunning).map((operation) => (
        <Progress
          key={operation.operationId}
          operation={operation}
          cluster={snapshot?.clusters.find(({ clusterId }) => clusterId === operation.clusterId) ?? null}
        />
      ))}
    </section>
  );
}

function Progress({ operation, cluster }: { operation: Operation; cluster: ClusterView | null }) {
  const { operationId, title, state, steps } = operation;
  const step = steps.find((one) => one.state === 'running')?.step;
  useEffect(() => {
    // A screen may have begun to watch it in the same render.
    if (!watchedOperations.get().has(operationId)) setReported(operationId, true);
  }, [operationId]);
  return (
    <article className="flex items-center gap-3 border-line bg-panel px-5 py-1.5 not-first:border-t">
      <StepStateIcon state={state} className="size-4" />
      <p className="name min-w-0 flex-1 [overflow-wrap:anywhere]">
        <Title title={title} clusterName={cluster?.name} />
        <span className="text-dim"> · {step ?? state}</span>
      </p>
      <div className="w-40">
        <OperationProgressBar operation={operation} />
      </div>
      <span className="whitespace-nowrap text-dim">
        <Running operation={operation} />
      </span>
      <Button
        variant="ghost"
        size="sm"
        onClick={() => openDialog({ kind: 'operation', operationId })}
        aria-label={`Steps of ${title}`}
      >
        Steps
      </Button>
    </article>
  );
}

/** The result of an operation that ended without an open dialog. A failure stays until it is dismissed. */
function Result({ operation }: { operation: Operation }) {
  const { operationId, title, state, outcome, failure, endedAtUnixMs } = operation;
  const isRecent = useDerivedFromNow((now) => now - (endedAtUnixMs ?? 0) < RESULT_SHOWN_MS);
  if (!isRecent && state !== 'failed' && state !== 'unknown') return null;
  return (
    <article
      data-testid="operation-result"
      className="flex items-center gap-3 border-line bg-panel px-5 py-1 not-first:border-t"
    >
      <StepStateIcon state={state} className="size-4" />
      <p className="name min-w-0 flex-1 [overflow-wrap:anywhere]">
        <b className="font-semibold">{title}</b> · <TextWithInlineCode text={outcome ?? failure?.message ?? state} />
      </p>
      <IconActionButton icon={X} label={`Dismiss ${title}`} onClick={() => setReported(operationId, false)} />
    </article>
  );
}

/** Names the cluster once. */
function Title({ title, clusterName }: { title: string; clusterName: string | null | undefined }) {
  return (
    <>
      <b className="font-semibold">{title}</b>
      {clusterName && !title.split(' ').includes(clusterName) && <span className="text-dim"> in {clusterName}</span>}
    </>
  );
}

function LateResult({ id, title, clusterName, error }: BackgroundFailure) {
  return (
    <article className="grid grid-cols-[minmax(0,1fr)_auto] items-center gap-x-3 border-line bg-panel px-5 py-1.5 not-first:border-t">
      <p className="name line-clamp-2 [overflow-wrap:anywhere]">
        <Title title={title} clusterName={clusterName} />
      </p>
      <IconActionButton icon={X} label={`Dismiss ${title}`} onClick={() => dismissBackgroundFailure(id)} />
      <FailureNote failure={error} className="col-span-full" />
    </article>
  );
}

function Running({ operation }: { operation: Operation }) {
  const now = useNow();
  return formatDuration(Math.max(0, now - operation.startedAtUnixMs));
}
