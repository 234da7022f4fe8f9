/** Commands share the engine, so another one may begin during any `await`. Call these right before the change. */
import { FailureError } from '../failures/failure.ts';
import type { Operations } from '../operations/operations.ts';
import type { StoredCluster } from '../store/records.ts';
import type { FleetStore } from '../store/store.ts';

/** Throws FailureError `busy`. */
export function refuseWhileBusy(operations: Operations, { clusterId, name }: StoredCluster): void {
  const running = operations.runningOn(clusterId);
  if (!running) return;
  throw new FailureError({
    kind: 'busy',
    message: `${name} is being worked on: ${running.title}.`,
    nextStep: 'Wait until that has ended.',
  });
}

/** Equal plans have the same ids, so the store alone would take the second cluster for the first. */
export function refuseTakenName(store: FleetStore, name: string): void {
  if (!store.listClusters().some((cluster) => cluster.name === name)) return;
  throw new FailureError({
    kind: 'busy',
    message: `Another command has begun to create ${name} meanwhile. This one changed nothing.`,
    nextStep: 'Wait until that has ended.',
  });
}
