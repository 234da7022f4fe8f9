import { useQuery } from '@tanstack/react-query';
import { Undo2 } from 'lucide-react';
import { describeSkippedKeys, type KeyUndoPreviewRequest } from '../../../../../electron/contract/keys/key-undo.ts';
import { engineCalls } from '../../../../state/calls.ts';
import { isAllowed } from '../../../../state/person.ts';
import { Button } from '../../../../ui/button.tsx';
import { useIsNearViewport } from '../../../../ui/use-is-near.ts';
import { formatCount } from '../../../../words/format.ts';

export interface UndoScope extends Pick<KeyUndoPreviewRequest, 'clusterId' | 'prefix' | 'match'> {
  /** null: the cluster cannot be written. */
  readonly onUndo: ((revision: number) => void) | null;
}

/** Offers to undo a revision. With `mayBeUndone`, it asks the cluster whether anything is left to undo. */
export function UndoRevisionButton(props: {
  scope: UndoScope;
  revision: number;
  mayBeUndone: boolean;
  isPrimary?: boolean;
}) {
  const { revision } = props;
  const { onUndo, ...keys } = props.scope;
  const { ref, isNear } = useIsNearViewport<HTMLSpanElement>();
  const { data: preview } = useQuery(
    engineCalls.keys.previewUndo.queryOptions({
      input: { ...keys, target: { kind: 'revisions', spans: [[revision, revision]] }, seen: null },
      enabled: onUndo !== null && props.mayBeUndone && isNear && isAllowed('keys.previewUndo'),
      // Writes and the Refresh button invalidate this query. Scrolling must not.
      staleTime: Number.POSITIVE_INFINITY,
    }),
  );
  return (
    <span ref={ref} className="flex h-7 shrink-0 items-center">
      {preview?.plan.total === 0 ? (
        <span className="text-dim" title={describeSkippedKeys(preview.tallies).join(' ')}>
          Nothing left to undo
        </span>
      ) : (
        <Button
          needs="keys.undo"
          size="sm"
          variant={props.isPrimary ? 'primary' : 'plain'}
          writes="data"
          disabled={onUndo === null}
          aria-label={`Undo revision ${formatCount(revision)}…`}
          onClick={() => onUndo?.(revision)}
        >
          <Undo2 aria-hidden className="size-3.5" /> Undo…
        </Button>
      )}
    </span>
  );
}
