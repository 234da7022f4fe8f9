/** Tells from a node's successive samples whether its disk hangs. Pure. */
import { DISK_HANGS_AFTER_MS } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import type { NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';

export interface DiskWait {
  readonly sample: NodeSample;
  /** On the engine's clock: since when records have been waiting and none was synced. null: none are waiting. */
  readonly sinceUnixMs: number | null;
  readonly isHanging: boolean;
}

/** `before`: the result for the node's previous sample. */
export function diskWaitOf(before: DiskWait | null, sample: NodeSample, atUnixMs: number): DiskWait {
  const last = before?.sample.startedAtUnixMs === sample.startedAtUnixMs ? before : null;
  const isWaiting = sample.queues.unsyncedRecords > 0;
  const goesOn = isWaiting && last !== null && last.sinceUnixMs !== null && !hasSynced(last.sample, sample);
  const sinceUnixMs = goesOn ? last.sinceUnixMs : isWaiting ? atUnixMs : null;
  // Nodes of earlier releases do not report how long a write has been pending.
  const pendingMs = sample.writePendingMs ?? atUnixMs - (sinceUnixMs ?? atUnixMs);
  // If each write takes that long, the end of one is no recovery.
  const isNoBetter = goesOn || (isWaiting && (sample.fsyncLatency.p50Ms ?? 0) >= DISK_HANGS_AFTER_MS);
  const isHanging = pendingMs >= DISK_HANGS_AFTER_MS || (last?.isHanging === true && isNoBetter);
  return { sample, sinceUnixMs, isHanging };
}

/** The count alone is not enough: the samples of another console reset it. */
function hasSynced(before: NodeSample, now: NodeSample): boolean {
  const added = now.queues.unsyncedRecords - before.queues.unsyncedRecords;
  return now.fsyncLatency.count > 0 || added < 0 || (added === 0 && now.acceptedUpTo > before.acceptedUpTo);
}
