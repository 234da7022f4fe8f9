/** Who changed which keys and when, newest first, with a button to undo each change. */
import { useInfiniteQuery, useQuery } from '@tanstack/react-query';
import { Info, RotateCw } from 'lucide-react';
import { useState } from 'react';
import type { KeyChangeFilter } from '../../../../../cluster-node/shared/contract/clients/key-changes.ts';
import { pluralizeWithCommas } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { type KeyChangeList, NO_MATCHING_CHANGES_MESSAGE } from '../../../../../electron/contract/keys/change-list.ts';
import type { ClusterView } from '../../../../../electron/contract/model/model.ts';
import type { Period } from '../../../../../electron/contract/basics/period.ts';
import { ClusterDialogButton } from '../../../../dialogs/cluster-dialog-button.tsx';
import { currentRouteQuery, goToQuery, useRouteQuery } from '../../../../route/router.ts';
import { engineCalls } from '../../../../state/calls.ts';
import { toEngineTime } from '../../../../state/clock.ts';
import { BusyIndicator } from '../../../../ui/busy.tsx';
import { Button } from '../../../../ui/button.tsx';
import { FailureNote } from '../../../../ui/failure-note.tsx';
import { TimeAgo } from '../../../../ui/figures.tsx';
import { IconActionButton } from '../../../../ui/icon-action.tsx';
import { ScrollRegion } from '../../../../ui/scroll-region.tsx';
import { formatCount } from '../../../../words/format.ts';
import { MissingHistoryNotice, useArchiveAccess } from '../archive.tsx';
import { keyInputProblem } from '../key-problem.ts';
import { type KeyReadSource, ReadSourceNotices } from '../no-majority.tsx';
import { PaneFooter } from '../panes.tsx';
import { refetchKeyData } from '../read-again.ts';
import { useDebounced } from '../use-debounced.ts';
import { KeyActivityChart, activityBucketMsOf } from './activity-chart.tsx';
import { KeyChangeSummary, KeyChangeTable } from './change-table.tsx';
import { KeyChangesToolbar } from './changes-bar.tsx';
import { emptyChangeFilter, isChangeFilterActive, parseChangeFilter, keyPatternsProblem } from './filter.ts';
import { UndoRevisionButton } from './undo-button.tsx';
import { UndoKeyChangesDialog } from './undo-dialog.tsx';
import type { UndoSelection } from './undo-form.tsx';

const PAGE = 100;
/** Beyond this many pages, the table would make the window slow. */
const MAX_PAGES = 10;
/** A deletion of at least this many keys is named above the list. */
const MANY_KEYS = 10;
const MIN_AXIS_MS = 60_000;

export function KeyChangesView(source: KeyReadSource) {
  const { cluster, asKnownBy } = source;
  const { clusterId } = cluster;
  const query = useRouteQuery();
  const filter = parseChangeFilter(useDebounced(query, 200));
  const archive = useArchiveAccess();
  const [isArchiveWanted, setArchiveWanted] = useState(false);
  const readsArchive = isArchiveWanted || filter.fromUnixMs !== null || filter.toUnixMs !== null;
  const asked = { clusterId, asKnownBy, ...filter, ...(readsArchive && { archive }) };
  const list = useInfiniteQuery(
    engineCalls.keys.changes.infiniteOptions({
      input: (upTo: number | null) => ({ ...asked, upTo, limit: PAGE }),
      initialPageParam: null,
      getNextPageParam: ({ next }) => next,
      enabled: keyInputProblem(filter.prefix) === null && keyPatternsProblem(filter.match) === null,
    }),
  );
  const pages = list.data?.pages ?? [];
  const [first] = pages;
  const changes = pages.flatMap((page) => page.changes);
  const [readAt, setReadAt] = useState<{ of: KeyChangeList; unixMs: number } | null>(null);
  if (first !== undefined && readAt?.of !== first) setReadAt({ of: first, unixMs: toEngineTime(list.dataUpdatedAt) });
  const period = first && readAt && periodOf(filter, { first, nowUnixMs: readAt.unixMs });
  const activity = useQuery(
    engineCalls.keys.activity.queryOptions({
      input: { ...asked, bucketMs: period ? activityBucketMsOf(period) : MIN_AXIS_MS },
      enabled: changes.length > 0,
    }),
  );
  const largest = changes.length > 0 ? activity.data?.largest : null;
  const reasons = new Set([...pages, activity.data].flatMap((part) => part?.unread?.reasons ?? []));
  const unread = { ...pages.at(-1)?.unread, reasons: [...reasons] };
  const [undoing, setUndoing] = useState<UndoSelection | null>(null);
  const { prefix, match } = filter;
  const undo =
    asKnownBy === null ? (revision: number) => setUndoing({ prefix, match, spans: [[revision, revision]] }) : null;
  const scope = { clusterId, prefix, match, onUndo: undo };
  const isPartial = filter.onlyDeletions || filter.by !== '' || filter.toUnixMs !== null;
  // Not the debounced `filter`: the click itself submits a time that was just typed.
  const undoListed = () => setUndoing(parseChangeFilter(currentRouteQuery()));
  return (
    <>
      <KeyChangesToolbar filter={parseChangeFilter(query)} mayUndo={undo !== null} onUndo={undoListed} />
      <div className="surface flex min-h-0 flex-1 flex-col overflow-hidden" data-testid="key-changes">
        <ReadSourceNotices {...source} error={list.error} onAgain={refetchKeyData} />
        <NotRecording cluster={cluster} />
        <MissingHistoryNotice
          unread={unread}
          onSearch={() => setArchiveWanted(true)}
          className="border-b border-line px-3.5 py-2"
        />
        {period && changes.length > 0 && activity.error === null && (
          <KeyActivityChart period={period} buckets={activity.data?.buckets ?? null} />
        )}
        {list.error === null && <FailureNote failure={activity.error} className="m-3" />}
        {largest && largest.deletes >= MANY_KEYS && (
          <div className="flex items-center gap-2 border-b border-line px-3.5 py-2" data-testid="largest-deletion">
            <p className="min-w-0 flex-1">
              <span className="text-dim">Largest deletion:</span> <KeyChangeSummary change={largest} />
            </p>
            <UndoRevisionButton mayBeUndone isPrimary scope={scope} revision={largest.revision} />
          </div>
        )}
        {list.isLoading && <BusyIndicator className="p-4">Reading the changes…</BusyIndicator>}
        {first !== undefined && (
          <ScrollRegion label="Changes" className="min-h-0 overflow-y-auto px-3.5 -outline-offset-2">
            {changes.length > 0 && <KeyChangeTable {...{ scope, changes, isPartial }} />}
            <div className="flex items-center gap-3 py-3 text-dim">
              {!list.hasNextPage && endText(pages, filter)}
              {list.hasNextPage && pages.length >= MAX_PAGES && 'For older changes, use the filters.'}
              {list.hasNextPage && pages.length < MAX_PAGES && (
                <Button needsEngine size="sm" disabled={list.isFetching} onClick={() => void list.fetchNextPage()}>
                  Older changes
                </Button>
              )}
            </div>
          </ScrollRegion>
        )}
        {first !== undefined && (
          <PaneFooter>
            <span className="whitespace-nowrap text-dim">
              {list.hasNextPage && 'The newest '}
              {pluralizeWithCommas(changes.length, 'change')}
            </span>
            {isChangeFilterActive(filter) && (
              <Button variant="ghost" size="sm" onClick={() => goToQuery(emptyChangeFilter)}>
                Clear the filters
              </Button>
            )}
            <span className="ml-auto truncate">
              revision {formatCount(first.revision)}, {readAt && <TimeAgo at={readAt.unixMs} />}
            </span>
            <IconActionButton
              icon={RotateCw}
              label="Refresh"
              needsEngine
              disabled={list.isFetching}
              onClick={refetchKeyData}
            />
          </PaneFooter>
        )}
      </div>
      {undoing !== null && (
        <UndoKeyChangesDialog
          key={JSON.stringify(undoing)}
          cluster={{ clusterId, clusterName: cluster.name }}
          undoing={undoing}
          onOther={setUndoing}
          onClose={() => setUndoing(null)}
        />
      )}
    </>
  );
}

