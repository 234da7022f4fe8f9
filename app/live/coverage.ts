/** The present and former members of each cluster, and the parts of its history that are still loading. */
import { useQuery } from '@tanstack/react-query';
import { engineCalls } from '../state/calls.ts';

const AGAIN_MS = { loading: 1500, complete: 10_000 };

/** The last answer is kept, so that charts also open while the engine does not respond. */
export function useHistoryCoverage(enabled = true) {
  return useQuery(
    engineCalls.history.coverage.queryOptions({
      enabled,
      gcTime: Infinity,
      refetchInterval: ({ state }) =>
        AGAIN_MS[state.data?.some(({ loading }) => loading.length > 0) ? 'loading' : 'complete'],
    }),
  );
}
