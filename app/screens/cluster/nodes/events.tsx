import type { TimelineEvent } from '../../../../electron/contract/state/timeline-event.ts';
import { useTimelineEvents } from '../../../live/events.ts';
import { Collapsible } from '../../../ui/collapsible.tsx';
import { EventIcon } from '../../../ui/event-icon.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { formatClock, formatDay } from '../../../words/format.ts';

export function ClusterEvents({ clusterId }: { clusterId: string }) {
  return (
    <Collapsible title="Latest events">
      <EventList clusterId={clusterId} />
    </Collapsible>
  );
}

function EventList({ clusterId }: { clusterId: string }) {
  const events = useTimelineEvents(clusterId, 60);
  return (
    <div className="surface px-3.5 py-2" data-testid="events">
      {events.length === 0 ? (
        <p className="text-dim">No events yet.</p>
      ) : (
        <ScrollRegion label="List of events" className="max-h-72 overflow-y-auto">
          <ol>
            {events.map((event) => (
              <EventLine key={event.eventId} event={event} />
            ))}
          </ol>
        </ScrollRegion>
      )}
    </div>
  );
}

function EventLine({ event }: { event: TimelineEvent }) {
  return (
    <li className="grid grid-cols-[auto_18px_1fr] items-baseline gap-x-1 py-[3px] text-dim">
      <time className="min-w-[20ch] font-mono text-xs" dateTime={new Date(event.atUnixMs).toISOString()}>
        {formatDay(event.atUnixMs)} {formatClock(event.atUnixMs, true)}
      </time>
      <EventIcon level={event.level} />
      <span>
        <b className="font-medium text-text">{event.subject}</b> {event.text}
      </span>
    </li>
  );
}
