import type { UnfinishedChange } from './records.ts';
import type { FleetStore } from './store.ts';

/** What other consoles have done meanwhile is not known here. */
const STEPS_COUNT_FOR_MS = 3_600_000;
const RECENT_OPERATIONS = 200;

/** Finished steps count for an hour, and until another operation on the cluster. A `skipsDone` change ends with them. */
export function unfinishedChangesOf(store: FleetStore, clusterId: string, nowUnixMs: number): UnfinishedChange[] {
  const isUntouched = ({ title, atUnixMs }: UnfinishedChange) =>
    nowUnixMs - atUnixMs < STEPS_COUNT_FOR_MS &&
    store
      .listOperations(RECENT_OPERATIONS)
      .filter((one) => one.clusterId === clusterId && one.startedAtUnixMs >= atUnixMs && one.state !== 'running')
      .every((one) => one.title === title && one.state !== 'succeeded');
  return store
    .listUnfinishedChanges(clusterId)
    .flatMap((one) => (isUntouched(one) ? [one] : one.skipsDone ? [] : [{ ...one, done: [] }]));
}
