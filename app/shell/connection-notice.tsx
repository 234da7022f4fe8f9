import { Unplug } from 'lucide-react';
import { fleetStore } from '../live/fleet.ts';
import { toLocalTime, useNow } from '../state/clock.ts';
import { engineConnectionStore, type EngineConnection, reconnectNow } from '../state/connection.ts';
import { useStore } from '../state/store.ts';
import { Button } from '../ui/button.tsx';
import { formatAge, formatTimestamp } from '../words/format.ts';

/** Warns that the engine does not answer and the shown data is old. */
export function ConnectionNotice() {
  const link = useStore(engineConnectionStore);
  const knownAt = useStore(fleetStore, (value) => value?.atUnixMs ?? null);
  const now = toLocalTime(useNow());
  if (link.state !== 'lost' && link.state !== 'silent') return null;
  return (
    <div
      role="alert"
      data-testid="connection-lost"
      className="flex items-center gap-3 border-b border-bad/60 bg-badwash px-5 py-2.5"
    >
      <Unplug aria-hidden className="size-4 shrink-0 text-bad" />
      <p>
        <b className="font-semibold">
          {link.state === 'silent'
            ? "The console's engine does not respond."
            : 'The console has lost the connection to its engine.'}
        </b>{' '}
        <span className="text-dim">
          {knownAt === null ? 'There is no data yet. ' : `Showing the state as of ${formatTimestamp(knownAt)}. `}
          The engine is the process that connects the console to your hosts. Your clusters do not depend on it.
        </span>
      </p>
      <span className="ml-auto text-xs whitespace-nowrap text-dim">{whatComes(link, now)}</span>
      {link.retryAtUnixMs !== null && (
        <Button size="sm" onClick={reconnectNow}>
          Try now
        </Button>
      )}
    </div>
  );
}

function whatComes({ state, sinceUnixMs, retryAtUnixMs }: EngineConnection, nowUnixMs: number): string {
  if (state === 'silent') return `no response for ${formatAge(nowUnixMs - sinceUnixMs)}`;
  if (retryAtUnixMs === null) return '';
  return `next attempt in ${Math.ceil(Math.max(0, retryAtUnixMs - nowUnixMs) / 1000)} s`;
}
