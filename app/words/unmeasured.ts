/** Explains why no disk sync was measured in the last second. */
import type { NodeSample } from '../../electron/contract/model/model.ts';

type Queues = Pick<NodeSample, 'queues'>;

/** "idle": there were no writes. "waiting": writes are waiting and none finished. null: no node reports. */
export function whyNoLatency(samples: readonly Queues[]): 'idle' | 'waiting' | null {
  if (samples.length === 0) return null;
  return samples.some(({ queues }) => queues.unsyncedRecords > 0) ? 'waiting' : 'idle';
}
