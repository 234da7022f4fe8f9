/** The consequences of an action. The engine computes them again every two seconds and when the action changes. */
import { skipToken, useQuery } from '@tanstack/react-query';
import type { Action, ActionConsequence } from '../../electron/contract/changes/actions.ts';
import type { Failure } from '../../electron/contract/model/model.ts';
import { engineCalls, debouncedQuery } from '../state/calls.ts';
import { failureOf } from '../state/failure.ts';

const AGAIN_MS = 2_000;

export interface ActionPreviewState {
  readonly consequence: ActionConsequence | null;
  readonly failure: Failure | null;
}

/** `action` null: no preview. `delayMs`: waits before a request, while the operator is still drawing. */
export function useActionPreview(action: Action | null, delayMs = 0): ActionPreviewState {
  const options = engineCalls.actions.preview.queryOptions({ input: action ?? skipToken, refetchInterval: AGAIN_MS });
  const { data = null, error } = useQuery(debouncedQuery(delayMs, options));
  return error === null ? { consequence: data, failure: null } : { consequence: null, failure: failureOf(error) };
}
