/** Helps to change a cluster if some hosts do not answer or some nodes were stopped on purpose. */
import { verbIn } from '../../../../cluster-node/contract/earlier-releases.ts';
import type { Operation } from '../../../contract/model.ts';
import { follow } from '../../actions/follow.ts';
import type { NodePort } from '../../actions/node-port.ts';
import { type ClusterStatus, isServing } from '../../status/cluster-status.ts';
import type { StoredMember } from '../../store/records.ts';
import type { FleetStore } from '../../store/store.ts';

const SERVES_WITHIN_MS = 10_000;
const OPERATIONS_SEARCHED = 1000;
const serviceActions: ReadonlySet<string> = new Set(['nodeStart', 'nodeStop', 'nodeRestart', 'nodeKill']);

export function isMajority(some: number, all: number): boolean {
  return some > all / 2;
}

/** True if every working node refuses puts for its quota. A new quota takes effect with a restart. */
export function isAboveQuota({ members, working }: ClusterStatus): boolean {
  const samples = members.flatMap(({ memberSlot, sample }) => (working.includes(memberSlot) && sample) || []);
  return (
    samples.length > 0 && samples.every(({ activeAlarms }) => activeAlarms.some(({ kind }) => kind === 'memoryShort'))
  );
}

/** True if the cluster has worked before but takes no writes now. Then work on the reachable hosts cannot make it worse. */
export async function hasStoppedWriting(port: NodePort, clusterId: string, signal: AbortSignal): Promise<boolean> {
  const wait = { clusterId, timeoutMs: SERVES_WITHIN_MS, signal };
  const serving = await follow(port, wait, (now) => (isServing(now) ? now : null));
  if (serving !== null) return isAboveQuota(serving);
  const status = port.status(clusterId);
  // After an interrupted restore or recovery, no node has run in the present generation.
  const hasWorked = status.configId > 0 || (status.cluster.beginnings?.length ?? 0) > 0;
  return hasWorked && isServing(status) === false;
}

/** Nodes that were stopped through this console and not started since. */
export function stoppedOnPurpose(store: FleetStore, clusterId: string): ReadonlySet<string> {
  const operations = store.listOperations(OPERATIONS_SEARCHED).filter((one) => one.clusterId === clusterId);
  const stopped = store.listMembers(clusterId).filter((member) => {
    const last = operations.find((operation) => concerns(operation, member));
    return last?.kind === 'nodeStop';
  });
  return new Set(stopped.map((member) => member.nodeId));
}

/** True if the operation started or stopped the node, alone or with others. */
function concerns({ kind, nodeId, steps }: Operation, member: StoredMember): boolean {
  if (nodeId !== null) return nodeId === member.nodeId && serviceActions.has(kind);
  return steps.some(
    ({ hostId, step, verb = verbIn(step), state }) =>
      hostId === member.hostId &&
      (verb === 'start' || verb === 'restart') &&
      (state === 'succeeded' || state === 'unchanged'),
  );
}
