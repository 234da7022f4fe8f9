import { TriangleAlert } from 'lucide-react';
import type { JournalSource } from '../../electron/contract/monitoring/journal.ts';
import { useNow } from '../state/clock.ts';
import { cn } from '../ui/class-names.ts';
import { NodeColourSwatch } from '../ui/swatch.tsx';
import { formatAge } from '../words/format.ts';
import type { JournalLineSource } from './lane.ts';

/** Buttons that show or hide the lines of each node. */
export function LogSourceToggles(props: {
  lanes: readonly JournalLineSource[];
  hidden: ReadonlySet<string>;
  onChange: (hidden: ReadonlySet<string>) => void;
}) {
  const { lanes, hidden, onChange } = props;
  const toggled = (sourceId: string) =>
    new Set(hidden.has(sourceId) ? [...hidden].filter((each) => each !== sourceId) : [...hidden, sourceId]);
  return (
    <fieldset aria-label="Nodes" className="flex flex-wrap gap-1">
      {lanes.map(({ sourceId, name, memberSlot }) => {
        const isShown = !hidden.has(sourceId);
        return (
          <button
            key={sourceId}
            type="button"
            aria-pressed={isShown}
            title="Alt+click: show only this node"
            onClick={(event) => {
              const others = lanes.map((lane) => lane.sourceId).filter((each) => each !== sourceId);
              onChange(event.altKey ? new Set(others) : toggled(sourceId));
            }}
            data-testid={`journal-node-${name}`}
            className={cn(
              'flex h-7 items-center gap-1.5 rounded-md border border-line px-2 text-xs hover:border-edge',
              isShown ? 'bg-raise text-text' : 'text-faint line-through',
            )}
          >
            {memberSlot !== null && (
              <NodeColourSwatch memberSlot={memberSlot} className={cn(!isShown && 'opacity-40')} />
            )}
            {name}
          </button>
        );
      })}
    </fieldset>
  );
}

/** Longer than an answer normally takes. */
const SILENT_AFTER_MS = 5_000;

/** Lists the sources that do not answer, since when, and why. Their lines are missing from the journal. */
export function UnreachableLogSources({
  lanes,
  sources,
}: {
  lanes: readonly JournalLineSource[];
  sources: ReadonlyMap<string, JournalSource>;
}) {
  const now = useNow();
  const silent = lanes.flatMap((lane) => {
    const source = sources.get(lane.sourceId);
    if (source === undefined) return [];
    const { answeredAtUnixMs: at, problem } = source;
    return problem === null && at !== null && now - at < SILENT_AFTER_MS ? [] : [{ ...lane, at, problem }];
  });
  return (
    <ul aria-label="Not responding" className="grid gap-1 empty:hidden" data-testid="journal-silent">
      {silent.map(({ sourceId, name, at, problem }) => (
        <li key={sourceId} className="flex gap-2 rounded-md bg-warnwash px-2.5 py-1.5 text-xs">
          <TriangleAlert aria-hidden className="mt-px size-3.5 shrink-0 text-warn" />
          <span className="min-w-0 break-words">
            <b className="font-semibold">{name}</b>{' '}
            {at === null ? 'has not responded yet' : `last responded ${formatAge(now - at)} ago`}: its latest log lines
            are not shown. <span className="text-dim">{problem}</span>
          </span>
        </li>
      ))}
    </ul>
  );
}