/** The chart's axis: the filter's period, or else the whole history. null: no change has a time. */
function periodOf(
  filter: KeyChangeFilter,
  { first, nowUnixMs }: { first: KeyChangeList; nowUnixMs: number },
): Period | null {
  const newestUnixMs = first.changes[0]?.stamp?.atUnixMs;
  // If the filter has no start time, the chart covers only the history that the nodes still have.
  if (filter.fromUnixMs === null && (first.changes.at(-1)?.revision ?? 0) < first.oldest.revision) return null;
  const fromUnixMs = filter.fromUnixMs ?? first.oldest.atUnixMs ?? first.recordedFromUnixMs;
  if (newestUnixMs === undefined || fromUnixMs === null) return null;
  const toUnixMs = filter.toUnixMs ?? Math.max(nowUnixMs, newestUnixMs) + 1000;
  // Do not extend the axis into compacted history, which would look like a period without changes.
  if (first.oldest.isCompacted) return { fromUnixMs: Math.min(fromUnixMs, newestUnixMs), toUnixMs };
  return { fromUnixMs: filter.fromUnixMs ?? Math.min(fromUnixMs, toUnixMs - MIN_AXIS_MS), toUnixMs };
}

/** Why the list ends here. */
function endText(pages: readonly KeyChangeList[], filter: KeyChangeFilter): string {
  const none = pages.some(({ unread }) => unread)
    ? NO_MATCHING_CHANGES_MESSAGE
    : `No ${isChangeFilterActive(filter) ? 'matching ' : ''}changes were found in the history.`;
  return [
    pages.every(({ changes }) => changes.length === 0) && none,
    pages.some(({ hasUnrecorded }) => hasUnrecorded) &&
      'Changes with no recorded time or author are hidden. To see them, clear the filters.',
  ]
    .filter(Boolean)
    .join(' ');
}

function NotRecording({ cluster }: { cluster: ClusterView }) {
  const { clusterId, lastApplied: applied = cluster } = cluster;
  if (applied.settings?.recordChanges === true) return null;
  const isPending = cluster.settings?.recordChanges === true;
  return (
    <div className="flex items-center gap-2 border-b border-line bg-accentwash px-3.5 py-2" data-testid="not-recording">
      <Info aria-hidden className="size-4 shrink-0 text-accent" />
      <p className="min-w-0 flex-1">
        {cluster.name} does not record the time and author of changes. However, you can still list and undo changes.{' '}
        {isPending
          ? '“Record changes” is turned on, but the nodes do not have this setting yet. Review the plan to apply it.'
          : 'To record the time and author, turn on “Record changes”.'}
      </p>
      <ClusterDialogButton dialog={isPending ? 'apply' : 'recordChanges'} clusterId={clusterId}>
        {isPending ? 'Review the plan…' : 'Change the setting…'}
      </ClusterDialogButton>
    </div>
  );
}
