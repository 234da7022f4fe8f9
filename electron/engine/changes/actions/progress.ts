/** The steps that an interrupted action has done, so that the same action continues after them. */
import * as z from 'zod';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { ActionStep } from './action-kind.ts';

const PROGRESS = 'actionProgress';
/** `title` is the action's, and `done` has the `keyOf` of its steps. */
const progressSchema = z.object({ title: z.string(), done: z.array(z.string()), atUnixMs: z.number() });
/** What other consoles have done meanwhile is not known here. */
const CONTINUED_WITHIN_MS = 3_600_000;
const RECENT_OPERATIONS = 200;

export function keyOf({ title, says }: ActionStep): string {
  return JSON.stringify([title, says]);
}

/** Empty after another operation on the cluster, which may have undone them. */
export function doneSteps(store: FleetStore, { cluster, nowUnixMs }: ClusterStatus, title: string): string[] {
  const stored = store.getDocument(PROGRESS, cluster.clusterId, progressSchema);
  if (stored?.title !== title || nowUnixMs - stored.atUnixMs >= CONTINUED_WITHIN_MS) return [];
  const since = store
    .listOperations(RECENT_OPERATIONS)
    .filter((one) => one.clusterId === cluster.clusterId && one.startedAtUnixMs >= stored.atUnixMs);
  return since.every((one) => one.title === title && one.state !== 'succeeded') ? stored.done : [];
}

/** null: the action has ended. */
export function storeProgress(store: FleetStore, clusterId: string, now: z.infer<typeof progressSchema> | null): void {
  if (now === null) store.removeDocument(PROGRESS, clusterId);
  else store.putDocument(PROGRESS, clusterId, now);
}

/** Equal steps are left out as often as they were done. The last step stays, because it is never stored as done. */
export function stepsLeft(steps: readonly ActionStep[], done: readonly string[]): readonly ActionStep[] {
  const unmatched = [...done];
  const firstOpen = steps.findIndex((step) => {
    const at = unmatched.indexOf(keyOf(step));
    if (at >= 0) unmatched.splice(at, 1);
    return at < 0;
  });
  return steps.slice(firstOpen);
}
