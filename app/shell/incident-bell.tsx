/** Lists the open and the latest incidents, and counts the unread ones. */
import { Popover } from '@base-ui/react/popover';
import { Bell } from 'lucide-react';
import { useState } from 'react';
import { IncidentLine } from '../live/incidents/incident-line.tsx';
import { addressOf, incidents, markIncidentsRead, unreadIn } from '../live/incidents/incidents.ts';
import { useStore } from '../state/store.ts';
import { Button } from '../ui/button.tsx';
import { cn } from '../ui/class-names.ts';

const MOST_LISTED = 50;

export function IncidentBell() {
  const known = useStore(incidents);
  const unread = unreadIn(known);
  const [open, setOpen] = useState(false);
  const goOn = known.filter(({ endedAtUnixMs }) => endedAtUnixMs === null).length;
  return (
    <Popover.Root
      open={open}
      onOpenChange={(next) => {
        setOpen(next);
        if (next) markIncidentsRead();
      }}
    >
      <Popover.Trigger
        render={
          <Button
            look="ghost"
            size="icon"
            className={cn('relative', goOn > 0 && 'text-bad')}
            aria-label={`Incidents: ${goOn} active, ${unread} unread`}
            data-testid="incident-bell"
          >
            <Bell aria-hidden className="size-4" />
            {unread > 0 && (
              <span
                aria-hidden
                className="absolute -top-0.5 -right-0.5 min-w-4 rounded-full bg-bad px-1 text-2xs/4 font-semibold text-onaccent"
              >
                {unread}
              </span>
            )}
          </Button>
        }
      />
      <Popover.Portal>
        <Popover.Positioner side="right" align="start" sideOffset={8} className="z-40">
          <Popover.Popup
            className="max-h-[70vh] w-96 overflow-y-auto rounded-xl border border-edge/70 bg-panel p-1.5 shadow-2xl shadow-black/40 outline-none"
            data-testid="incidents"
          >
            <header className="px-2.5 py-1.5">
              <Popover.Title className="font-semibold">Incidents</Popover.Title>
              <p className="text-xs text-faint">{goOn === 0 ? 'None active' : `${goOn} active`}.</p>
            </header>
            {known
              .filter(({ endedAtUnixMs }, at) => at < MOST_LISTED || endedAtUnixMs === null)
              .map((incident) => (
                <a
                  key={incident.incidentId}
                  href={addressOf(incident)}
                  onClick={() => setOpen(false)}
                  className="flex gap-2 rounded-md px-2.5 py-2 outline-offset-[-2px] hover:bg-raise"
                >
                  <IncidentLine incident={incident} />
                </a>
              ))}
          </Popover.Popup>
        </Popover.Positioner>
      </Popover.Portal>
    </Popover.Root>
  );
}
