/** The logs of several nodes, or of one host, merged by time and updated live, with filters. */
import { ChevronDown, ChevronUp } from 'lucide-react';
import { useEffect, useMemo, useState } from 'react';
import { pluralizeWithCommas } from '../../cluster-node/shared/contract/common/wording.ts';
import type { JournalScope } from '../../electron/contract/monitoring/journal.ts';
import { selectedTimeInQuery, parsePeriodChoice } from '../live/period-choice.ts';
import { useQuerySettings, useRouteQuery } from '../route/router.ts';
import { engineConnectionStore } from '../state/connection.ts';
import { useStore } from '../state/store.ts';
import { Button } from '../ui/button.tsx';
import { FailureNote } from '../ui/failure-note.tsx';
import { saveFile } from '../ui/save-file.ts';
import { formatCount, formatDateTime } from '../words/format.ts';
import { SelectedLogLine } from './chosen-line.tsx';
import { type JournalFeedState, JournalFeed } from './feed.ts';
import { filterJournalLines, type JournalLineFilter } from './filter.ts';
import { JournalList } from './journal-list.tsx';
import { JournalToolbar } from './journal-toolbar.tsx';
import type { JournalLineSource } from './lane.ts';
import { type JournalLine, journalLineKey } from './lines.ts';
import { UnreachableLogSources, LogSourceToggles } from './source-strip.tsx';

export interface JournalViewProps {
  /** The component's `key` must change whenever this scope changes. */
  readonly of: JournalScope;
  /** For the name of a saved file. */
  readonly name: string;
  readonly lanes: readonly JournalLineSource[];
  /** The only source that is shown at first. null: all. */
  readonly only?: string | null;
}

/** The words and the level are kept in the address. */
function useJournalFilter(lanes: readonly JournalLineSource[], only: string | null) {
  const [settings, replaceSettings] = useQuerySettings();
  const [hidden, setHidden] = useState<ReadonlySet<string>>(
    () => new Set(only === null ? [] : lanes.map((lane) => lane.sourceId).filter((each) => each !== only)),
  );
  const text = settings.get('filter') ?? '';
  const level = Number(settings.get('level')) || 0;
  const setFilter = (next: JournalLineFilter) => {
    replaceSettings({ filter: next.text || null, level: next.level === 0 ? null : String(next.level) });
    setHidden(next.hidden);
  };
  return [useMemo(() => ({ text, level, hidden }), [text, level, hidden]), setFilter] as const;
}

