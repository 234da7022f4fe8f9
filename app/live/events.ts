/** The latest events of a cluster, newest first, updated while a screen shows them. */
import { useEffect, useState } from 'react';
import type { TimelineEvent } from '../../electron/contract/state/timeline-event.ts';
import { followStream } from './follow.ts';

const none: readonly TimelineEvent[] = [];

/** `limit`: 1 to 500. */
export function useTimelineEvents(clusterId: string, limit: number): readonly TimelineEvent[] {
  const [known, setKnown] = useState({ clusterId, events: none });
  useEffect(
    () =>
      followStream({
        open: (client, signal) => client.events.watch({ clusterId, limit }, { signal }),
        onValue: (batch) =>
          setKnown((before) => ({
            clusterId,
            events: mergeTimelineEvents(before.clusterId === clusterId ? before.events : none, batch, limit),
          })),
        whenItEnds: 'reopen',
      }),
    [clusterId, limit],
  );
  return known.clusterId === clusterId ? known.events : none;
}

/** Newest first, at most `limit`. Removes duplicates: a subscription repeats some events after a reconnect. */
export function mergeTimelineEvents(
  before: readonly TimelineEvent[],
  batch: readonly TimelineEvent[],
  limit: number,
): readonly TimelineEvent[] {
  const byId = new Map([...before, ...batch].map((event) => [event.eventId, event]));
  return [...byId.values()].sort((a, b) => b.atUnixMs - a.atUnixMs || b.eventId - a.eventId).slice(0, limit);
}
