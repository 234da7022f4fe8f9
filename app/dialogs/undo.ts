/** Finds the action that undoes an operation. It opens the usual preview. */
import type { Action } from '../../electron/contract/changes/actions.ts';
import type { ClusterView, Operation } from '../../electron/contract/model/model.ts';

export interface UndoAction {
  readonly label: string;
  readonly action: Action;
}

/** The previous leader, by the id of the operation that moved the leadership. Only for operations of this window. */
const leadersBefore = new Map<string, string>();

export function rememberLeaderForUndo(operationId: string, nodeId: string | undefined): void {
  if (nodeId !== undefined) leadersBefore.set(operationId, nodeId);
}

/** null: the operation cannot be undone, or there is nothing left to undo. */
export function undoActionFor(operation: Operation, cluster: ClusterView | null): UndoAction | null {
  const { operationId, kind, state, nodeId, startedAtUnixMs } = operation;
  if (state !== 'succeeded' || cluster === null) return null;
  const { clusterId } = cluster;
  if ((kind === 'nodeStop' || kind === 'nodeKill') && nodeId !== null) {
    const condition = cluster.nodes.find((node) => node.nodeId === nodeId)?.condition;
    const isDown = condition === 'stopped' || condition === 'failed';
    return isDown ? { label: 'Start again', action: { kind: 'nodeStart', clusterId, nodeId } } : null;
  }
  if (kind === 'faultInject') {
    const fault = cluster.faults.find(
      ({ injectedAtUnixMs, endedAtUnixMs }) => endedAtUnixMs === null && injectedAtUnixMs >= startedAtUnixMs,
    );
    return fault ? { label: 'Heal', action: { kind: 'heal', clusterId, faultId: fault.faultId } } : null;
  }
  const before = leadersBefore.get(operationId);
  if (kind === 'failover' && before !== undefined && cluster.leader?.nodeId === nodeId && before !== nodeId)
    return { label: 'Move the leader back', action: { kind: 'failover', clusterId, target: before } };
  return null;
}
