/** Opens a runbook in a dialog. The pages are part of the console, so they need neither a network nor the engine. */
import { BookOpen } from 'lucide-react';
import { lazy, Suspense, useState } from 'react';
import { type Runbook, runbookTitles } from '../../cluster-node/shared/contract/common/runbooks.ts';
import type { Remedy } from '../../electron/contract/model/remedies.ts';
import { createStore, useStore } from '../state/store.ts';
import { cn } from './class-names.ts';

const RunbookDialog = lazy(() => import('./runbook-dialog.tsx'));

/** `isShort`: without the runbook's title. */
export function RunbookLink(props: { runbook: Runbook; className?: string; isShort?: boolean }) {
  const { runbook, className, isShort = false } = props;
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button
        type="button"
        data-testid="runbook-link"
        className={cn('inline-flex items-baseline gap-1 text-left text-accent underline', className)}
        onClick={() => setOpen(true)}
      >
        <BookOpen aria-hidden className="size-3.5 shrink-0 self-center" />
        Runbook{!isShort && `: ${runbookTitles[runbook]}`}
      </button>
      <Suspense>{isOpen && <RunbookDialog first={runbook} onClose={() => setOpen(false)} />}</Suspense>
    </>
  );
}

/** A link for each runbook among the remedies. */
export function RunbookLinks({
  remedies,
  className,
}: {
  remedies?: readonly Remedy[] | undefined;
  className?: string;
}) {
  const runbooks = [...new Set(remedies?.flatMap(({ runbook }) => runbook ?? []))];
  if (runbooks.length === 0) return null;
  return (
    <p className={cn('flex flex-wrap gap-x-4', className)}>
      {runbooks.map((runbook) => (
        <RunbookLink key={runbook} runbook={runbook} />
      ))}
    </p>
  );
}

/** The runbook that a menu or the palette has opened. */
export const openedRunbook = createStore<Runbook | null>(null);

export function OpenedRunbookDialog() {
  const runbook = useStore(openedRunbook);
  return <Suspense>{runbook && <RunbookDialog first={runbook} onClose={() => openedRunbook.set(null)} />}</Suspense>;
}
