/** The engine's calls for TanStack Query: `useQuery(calls.audit.list.queryOptions({ input }))`, and `mutationOptions` for changes. */
import { createORPCClient, ORPCError } from '@orpc/client';
import { createTanstackQueryUtils } from '@orpc/tanstack-query';
import { notifyManager, QueryClient, type QueryFunctionContext } from '@tanstack/react-query';
import { engineConnectionStore, type EngineClient, engineLink } from './connection.ts';

/** Calls whichever engine is connected at the time. */
export const engine = createORPCClient<EngineClient>({ call });
export const engineCalls = createTanstackQueryUtils(engine);

/** If the connection ends during a call, the transport's own error says nothing that an operator understands. */
async function call(...asked: Parameters<ReturnType<typeof engineLink>['call']>): Promise<unknown> {
  const { client } = engineConnectionStore.get();
  try {
    return await engineLink().call(...asked);
  } catch (error) {
    if (error instanceof ORPCError || engineConnectionStore.get().client === client) throw error;
    throw new Error(
      'The console lost the connection to its engine during this request. If you requested a change, it may still have been applied.',
      {
        cause: error,
      },
    );
  }
}

/**
 * - `networkMode`: the engine is usually on this computer, so the browser's "offline" must not hold a call back.
 * - `retry`: a change that failed may have happened. Only the operator repeats it.
 * - `gcTime`: a screen never opens with an old answer, and no password outlives its dialog.
 */
const always = { networkMode: 'always', retry: false, gcTime: 0 } as const;

export const queryClient = new QueryClient({
  defaultOptions: {
    // Many queries run commands on hosts, so the window's focus does not repeat them.
    queries: { ...always, refetchOnWindowFocus: false, refetchOnReconnect: false },
    mutations: always,
  },
});

// Failed queries are retried when the engine is back. Mutations are not.
let lastClient: EngineClient | null = null;
engineConnectionStore.subscribe(() => {
  const { client } = engineConnectionStore.get();
  if (client !== null && client !== lastClient)
    void queryClient.refetchQueries({ type: 'active', predicate: ({ state }) => state.status === 'error' });
  lastClient = client;
});

// Notify in a microtask, so that a button is disabled before a second click arrives. Input can overtake the default timer.
notifyManager.setScheduler(queueMicrotask);

/** Refetches a query whenever `occasion` changes. */
export function refetchOnChange<O extends { queryKey: readonly unknown[] }>(occasion: string, options: O): O {
  return { ...options, queryKey: [...options.queryKey, occasion] };
}

/** Delays a query, so that only the last request is sent while the operator types or scrolls. */
export function debouncedQuery<O extends { queryFn: (context: QueryFunctionContext) => unknown }>(
  delayMs: number,
  options: O,
): O {
  const queryFn = async (context: QueryFunctionContext) => {
    const { signal } = context;
    await new Promise((resolve) => setTimeout(resolve, delayMs));
    signal.throwIfAborted();
    return options.queryFn(context);
  };
  return { ...options, queryFn };
}

/** Refetches every query of this call that is on the screen. */
export function refreshQueries(asked: { key: () => readonly unknown[] }): void {
  void queryClient.invalidateQueries({ queryKey: asked.key() });
}
