/** Helps to change a cluster if some hosts do not answer or it takes no writes. */
import type { NodeReader } from '../../../monitoring/live/node-port.ts';
import { type ClusterStatus, isServing } from '../../../monitoring/status/cluster-status.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import { waitWhileProgressing } from '../../runner/progress-monitor.ts';

/** True if every working node refuses puts because it has reached its quota. A new quota needs a restart. */
export function isAboveQuota({ members, working }: ClusterStatus): boolean {
  const samples = members.flatMap(({ memberSlot, sample }) => (working.includes(memberSlot) && sample) || []);
  return (
    samples.length > 0 && samples.every(({ activeAlarms }) => activeAlarms.some(({ kind }) => kind === 'memoryShort'))
  );
}

/** True if the cluster has worked before but takes no writes now. Then work on the reachable hosts cannot make it worse. */
export async function hasStoppedWriting(port: NodeReader, clusterId: string, signal: AbortSignal): Promise<boolean> {
  const wait = { clusterId, timeoutMs: progressTimeoutsMs.election, signal };
  const serving = await waitWhileProgressing(port, wait, (now) => (isServing(now) ? now : null));
  if (serving !== null) return isAboveQuota(serving);
  const status = port.status(clusterId);
  // After an interrupted restore or recovery, no node has run in the present generation.
  const hasWorked = status.configId > 0 || (status.cluster.beginnings?.length ?? 0) > 0;
  return hasWorked && isServing(status) === false;
}
