import { useMemo, useState } from 'react';
import type { ClusterOutline, PeriodJournal } from '../../../electron/contract/incidents/incidents.ts';
import type { Period } from '../../../electron/contract/basics/period.ts';
import { hoveredTime } from '../../charts/chart-context.ts';
import { SelectedLogLine } from '../../journal/chosen-line.tsx';
import { filterJournalLines, type JournalLineFilter } from '../../journal/filter.ts';
import { JournalList } from '../../journal/journal-list.tsx';
import type { JournalLineSource } from '../../journal/lane.ts';
import { type JournalLine, journalLineKey } from '../../journal/lines.ts';
import { LogSourceToggles } from '../../journal/source-strip.tsx';
import { useStore } from '../../state/store.ts';
import { Button } from '../../ui/button.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { MissingBundleData } from './bundle-buttons.tsx';

/** The lines of all nodes and hosts, scrolled to the selected time. `only`: the source that is shown at first. null: all nodes. */
export function PeriodJournalCard(props: {
  journal: PeriodJournal | null;
  outline: ClusterOutline;
  period: Period;
  beganAtUnixMs: number | undefined;
  only: string | null;
}) {
  const { journal, outline, only } = props;
  const { fromUnixMs, toUnixMs } = props.period;
  const lanes = useMemo(() => lanesOf(outline), [outline]);
  const [filter, setFilter] = useState<JournalLineFilter>(() => ({
    text: '',
    level: 0,
    hidden: new Set(
      only === null ? outline.members.map(({ hostId }) => hostId) : [...lanes.keys()].filter((id) => id !== only),
    ),
  }));
  const [selected, setSelected] = useState<string | null>(null);
  const [showsMissing, setShowsMissing] = useState(false);
  const lines = useMemo(() => {
    const within = journal?.entries.filter(({ atUnixMs }) => atUnixMs >= fromUnixMs && atUnixMs <= toUnixMs) ?? [];
    return filterJournalLines(within.map(lineOf), filter);
  }, [journal, fromUnixMs, toUnixMs, filter]);
  const chosen = useMemo(() => lines.find((line) => journalLineKey(line) === selected), [lines, selected]);
  const time = useStore(hoveredTime);
  if (journal === null) return <p className="text-dim">Reading…</p>;
  return (
    <>
      <div className="flex items-center gap-3">
        <input
          type="search"
          data-filter
          aria-label="Filter"
          placeholder="Filter: words, -excluded"
          value={filter.text}
          onChange={(event) => setFilter({ ...filter, text: event.target.value })}
          className="h-7 w-48 rounded-md border border-edge bg-bg px-2 text-xs placeholder:text-faint"
        />
        <LogSourceToggles
          lanes={[...lanes.values()]}
          hidden={filter.hidden}
          onChange={(hidden) => setFilter({ ...filter, hidden })}
        />
        {journal.missing.length > 0 && (
          <Button variant="ghost" size="sm" className="ml-auto text-warn" onClick={() => setShowsMissing(true)}>
            Incomplete ({journal.missing.length})
          </Button>
        )}
      </div>
      <Dialog open={showsMissing} onClose={() => setShowsMissing(false)} title="Missing from the logs">
        <MissingBundleData texts={journal.missing} />
      </Dialog>
      {lines.length === 0 ? (
        <p className="text-dim">No lines to show in this period.</p>
      ) : (
        <div className="grid min-h-0 flex-1 auto-cols-fr grid-flow-col grid-rows-[minmax(0,1fr)] *:max-h-none">
          <JournalList
            label="Log lines of nodes and hosts"
            lines={lines}
            lanes={lanes}
            isFollowing={false}
            selectedUnixMs={time ?? props.beganAtUnixMs ?? null}
            selected={selected}
            onSelect={setSelected}
          />
          {chosen && (
            <SelectedLogLine line={chosen} lane={lanes.get(chosen.sourceId)} onClose={() => setSelected(null)} />
          )}
        </div>
      )}
    </>
  );
}

/** The name column shows the host here, so the program's name is prepended to the line. */
function lineOf(entry: PeriodJournal['entries'][number]): JournalLine {
  const { identifier, line } = entry;
  return { ...entry, leftOut: 0, identifier: null, line: identifier === null ? line : `${identifier}: ${line}` };
}

function lanesOf({ members }: ClusterOutline): ReadonlyMap<string, JournalLineSource> {
  const lanes = [
    ...members.map(({ nodeId, name, memberSlot }) => ({ sourceId: nodeId, name, memberSlot })),
    ...members.map(({ hostId, hostName }) => ({ sourceId: hostId, name: hostName, memberSlot: null })),
  ];
  return new Map(lanes.map((lane) => [lane.sourceId, lane]));
}
