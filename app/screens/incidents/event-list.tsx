import { useEffect, useMemo, useRef } from 'react';
import type { Happenings } from '../../../electron/contract/incidents.ts';
import type { Period } from '../../../electron/contract/period.ts';
import { pointedAt } from '../../charts/chart-context.ts';
import { useStore } from '../../state/store.ts';
import { Button } from '../../ui/button.tsx';
import { cn } from '../../ui/class-names.ts';
import { EventIcon } from '../../ui/event-icon.tsx';
import { ScrollRegion } from '../../ui/scroll-region.tsx';
import { formatClock, formatDay } from '../../words/format.ts';
import { holdMoment } from './address.ts';
import { chronicleOf } from './chronicle.ts';

/** Events, actions and notes. The last one up to the selected moment is marked and kept in sight. */
export function EventList(props: {
  happenings: Happenings;
  period: Period;
  onRemoveNote: ((noteId: string) => void) | null;
}) {
  const { happenings, period, onRemoveNote } = props;
  const all = useMemo(() => chronicleOf(happenings, period), [happenings, period]);
  const current = useStore(pointedAt, (at) => all.findLastIndex(({ atUnixMs }) => Math.floor(atUnixMs) <= (at ?? 0)));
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
              onClick={() => holdMoment(atUnixMs)}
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
              <Button needsEngine look="ghost" size="sm" className="h-6" onClick={() => onRemoveNote(key)}>
                Remove note
              </Button>
            )}
          </li>
        ))}
      </ol>
    </ScrollRegion>
  );
}
