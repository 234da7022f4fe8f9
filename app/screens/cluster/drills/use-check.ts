/** Asks the engine about a drill while it is typed, and again when the cluster changes. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useMemo } from 'react';
import type { DrillPreview, DrillInput } from '../../../../electron/contract/drills/drills.ts';
import type { ClusterView, Failure } from '../../../../electron/contract/model/model.ts';
import { isOperationRunning, useOperations } from '../../../live/operations.ts';
import { engineCalls, debouncedQuery } from '../../../state/calls.ts';
import { failureOf } from '../../../state/failure.ts';
import type { EditorDiagnostic } from './drill-editor.tsx';

const TYPING_MS = 300;

export interface DrillValidation {
  /** The latest result stays until the next one arrives. false: it is about an earlier text. */
  readonly isCurrent: boolean;
  readonly preview: DrillPreview | null;
  readonly failure: Failure | null;
  readonly marks: readonly EditorDiagnostic[];
}

export function useDrillValidation(given: DrillInput, { health }: ClusterView): DrillValidation {
  const running = useOperations().filter(isOperationRunning).length;
  const { data } = useQuery(
    debouncedQuery(TYPING_MS, {
      queryKey: [...engineCalls.drills.check.queryKey({ input: given }), health.headline, health.detail, running],
      // An error in the drill's text is treated as a result, so that it stays on the screen.
      queryFn: ({ signal }: { signal: AbortSignal }) =>
        engineCalls.drills.check.call(given, { signal }).then(
          (preview) => ({ text: given.text, preview, failure: null }),
          (error: unknown) => ({ text: given.text, preview: null, failure: failureOf(error) }),
        ),
      placeholderData: keepPreviousData,
    }),
  );
  const { preview = null, failure = null } = data ?? {};
  const marks = useMemo(
    () =>
      failure?.line === undefined ? (preview?.refusedLines ?? []) : [{ line: failure.line, message: failure.message }],
    [preview, failure],
  );
  return { isCurrent: data?.text === given.text, preview, failure, marks };
}
