/** Loads keys page by page while scrolling: a folder's, all at one revision, or those that a search finds. */
import { type InfiniteData, type UseInfiniteQueryResult, useInfiniteQuery } from '@tanstack/react-query';
import { useCallback, useMemo } from 'react';
import type { KeySearch } from '../../../../electron/contract/keys/key-search.ts';
import type { KeyEntry, KeyListRequest } from '../../../../electron/contract/keys/kv.ts';
import { engineCalls } from '../../../state/calls.ts';
import { engineNow } from '../../../state/clock.ts';

export type KeySearchInput = Pick<KeySearch, 'text' | 'inValues' | 'deleted'>;
export const emptyKeySearch: KeySearchInput = { text: '', inValues: false, deleted: false };
export const isSearchActive = ({ text, deleted }: KeySearchInput): boolean => text !== '' || deleted;

export interface KeyListState {
  /** A deleted key has the version 0. */
  readonly entries: readonly KeyEntry[];
  /** null: not loaded yet. `keys`: all with the prefix; in a search, those that were scanned. */
  readonly read: { readonly revision: number; readonly atUnixMs: number; readonly keys: number } | null;
  readonly isSearch: boolean;
  readonly hasMore: boolean;
  readonly isAsking: boolean;
  readonly error: Error | null;
  readonly more: () => void;
}

interface Page {
  readonly entries: readonly KeyEntry[];
  readonly revision: number;
  readonly atUnixMs: number;
  readonly keys: number;
  readonly next: string | null;
}

/** null: the first page. */
type Cursor = { readonly from: string; readonly revision: number } | null;
type Wanted = Omit<KeyListRequest, 'from' | 'limit'>;

/** Enough for several screens. */
const FIRST_PAGE = 500;
/** Processing one page must fit into an animation frame. */
const PAGE = 1000;

export function useKeyList(wanted: Wanted, search: KeySearchInput): KeyListState {
  const searching = isSearchActive(search) ? search : null;
  const query: UseInfiniteQueryResult<InfiniteData<Page>> = useInfiniteQuery({
    queryKey: [...engineCalls.keys.list.key({ type: 'infinite' }), wanted, searching],
    queryFn: ({ pageParam }) => readPage(wanted, searching, pageParam),
    initialPageParam: null as Cursor,
    getNextPageParam: ({ next, revision }): Cursor => (next === null ? null : { from: next, revision }),
    structuralSharing: false,
  });
  const { data, error, hasNextPage, isFetching, fetchNextPage } = query;
  const entries = useMemo(() => ([] as KeyEntry[]).concat(...(data?.pages ?? []).map((page) => page.entries)), [data]);
  const [first, ...later] = data?.pages ?? [];
  const keys = later.reduce((sum, page) => sum + (searching === null ? 0 : page.keys), first?.keys ?? 0);
  // This value changes after each page, so that the list requests the next page if its end is still visible.
  const loaded = hasNextPage && !isFetching && error === null ? data : undefined;
  const more = useCallback(() => {
    if (loaded !== undefined) void fetchNextPage({ cancelRefetch: false });
  }, [loaded, fetchNextPage]);
  const read = first === undefined ? null : { revision: first.revision, atUnixMs: first.atUnixMs, keys };
  return { entries, read, isSearch: searching !== null, hasMore: hasNextPage, isAsking: isFetching, error, more };
}

async function readPage(wanted: Wanted, search: KeySearchInput | null, cursor: Cursor): Promise<Page> {
  const part = { from: cursor?.from ?? null, limit: cursor === null ? FIRST_PAGE : PAGE };
  if (search === null)
    return { ...(await engineCalls.keys.list.call({ ...wanted, ...part, ...cursor })), atUnixMs: engineNow() };
  const { found, looked, revision, next } = await engineCalls.keys.find.call({ ...wanted, ...search, ...part });
  return {
    entries: found.map((key) => ({ kind: 'key', ...key })),
    keys: looked,
    revision,
    next,
    atUnixMs: engineNow(),
  };
}
