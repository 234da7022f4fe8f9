/** Detects if another operation is changing a cluster. Commands share the engine, so check right before a change. */
import { FailureError } from '../../state/failures/failure.ts';
import { type Advice, asNextStep } from '../../state/failures/pure/advice.ts';
import {
  NON_DATA_RESOURCES,
  type ClusterResource,
  type OperationManager,
  type OperationSpec,
  type RunningOperation,
  titleWithAuthor,
} from '../../state/operations/operations.ts';
import type { StoredCluster } from '../../state/store/records.ts';

/** A change conflicts with each running operation that changes something which it needs. */
export interface ConflictScope extends Pick<OperationSpec, 'changes' | 'reserves'> {
  /** Default: the change needs the whole cluster, so it conflicts with every operation on that cluster. */
  readonly needs?: readonly ClusterResource[];
  /** Operations that have reserved this host count as being on the cluster. */
  readonly hostId?: string | undefined;
}

export const nodeResource = (nodeId: string): ClusterResource => `node ${nodeId}`;
export const DATA_REPLACEMENT_SCOPE: ConflictScope = { changes: [...NON_DATA_RESOURCES, 'data'] };

export interface ConflictCandidate {
  readonly cluster: (Pick<StoredCluster, 'clusterId' | 'name'> & Partial<Pick<StoredCluster, 'origin'>>) | null;
  readonly touches?: ConflictScope | undefined;
  /** The calling operation. Neither it nor its parent operation counts as a conflict. */
  readonly askedBy?: string | undefined;
}

export function conflictsWithOperation(
  { cluster, touches = {}, askedBy }: ConflictCandidate,
  other: RunningOperation,
): boolean {
  const { needs, hostId, reserves = [] } = touches;
  const sharesPlace = [other.clusterId, ...other.reserves].some(
    (id) => id && [cluster?.clusterId, hostId, ...reserves].includes(id),
  );
  const isChanged = (part: ClusterResource) =>
    other.changes.includes(part) || (part.startsWith('node ') && other.changes.includes('nodes'));
  const endsLab = other.kind === 'labDown' && cluster?.origin === 'lab';
  return (sharesPlace || endsLab) && other.operationId !== askedBy && (needs?.some(isChanged) ?? true);
}

/** The oldest running operation that conflicts with this scope. */
export function findConflictingOperation(
  operations: Pick<OperationManager, 'running'>,
  claimant: ConflictCandidate,
): RunningOperation | null {
  const running = operations.running();
  const whole = running.find(({ operationId }) => operationId === claimant.askedBy)?.partOf;
  return running.find((other) => other.operationId !== whole && conflictsWithOperation(claimant, other)) ?? null;
}

/** For the refusals of a preview. */
export function conflictRefusals(operations: Pick<OperationManager, 'running'>, claimant: ConflictCandidate): string[] {
  const other = findConflictingOperation(operations, claimant);
  return other === null ? [] : [describeRunningOperation(other)];
}

const describeRunningOperation = ({ title, startedBy }: RunningOperation) =>
  `"${title}"${startedBy ? ` by ${startedBy}` : ''} is still running; wait for it to finish.`;

/** Throws FailureError `busy`. */
export function refuseIfConflicting(operations: Pick<OperationManager, 'running'>, claimant: ConflictCandidate): void {
  const other = findConflictingOperation(operations, claimant);
  if (other !== null) throw operationConflictError(other, claimant.cluster);
}

export function operationConflictError(other: RunningOperation, cluster: ConflictCandidate['cluster']): FailureError {
  const title = titleWithAuthor(other);
  return new FailureError({
    kind: 'busy',
    message: cluster
      ? `${cluster.name} is busy with another operation: ${title}.`
      : `An operation is running: ${title}.`,
    nextStep: cluster ? 'Wait until that operation has finished.' : 'Wait until it has finished, or stop it.',
  });
}

/** `unfinished`: the blocking change and its remedies. Throws FailureError `unfinishedChange` unless null. */
export function refuseIfUnfinished(unfinished: Advice | null): void {
  if (unfinished !== null) throw unfinishedChangeError(unfinished);
}

export function unfinishedChangeError(unfinished: Advice): FailureError {
  return new FailureError({
    kind: 'unfinishedChange',
    message: 'Another change to the cluster is unfinished. Nothing was changed.',
    ...asNextStep(unfinished),
  });
}
