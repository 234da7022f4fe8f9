/** A filtered list that is paged from the node. Only the rows around the visible ones are fetched, and they are polled. */
import { keepPreviousData, type QueryKey, useQuery } from '@tanstack/react-query';
import { type ReactNode, useCallback, useEffect, useEffectEvent, useState } from 'react';
import { type LeasePageRequest, MAX_LEASE_ROWS } from '../../../../../electron/contract/keys/leases.ts';
import { urlWithQuery, useQueryField, useRouteQuery } from '../../../../route/router.ts';
import { debouncedQuery } from '../../../../state/calls.ts';
import { BusyIndicator } from '../../../../ui/busy.tsx';
import { FilterField } from '../../../../ui/filter-field.tsx';
import { formatCount } from '../../../../words/format.ts';
import { keyInputProblem } from '../key-problem.ts';
import { type KeyReadSource, ReadSourceNotices } from '../no-majority.tsx';
import { PaneFooter } from '../panes.tsx';
import { refetchEvery } from '../read-again.ts';
import { useDebounced } from '../use-debounced.ts';
import { VirtualList } from '../virtual-list.tsx';
import { LEASE_REFETCH_INTERVAL_MS } from './time-left.tsx';

/** The fetched range moves in steps of half its size, so that it always contains the visible rows. */
const STEP = MAX_LEASE_ROWS / 2;
const SCROLLING_MS = 40;

/** The id of the selected row, which is in the address under `name`. */
export function useSelectedRow(name: 'lease' | 'lock' | 'revokeBy'): [string | null, (id: string) => void] {
  return [new URLSearchParams(useRouteQuery()).get(name), (id) => location.replace(urlWithQuery({ [name]: id }))];
}

export function PagedList<Row>(props: {
  source: KeyReadSource;
  /** `label` names the list, and `nothing` is shown if the cluster has no rows at all. */
  words: { label: string; filter: string; nothing: string; count: (total: number) => string };
  testId: string;
  queryKey: QueryKey;
  read: (window: LeasePageRequest) => Promise<{ rows: readonly Row[]; total: number; revision: number }>;
  idOf: (row: Row) => string;
  head: ReactNode;
  renderRow: (row: Row) => ReactNode;
  selected: string | null;
  onSelect: (id: string) => void;
}) {
  const { source, words, idOf } = props;
  const { value: typed, onChange } = useQueryField('filter');
  const [offset, setOffset] = useState(0);
  /** A row that the keyboard went to before it was read. */
  const [wanted, setWanted] = useState<number | null>(null);
  const settled = useDebounced(typed, 200);
  const problem = keyInputProblem(settled);
  const window = {
    clusterId: source.cluster.clusterId,
    asKnownBy: source.asKnownBy,
    text: problem === null ? settled : '',
    offset,
    limit: MAX_LEASE_ROWS,
  };
  const queryFn = async () => ({ ...(await props.read(window)), offset });
  const query = useQuery({
    ...debouncedQuery(SCROLLING_MS, { queryFn }),
    queryKey: [...props.queryKey, window],
    placeholderData: keepPreviousData,
    refetchInterval: refetchEvery(LEASE_REFETCH_INTERVAL_MS),
  });
  // After an error, hide the rows, because their remaining times are no longer updated.
  const page = query.error === null ? query.data : undefined;
  const rowAt = (at: number) => page?.rows[at - page.offset];
  const within = page?.rows.findIndex((row) => idOf(row) === props.selected) ?? -1;
  const select = (at: number) => {
    const row = rowAt(at);
    setWanted(row === undefined ? at : null);
    if (row !== undefined) props.onSelect(idOf(row));
  };
  const arrived = wanted === null ? undefined : rowAt(wanted);
  const onArrived = useEffectEvent(() => wanted !== null && select(wanted));
  useEffect(() => {
    if (arrived !== undefined) queueMicrotask(onArrived);
  }, [arrived]);
  const onRange = useCallback((first: number) => setOffset(Math.floor(first / STEP) * STEP), []);
  return (
    <>
      <div className="border-b border-line p-2">
        <FilterField label={words.filter} aria-invalid={problem !== null} value={typed} onChange={onChange} />
        {problem !== null && <p className="mt-1 text-xs text-bad">{problem}</p>}
      </div>
      <ReadSourceNotices {...source} error={query.error} onAgain={() => void query.refetch()} />
      {page === undefined && query.error === null && <BusyIndicator className="p-4">Reading…</BusyIndicator>}
      {page?.total === 0 && <p className="p-4 text-dim">{settled === '' ? words.nothing : 'Nothing matches.'}</p>}
      {page !== undefined && page.total > 0 && (
        <>
          <div aria-hidden className="flex h-7 shrink-0 items-center gap-2 px-3 text-xs text-faint">
            {props.head}
          </div>
          <VirtualList
            label={words.label}
            testId={props.testId}
            count={page.total}
            subject={window.text}
            selected={wanted ?? (within < 0 ? -1 : page.offset + within)}
            selectedId={wanted === null ? props.selected : String(wanted)}
            onSelect={select}
            onClick={select}
            onRange={onRange}
            renderRow={(at) => {
              const row = rowAt(at);
              return row === undefined ? <span className="text-faint">…</span> : props.renderRow(row);
            }}
          />
          <PaneFooter>
            <span className="text-dim" data-testid={`${props.testId}-count`}>
              {words.count(page.total)}
            </span>
            <span className="ml-auto pr-1.5">revision {formatCount(page.revision)}</span>
          </PaneFooter>
        </>
      )}
    </>
  );
}
