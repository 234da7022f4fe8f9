/** Names a deletion above the list, where later changes cannot bury it. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { Trash2, Undo2 } from 'lucide-react';
import type { ComponentProps } from 'react';
import { calls } from '../../../../state/calls.ts';
import { Button } from '../../../../ui/button.tsx';
import { cn } from '../../../../ui/class-names.ts';
import { ChangeSentence } from './change-table.tsx';

export function LargestDeletion(props: {
  clusterId: string;
  prefix: string;
  match: string[] | undefined;
  change: ComponentProps<typeof ChangeSentence>['change'];
  /** null: the cluster cannot be written. */
  onUndo: ((revision: number) => void) | null;
}) {
  const { clusterId, prefix, match, change, onUndo } = props;
  const { revision } = change;
  const { data: preview } = useQuery(
    calls.kv.previewUndo.queryOptions({
      input: onUndo
        ? { clusterId, prefix, match, target: { kind: 'revisions', spans: [[revision, revision]] }, seen: null }
        : skipToken,
    }),
  );
  const isSettled = preview?.plan.total === 0;
  return (
    <div className="flex items-center gap-2 border-b border-line px-3.5 py-2" data-testid="largest-deletion">
      <Trash2 aria-hidden className={cn('size-4 shrink-0', isSettled ? 'text-dim' : 'text-bad')} />
      <p className="min-w-0 flex-1">
        <span className="text-dim">Largest deletion:</span> <ChangeSentence change={change} />
      </p>
      {isSettled ? (
        <span className="shrink-0 text-dim">Nothing is left to undo.</span>
      ) : (
        <Button needsEngine size="sm" look="primary" disabled={!onUndo} onClick={() => onUndo?.(revision)}>
          <Undo2 aria-hidden className="size-3.5" /> Undo…
        </Button>
      )}
    </div>
  );
}
