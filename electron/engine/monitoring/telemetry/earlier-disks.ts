/** Runs the slow disk detector for a node of an earlier release, which reports too little about its disk. */
import type { NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { SlowDiskDetector } from '../../../../cluster-node/shared/judgement/detectors/slow-disk.ts';

export class EarlierReleaseDisk {
  readonly #detector = new SlowDiskDetector();
  #before: NodeSample | null = null;
  #waitsSinceUnixMs = 0;

  /** Call it for each sample, in order. */
  complete(sample: NodeSample, atUnixMs: number): NodeSample {
    if (this.#before === null || !isStillWaiting(this.#before, sample)) this.#waitsSinceUnixMs = atUnixMs;
    this.#before = sample;
    const { writePendingMs = atUnixMs - this.#waitsSinceUnixMs, fsyncLatency, eventLoopLagMs: longestPauseMs } = sample;
    const longestSyncMs = Math.max(writePendingMs, fsyncLatency.p99Ms ?? 0);
    this.#detector.take({
      spanMs: 1000,
      fsyncP50Ms: fsyncLatency.p50Ms,
      longestSyncMs,
      longestPauseMs,
      isDiskFull: Number(!sample.votes),
    });
    return { ...sample, ...this.#detector.report, writePendingMs };
  }
}

/** `fsyncLatency.count` alone is not enough, because another console's samples reset it. */
function isStillWaiting(before: NodeSample, now: NodeSample): boolean {
  const added = now.queues.unsyncedRecords - before.queues.unsyncedRecords;
  const hasSynced = now.fsyncLatency.count > 0 || added < 0 || (added === 0 && now.acceptedUpTo > before.acceptedUpTo);
  return before.startedAtUnixMs === now.startedAtUnixMs && before.queues.unsyncedRecords > 0 && !hasSynced;
}
