import { implement } from '@orpc/server';
import { eventCalls } from '../../../contract/events.ts';
import type { FleetStore } from './store.ts';
import { watchTimeline } from './timeline.ts';

const os = implement(eventCalls);

export function eventHandlers(store: FleetStore) {
  return os.router({
    list: os.list.handler(({ input }) => store.listEvents(input)),
    watch: os.watch.handler(({ input, signal }) => watchTimeline(store, { ...input, signal })),
  });
}
