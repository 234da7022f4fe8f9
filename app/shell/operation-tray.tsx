/** Running operations, one line each, below the screen. Finished ones are in a drawer that the sidebar opens. */
import { X } from 'lucide-react';
import { useState } from 'react';
import { formatDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView, Operation } from '../../electron/contract/model.ts';
import { dismissLateFailure, type LateFailure, lateFailures } from '../actions/late-failures.ts';
import { ProgressBar, StepMark, watchedOperations } from '../actions/operation-progress.tsx';
import { openDialog, ask } from '../actions/requests.ts';
import { undoOf } from '../actions/undo.ts';
import { fleet } from '../live/fleet.ts';
import { isRunning, useOperations } from '../live/operations.ts';
import { engineNow, useNow } from '../state/clock.ts';
import { createStore, useStore } from '../state/store.ts';
import { Button } from '../ui/button.tsx';
import { cn } from '../ui/class-names.ts';
import { FailureNote } from '../ui/failure-note.tsx';
import { formatClock } from '../words/format.ts';
import { failuresAfter, sayHow } from './results.ts';

const drawerOpen = createStore(false);

/** Counts the failures since the window or the drawer was last opened. */
export function DrawerButton() {
  const isOpen = useStore(drawerOpen);
  const finished = useOperations().filter((one) => !isRunning(one));
  const [seenAtUnixMs, setSeenAt] = useState(engineNow);
  const failures = isOpen ? 0 : failuresAfter(finished, seenAtUnixMs);
  if (finished.length === 0) return null;
  const toggle = () => {
    drawerOpen.set(!isOpen);
    setSeenAt(engineNow());
  };
  return (
    <Button
      look="ghost"
      className="w-full justify-between px-2 font-normal aria-expanded:bg-raise"
      aria-expanded={isOpen}
      data-testid="finished-operations"
      onClick={toggle}
    >
      Finished operations
      <span aria-live="polite" className={cn('text-xs', failures > 0 ? 'font-semibold text-bad' : 'text-faint')}>
        {failures > 0 ? `${failures} failed` : finished.length}
      </span>
    </Button>
  );
}

export function OperationTray() {
  const snapshot = useStore(fleet);
  const watched = useStore(watchedOperations);
  const late = useStore(lateFailures);
  const isOpen = useStore(drawerOpen);
  const results = useOperations().filter((one) => isOpen || isRunning(one));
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
      {results
        .filter(({ operationId }) => !watched.has(operationId))
        .map((operation) => (
          <Result
            key={operation.operationId}
            operation={operation}
            cluster={snapshot?.clusters.find(({ clusterId }) => clusterId === operation.clusterId) ?? null}
            isNewest={operation === results[0]}
          />
        ))}
    </section>
  );
}

function Result(props: { operation: Operation; cluster: ClusterView | null; isNewest: boolean }) {
  const { operation, cluster, isNewest } = props;
  const { operationId, title, state, endedAtUnixMs } = operation;
  const undo = isNewest ? undoOf(operation, cluster) : null;
  const running = isRunning(operation);
  return (
    <article
      className={cn(
        'flex items-center gap-3 border-line bg-panel px-5 py-1.5 not-first:border-t',
        state === 'failed' && 'bg-badwash',
      )}
    >
      <StepMark state={state} className="size-4" />
      <p className="name min-w-0 flex-1 [overflow-wrap:anywhere]">
        <Title title={title} clusterName={cluster?.name} />
        <span className="text-dim"> · {sayHow(operation)}</span>
      </p>
      {running && (
        <div className="w-40">
          <ProgressBar operation={operation} />
        </div>
      )}
      <span className="text-xs whitespace-nowrap text-dim">
        {endedAtUnixMs === null ? <Running operation={operation} /> : formatClock(endedAtUnixMs)}
      </span>
      {undo !== null && (
        <Button needsEngine size="sm" onClick={() => ask(undo.action)}>
          {undo.label}…
        </Button>
      )}
      <Button
        look="ghost"
        size="sm"
        onClick={() => openDialog({ kind: 'operation', operationId })}
        aria-label={`Steps of ${title}`}
      >
        Steps
      </Button>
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

function LateResult({ id, title, clusterName, error }: LateFailure) {
  return (
    <article className="grid grid-cols-[minmax(0,1fr)_auto] items-center gap-x-3 border-line bg-panel px-5 py-1.5 not-first:border-t">
      <p className="name line-clamp-2 [overflow-wrap:anywhere]">
        <Title title={title} clusterName={clusterName} />
      </p>
      <Button look="ghost" size="icon" aria-label={`Dismiss ${title}`} onClick={() => dismissLateFailure(id)}>
        <X aria-hidden className="size-3.5" />
      </Button>
      <FailureNote failure={error} className="col-span-full" />
    </article>
  );
}

function Running({ operation }: { operation: Operation }) {
  const now = useNow();
  return formatDuration(Math.max(0, now - operation.startedAtUnixMs));
}
