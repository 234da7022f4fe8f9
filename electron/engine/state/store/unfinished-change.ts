import type { UnfinishedChange } from './records.ts';
import type { FleetStore } from './store.ts';

/** What other consoles have done meanwhile is not known here. */
const STEPS_COUNT_FOR_MS = 3_600_000;
const RECENT_OPERATIONS = 200;

/** Steps that would be skipped count only until another operation on the cluster, which may have undone them. */
export function unfinishedChangeOf(store: FleetStore, clusterId: string, nowUnixMs: number): UnfinishedChange | null {
  const stored = store.getUnfinishedChange(clusterId);
  if (!stored?.skipsDone) return stored;
  if (nowUnixMs - stored.atUnixMs >= STEPS_COUNT_FOR_MS) return null;
  const since = store
    .listOperations(RECENT_OPERATIONS)
    .filter((one) => one.clusterId === clusterId && one.startedAtUnixMs >= stored.atUnixMs && one.state !== 'running');
  return since.every(({ title, state }) => title === stored.title && state !== 'succeeded') ? stored : null;
}
