import type { InfiniteData } from '@tanstack/react-query';
import { engineCalls, queryClient } from '../../../state/calls.ts';

/** Refetches all keys and leases on the screen. A long list keeps and refetches only its first page. */
export function refetchKeyData(): void {
  queryClient.setQueriesData<InfiniteData<unknown>>(
    { queryKey: engineCalls.keys.key({ type: 'infinite' }) },
    (list) => list && { pages: list.pages.slice(0, 1), pageParams: list.pageParams.slice(0, 1) },
  );
  for (const queryKey of [engineCalls.keys.key(), engineCalls.leases.key()])
    void queryClient.invalidateQueries({ queryKey });
}

/**
 * For `refetchInterval`. It does not poll a query that has failed and has no data: each refetch would clear the error,
 * and the error message would vanish.
 */
export function refetchEvery(ms: number): (query: { state: { data: unknown; error: Error | null } }) => number | false {
  return ({ state }) => (state.data === undefined && state.error !== null ? false : ms);
}

/** Shared by the dialogs that write a key. */
export const keyChangeTerms = {
  note: 'If another client changes this key first, your change is refused.',
  asksWhy: true,
};
