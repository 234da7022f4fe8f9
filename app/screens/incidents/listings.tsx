/**
 * Events, journal and actions of the period. Once opened, they stay in sight below the charts and follow the selected
 * time.
 */
import { useMutation } from '@tanstack/react-query';
import { ChevronDown } from 'lucide-react';
import { useEffect, useMemo, useRef, useState } from 'react';
import { describeAuthor } from '../../../electron/contract/model/authors.ts';
import type { PeriodActivity, PeriodJournal } from '../../../electron/contract/incidents/incidents.ts';
import type { Period } from '../../../electron/contract/basics/period.ts';
import { AuditTable } from '../../dialogs/audit/audit-table.tsx';
import { hoveredTime } from '../../charts/chart-context.ts';
import { goToQuery } from '../../route/router.ts';
import { engineCalls, queryClient } from '../../state/calls.ts';
import { useDerivedFromNow } from '../../state/clock.ts';
import { failureOf } from '../../state/failure.ts';
import { isAllowed, type Need } from '../../state/person.ts';
import { useStore } from '../../state/store.ts';
import { Button } from '../../ui/button.tsx';
import { cn } from '../../ui/class-names.ts';
import { EventIcon, type EventLevel } from '../../ui/event-icon.tsx';
import { Form } from '../../ui/form.tsx';
import { RoleNote } from '../../ui/role-note.tsx';
import { ScrollRegion } from '../../ui/scroll-region.tsx';
import { SegmentedControl } from '../../ui/segmented.tsx';
import { formatClock, formatDay } from '../../words/format.ts';
import { selectTime, incidentListingTabs, useIncidentSelection } from './address.ts';
import { MissingBundleData } from './bundle-buttons.tsx';
import { PeriodJournalCard } from './period-journal.tsx';

interface IncidentListingsProps {
  readonly activity: PeriodActivity;
  readonly period: Period;
  /** null: the journal is loading. */
  readonly journal: PeriodJournal | null;
  /** Missing: the journal is from a bundle. */
  readonly journalNeeds?: Need;
  /** When the problem began, if there was one. The logs open there. */
  readonly beganAtUnixMs: number | undefined;
  /** null: notes cannot be changed. */
  readonly onNotesChanged: (() => void) | null;
}

export function IncidentListings(props: IncidentListingsProps) {
  const { activity, period, journal, journalNeeds, beganAtUnixMs, onNotesChanged } = props;
  const { listing, atUnixMs, nodeId } = useIncidentSelection();
  const [text, setText] = useState('');

  const { outline } = activity;
  // A note outside the period would not be listed. The period may end in the future.
  const time = useDerivedFromNow((nowUnixMs) =>
    Math.min(Math.max(atUnixMs ?? nowUnixMs, period.fromUnixMs), period.toUnixMs),
  );
  const changing = useMutation({
    mutationFn: (work: () => Promise<PeriodActivity['notes']>) => work(),
    onSuccess: (notes) => {
      // Reading the activity again waits for the hosts, which takes long during an incident.
      const queryKey = engineCalls.incidents.activity.key();
      queryClient.setQueriesData<PeriodActivity>({ queryKey }, (old) => old && { ...old, notes });
      onNotesChanged?.();
    },
  });
  const problems = changing.error === null ? [] : [failureOf(changing.error).message];
  const add = () => {
    const note = { clusterId: outline.clusterId, atUnixMs: time, text };
    changing.mutate(async () => [...activity.notes, await engineCalls.incidents.addNote.call(note)], {
      onSuccess: () => {
        setText('');
        goToQuery({ list: 'events', node: null });
        hoveredTime.set(time);
      },
    });
  };
  const without = (noteId: string) =>
    engineCalls.incidents.removeNote.call({ noteId }).then(() => activity.notes.filter((one) => one.noteId !== noteId));
  const remove = onNotesChanged && ((noteId: string) => changing.mutate(() => without(noteId)));
  const actions = activity.actions.filter(
    ({ startedAtUnixMs, endedAtUnixMs }) =>
      startedAtUnixMs <= period.toUnixMs && (endedAtUnixMs ?? startedAtUnixMs) >= period.fromUnixMs,
  );
  return (
    <section
      aria-label="Events, logs and actions"
      className={cn(
        'sticky bottom-0 z-20 -mx-5 flex flex-col gap-1.5 border-t border-edge bg-panel px-5 pt-2',
        listing === null ? 'pb-2' : 'h-[30vh] min-h-52',
      )}
    >
      <div className="flex items-center justify-between gap-3">
        <SegmentedControl
          label="List"
          value={listing ?? ''}
          options={incidentListingTabs}
          onChange={(list) => goToQuery({ list, node: null })}
        />
        {listing !== null && (
          <Button variant="ghost" size="sm" className="mr-auto" onClick={() => goToQuery({ list: null, node: null })}>
            <ChevronDown aria-hidden className="size-3.5" /> Collapse
          </Button>
        )}
        {onNotesChanged !== null && (
          <Form isBusy={changing.isPending || text.trim() === ''} onSubmit={add} className="flex gap-2">
            <input
              aria-label="Note"
              placeholder={`Add a note at ${formatClock(time)}`}
              maxLength={2000}
              value={text}
              onChange={(event) => setText(event.target.value)}
              className="h-7 w-80 rounded-md border border-edge bg-bg px-2 text-xs placeholder:text-faint"
            />
            {text.trim() !== '' && (
              <Button needsEngine type="submit" size="sm">
                Add note
              </Button>
            )}
          </Form>
        )}
      </div>
      <MissingBundleData texts={listing === null ? problems : [...problems, ...activity.missing]} />
      {listing === 'events' && <EventList activity={activity} period={period} onRemoveNote={remove} />}
      {listing === 'journal' && <RoleNote what="Reading logs" needs={journalNeeds} />}
      {listing === 'journal' && isAllowed(journalNeeds) && (
        <PeriodJournalCard key={nodeId} {...{ journal, outline, period, beganAtUnixMs }} only={nodeId} />
      )}
      {listing === 'actions' && (
        <ScrollRegion label="List of actions" className="relative min-h-0 overflow-y-auto">
          {actions.length === 0 ? (
            <p className="text-dim">No actions in this period.</p>
          ) : (
            <AuditTable entries={actions} />
          )}
        </ScrollRegion>
      )}
    </section>
  );
}