export function JournalView({ of, name, lanes, only = null }: JournalViewProps) {
  const [feed] = useState(() => new JournalFeed(of));
  useEffect(() => feed.start(), [feed]);
  const query = useRouteQuery();
  const reached = useStore(engineConnectionStore, ({ client }) => client !== null);
  const range = parsePeriodChoice(query);
  const atUnixMs = range.kind === 'fixed' ? (selectedTimeInQuery(query) ?? range.fromUnixMs) : null;
  useEffect(() => {
    if (reached && atUnixMs !== null) void feed.goTo(atUnixMs);
  }, [feed, atUnixMs, reached]);
  const journal = useStore(feed.store);
  const [filter, setFilter] = useJournalFilter(lanes, only);
  const [selected, setSelected] = useState<string | null>(null);
  const { held } = journal;
  const all = held?.lines ?? journal.lines;
  const shown = useMemo(() => filterJournalLines(all ?? [], filter), [all, filter]);
  const byId = useMemo(() => new Map(lanes.map((lane) => [lane.sourceId, lane])), [lanes]);
  const chosen = selected === null ? undefined : shown.find((line) => journalLineKey(line) === selected);
  const text = () => journalText(shown, byId);
  return (
    <section aria-label="Logs" className="flex min-h-[calc(100vh-200px)] flex-col gap-2.5">
      <JournalToolbar
        filter={filter}
        onFilter={setFilter}
        newLines={held === null ? null : held.newLines}
        onHold={feed.hold}
        onFollow={feed.followEnd}
        onTime={(unixMs) => void feed.goTo(unixMs)}
        onCopy={() => void navigator.clipboard.writeText(text())}
        onSave={() =>
          saveFile(`${name}-${new Date().toISOString().slice(0, 19).replaceAll(':', '')}.log`, text(), 'text/plain')
        }
      >
        {lanes.length > 1 && (
          <LogSourceToggles
            lanes={lanes}
            hidden={filter.hidden}
            onChange={(hidden) => setFilter({ ...filter, hidden })}
          />
        )}
      </JournalToolbar>
      <UnreachableLogSources lanes={lanes} sources={journal.sources} />
      <Notes journal={journal} />
      {journal.failure !== null && <FailureNote failure={journal.failure} />}
      <div className="surface flex h-80 grow flex-col overflow-hidden">
        <Extent journal={journal} shown={shown.length} feed={feed} />
        {shown.length === 0 ? (
          <p className="flex-1 bg-bg p-10 text-center text-dim">
            {all === null
              ? 'Reading…'
              : all.length === 0
                ? 'There are no log lines yet.'
                : 'No line matches the filter.'}
          </p>
        ) : (
          <JournalList
            label={`Log lines of ${name}`}
            lines={shown}
            lanes={byId}
            isFollowing={held === null}
            selectedUnixMs={held?.selectedUnixMs ?? null}
            selected={selected}
            onSelect={(key) => {
              if (key !== null) feed.hold();
              setSelected(key);
            }}
            onScrollUp={feed.hold}
            onScrollToEnd={() => held?.isApart === false && selected === null && feed.followEnd()}
          />
        )}
        {chosen !== undefined && (
          <SelectedLogLine line={chosen} lane={byId.get(chosen.sourceId)} onClose={() => setSelected(null)} />
        )}
      </div>
    </section>
  );
}

/** Notes of the hosts about lines that they cannot show, such as those of other users. */
function Notes({ journal }: { journal: JournalFeedState }) {
  const notes = [...journal.sources.values()].flatMap(({ note }) => note ?? []);
  return notes.length === 0 ? null : <p className="text-xs text-dim">{notes.join(' ')}</p>;
}

/** The period of the loaded lines, and buttons to load more. */
function Extent({ journal, shown, feed }: { journal: JournalFeedState; shown: number; feed: JournalFeed }) {
  const { held, isLoading } = journal;
  const all = held?.lines ?? journal.lines ?? [];
  const first = all[0];
  return (
    <header className="flex h-9 items-center gap-3 border-b border-line px-3 text-xs text-faint">
      {first !== undefined && (
        <span data-testid="journal-extent">
          {shown === all.length
            ? pluralizeWithCommas(shown, 'line')
            : `${formatCount(shown)} of ${pluralizeWithCommas(all.length, 'line')}`}{' '}
          since {formatDateTime(first.atUnixMs)}
        </span>
      )}
      <output>{held === null ? 'live' : 'paused'}</output>
      <span className="ml-auto" />
      {held?.isWhole === true ? (
        <span>There are no earlier lines.</span>
      ) : (
        <Button
          needsEngine
          size="sm"
          variant="ghost"
          disabled={isLoading || first === undefined}
          onClick={() => void feed.loadEarlier()}
          data-testid="journal-earlier"
        >
          <ChevronUp aria-hidden className="size-3.5" /> Load earlier
        </Button>
      )}
      {held?.isApart === true && (
        <Button needsEngine size="sm" variant="ghost" disabled={isLoading} onClick={() => void feed.loadLater()}>
          <ChevronDown aria-hidden className="size-3.5" /> Load later
        </Button>
      )}
    </header>
  );
}

/** Journal lines as text for the clipboard or a file: oldest first, times in UTC. */
function journalText(lines: readonly JournalLine[], lanes: ReadonlyMap<string, JournalLineSource>): string {
  return lines
    .map((line) => {
      const name = lanes.get(line.sourceId)?.name ?? line.sourceId;
      const who = line.identifier === null ? name : `${name} ${line.identifier}`;
      const said = line.leftOut > 0 ? `(${line.leftOut} lines omitted)` : line.line;
      return `${new Date(line.atUnixMs).toISOString()} ${who} ${said}\n`;
    })
    .join('');
}
