/** A subscription to the timeline: first the last events, then each new one. */
import type { TimelineEvent } from '../../../contract/state/timeline-event.ts';
import { streamLatestValues } from '../basics/latest.ts';
import type { FleetStore } from './store.ts';

/** A reader that is further behind gets only the newest events. */
const MAX_WAITING = 1000;

export interface TimelineRequest {
  /** null: of all clusters. */
  readonly clusterId: string | null;
  /** How many past events are sent first. */
  readonly limit: number;
  readonly signal?: AbortSignal | undefined;
}

/** Yields batches of events, oldest first. */
export function watchTimeline(store: FleetStore, { clusterId, limit, signal }: TimelineRequest) {
  let waiting: TimelineEvent[] | null = null;
  const read = () => {
    const batch = waiting ?? store.listEvents({ clusterId, limit }).reverse();
    waiting = [];
    return batch;
  };
  const subscribe = (onChange: () => void) =>
    store.onEvent((event) => {
      if (waiting === null || (clusterId !== null && event.clusterId !== clusterId)) return;
      if (waiting.push(event) > MAX_WAITING) waiting.shift();
      onChange();
    });
  return streamLatestValues({ read, subscribe, signal });
}
