/** The one answer to "is something else changing this cluster?". Commands share the engine, so ask right before the change. */
import type { Operation } from '../../../contract/model.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type Advice, asNextStep } from '../../state/failures/pure/advice.ts';
import type { Operations, RunningOperation } from '../../state/operations/operations.ts';
import type { StoredCluster } from '../../state/store/records.ts';

export interface Claimant {
  readonly cluster: Pick<StoredCluster, 'clusterId' | 'name'> & Partial<Pick<StoredCluster, 'origin'>>;
  /** Operations that have reserved this host count as being on the cluster. */
  readonly hostId?: string | undefined;
  /** Missing: every operation on the cluster. */
  readonly conflictsWith?: ((running: Operation) => boolean) | undefined;
  /** The operation that asks. Neither it nor the one that it is a part of is a conflict. */
  readonly askedBy?: string | undefined;
}

export function isConflict({ cluster, hostId, conflictsWith, askedBy }: Claimant, other: RunningOperation): boolean {
  const isOnCluster = worksOn(other, [cluster.clusterId, hostId]);
  const isSameCluster = other.kind === 'labDown' ? cluster.origin === 'lab' : isOnCluster;
  return isSameCluster && other.operationId !== askedBy && (conflictsWith?.(other) ?? true);
}

function worksOn({ clusterId, reserves = [] }: RunningOperation, ids: readonly (string | undefined)[]): boolean {
  return [clusterId, ...reserves].some((id) => id !== null && ids.includes(id));
}

/** The oldest running operation that is in the way. */
export function conflictOf(operations: Pick<Operations, 'running'>, claimant: Claimant): Operation | null {
  const running = operations.running();
  const whole = running.find(({ operationId }) => operationId === claimant.askedBy)?.partOf;
  return running.find((other) => other.operationId !== whole && isConflict(claimant, other)) ?? null;
}

/** For the refusals of a preview. */
export function conflictRefusals(operations: Pick<Operations, 'running'>, claimant: Claimant): string[] {
  const other = conflictOf(operations, claimant);
  return other === null ? [] : [`"${other.title}" is still running; wait for its end.`];
}

/** Throws FailureError `busy`. */
export function refuseConflict(operations: Pick<Operations, 'running'>, claimant: Claimant): void {
  const other = conflictOf(operations, claimant);
  if (other === null) return;
  throw new FailureError({
    kind: 'busy',
    message: `${claimant.cluster.name} is being worked on: ${other.title}.`,
    nextStep: 'Wait until that has ended.',
  });
}

/** Throws FailureError `busy` if an operation runs on one of these hosts or clusters, or is of one of the `kinds`. */
export function refuseWorkOn(
  operations: Pick<Operations, 'running'>,
  ids: readonly string[],
  kinds: readonly Operation['kind'][] = [],
): void {
  const other = operations.running().find((one) => worksOn(one, ids) || kinds.includes(one.kind));
  if (other === undefined) return;
  throw new FailureError({
    kind: 'busy',
    message: `An operation is running: ${other.title}.`,
    nextStep: 'Wait until it has ended, or stop it.',
  });
}

/** `unfinished`: what is in the way, with the ways on. Throws FailureError `unfinishedChange` unless it is null. */
export function refuseBeside(unfinished: Advice | null): void {
  if (unfinished !== null) throw unfinishedChange(unfinished);
}

export function unfinishedChange(unfinished: Advice): FailureError {
  return new FailureError({
    kind: 'unfinishedChange',
    message: 'Another change of the cluster is unfinished. Nothing was changed.',
    ...asNextStep(unfinished),
  });
}
