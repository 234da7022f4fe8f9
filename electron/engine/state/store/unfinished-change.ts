import type { UnfinishedChange } from './records.ts';
import type { FleetStore } from './store.ts';

/** Completed steps expire, because this console does not know what other consoles have done since. */
const STEPS_COUNT_FOR_MS = 3_600_000;
const RECENT_OPERATIONS = 200;

/** Completed steps expire after an hour or the cluster's next operation. A `skipsDone` change expires with them. */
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
