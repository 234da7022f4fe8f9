/** Compares how long a node waits for a sync with how long its device takes, to find out which one is slow. */
import { SLOW_SYNC_MS } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import type { DiskSample } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import { formatDuration } from '../../../../../cluster-node/shared/contract/common/wording.ts';

const SLOW_DEVICE_MS = 10;

export interface DiskSyncLatencies {
  /** 99th percentile of the node's group commits. null: it made none. */
  readonly nodeP99Ms: number | null;
  readonly nodeP50Ms: number | null;
  readonly disk: Pick<DiskSample, 'flushLatencyMs' | 'writeLatencyMs' | 'queueDepth' | 'busyRatio'> | null;
}

export interface DiskSyncVerdict {
  readonly text: string;
  readonly level: 'ok' | 'warn' | 'unknown';
}

export const unknownDiskSyncVerdict: DiskSyncVerdict = { level: 'unknown', text: 'the node is not reporting' };

export function judgeDiskSync({ nodeP99Ms, nodeP50Ms, disk }: DiskSyncLatencies): DiskSyncVerdict {
  if (nodeP99Ms === null) return { level: 'unknown', text: 'the node did not sync during this second' };
  const isSlow = (nodeP50Ms ?? 0) >= SLOW_SYNC_MS;
  const device = Math.max(disk?.flushLatencyMs ?? -1, disk?.writeLatencyMs ?? -1);
  if (disk === null || device < 0)
    return {
      level: isSlow ? 'warn' : 'unknown',
      text: `${formatDuration(nodeP99Ms)} per sync; the latency of the device is unknown`,
    };
  if (!isSlow)
    return { level: 'ok', text: `${formatDuration(nodeP99Ms)} per sync, the device takes ${formatDuration(device)}` };
  if (device >= SLOW_DEVICE_MS) {
    const crowded = (disk.queueDepth ?? 0) >= 4 ? `, with ${Math.round(disk.queueDepth ?? 0)} requests in flight` : '';
    return {
      level: 'warn',
      text: `${formatDuration(nodeP99Ms)} per sync: the device itself takes ${formatDuration(device)} on average${crowded}`,
    };
  }
  return {
    level: 'warn',
    text: `${formatDuration(nodeP99Ms)} per sync, though the device takes ${formatDuration(device)} on average: individual requests are slow, or the time is spent in the file system or waiting for a CPU`,
  };
}
