/** Holds a new quota against what the nodes store now. */
import { formatBytes } from '../../../../../cluster-node/contract/wording.ts';
import { type ClusterStatus, isServing } from '../../../monitoring/status/cluster-status.ts';
import { limitMs } from '../../../state/failures/limits.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import { follow } from '../../runner/follow.ts';
import type { ClusterContext } from '../host/context.ts';

/** Empty unless the quota would stop puts that a node takes now. */
export function quotaRefusals({ members }: ClusterStatus, wantedBytes: number): Advice[] {
  const stopped = members
    .flatMap(({ sample }) => sample?.store ?? [])
    .filter(({ bytes, quotaBytes }) => bytes > wantedBytes && bytes <= (quotaBytes ?? bytes));
  if (stopped.length === 0) return [];
  const held = formatBytes(Math.max(...stopped.map(({ bytes }) => bytes)));
  return [
    advice(
      `Keys and history take ${held}, so a quota of ${formatBytes(wantedBytes)} would stop every put. Set a higher quota, or delete keys and compact the history first.`,
      { kind: 'readRunbook', runbook: 'quota-reached' },
    ),
  ];
}

export async function observeQuota(
  { nodes }: ClusterContext,
  { clusterId, settings }: StoredCluster,
  signal = new AbortController().signal,
): Promise<Advice[]> {
  if (settings?.quotaBytes === undefined) return [];
  // An engine that has just started has heard no node yet.
  await follow(nodes, { clusterId, timeoutMs: limitMs.reports, signal }, isServing);
  return quotaRefusals(nodes.status(clusterId), settings.quotaBytes);
}