/** Events, actions and notes. The last one up to the selected time is marked and kept in sight. */
function EventList(props: {
  activity: PeriodActivity;
  period: Period;
  onRemoveNote: ((noteId: string) => void) | null;
}) {
  const { activity, period, onRemoveNote } = props;
  const all = useMemo(() => mergePeriodActivity(activity, period), [activity, period]);
  const current = useStore(hoveredTime, (at) => all.findLastIndex(({ atUnixMs }) => Math.floor(atUnixMs) <= (at ?? 0)));
  const scroller = useRef<HTMLElement>(null);
  useEffect(() => {
    const list = scroller.current;
    const line = list?.querySelectorAll('li')[current];
    // Lines must not move away under the pointer.
    if (list && line && !list.matches(':hover')) list.scrollTop = line.offsetTop - list.clientHeight / 3;
  }, [current]);
  return (
    <ScrollRegion ref={scroller} label="List of events" className="relative min-h-0 overflow-y-auto">
      {all.length === 0 && <p className="text-dim">No events in this period.</p>}
      <ol>
        {all.map(({ key, atUnixMs, level, subject, text }, at) => (
          <li key={key} className={cn('flex rounded px-1.5 hover:bg-raise', at === current && 'bg-accentwash')}>
            <button
              type="button"
              className="flex flex-1 gap-2 py-0.5 text-left text-dim"
              onClick={() => selectTime(atUnixMs)}
            >
              <span className="shrink-0 font-mono text-xs/5">
                {formatDay(atUnixMs)} {formatClock(atUnixMs, true)}
              </span>
              <EventIcon level={level} />
              <span className="[overflow-wrap:anywhere]">
                <b className="font-medium text-text">{subject}</b> {text}
              </span>
            </button>
            {level === 'note' && onRemoveNote !== null && (
              <Button needsEngine variant="ghost" size="sm" className="h-6" onClick={() => onRemoveNote(key)}>
                Remove note
              </Button>
            )}
          </li>
        ))}
      </ol>
    </ScrollRegion>
  );
}

interface Happening {
  /** A note's key is its id. */
  readonly key: string;
  readonly atUnixMs: number;
  readonly level: EventLevel;
  readonly subject: string;
  readonly text: string;
}

/** The events, operators' actions and notes of a period in one list, oldest first. */
export function mergePeriodActivity(
  { events, actions, notes }: PeriodActivity,
  { fromUnixMs, toUnixMs }: Period,
): Happening[] {
  // An operation's beginning is both an event and an action. The action says who began it.
  const begun = new Set(actions.map(({ title, startedAtUnixMs }) => `${startedAtUnixMs} ${title}`));
  const others = events.filter(
    ({ atUnixMs, subject, level }) => level !== 'action' || !begun.has(`${atUnixMs} ${subject}`),
  );
  return [
    ...others.map((event): Happening => ({ ...event, key: String(event.eventId) })),
    ...actions.map(({ operationId: key, startedAtUnixMs: atUnixMs, title, why, ...author }): Happening => {
      const who = describeAuthor(author);
      return { key, atUnixMs, level: 'action', subject: title, text: `by ${who}${why === null ? '' : `: ${why}`}` };
    }),
    ...notes.map(
      ({ noteId, atUnixMs, who, text }): Happening => ({
        key: noteId,
        atUnixMs,
        level: 'note',
        subject: text,
        text: `noted by ${who}`,
      }),
    ),
  ]
    .filter(({ atUnixMs }) => atUnixMs >= fromUnixMs && atUnixMs <= toUnixMs)
    .sort((a, b) => a.atUnixMs - b.atUnixMs);
}
