/** Tells from a node's successive samples whether its disk is slow. Pure. */
import { SLOW_SYNC_MS } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import type { LatencyPercentiles } from '../../../../cluster-node/shared/contract/calls/sample.ts';

/** The disk counts as slow after this many slow samples in a row. A single slow second does not predict the next. */
const SLOW_SAMPLES = 3;
/** After this many samples without a sync, the speed of the disk is unknown. */
const IDLE_SAMPLES = 15;

export interface SlowDiskSyncs {
  /** The number of consecutive slow samples, ignoring samples in which no sync completed. */
  readonly samples: number;
  readonly idleSamples: number;
  /** The last median. */
  readonly tookMs: number;
}

/** `before`: the result for the node's previous sample. null: its syncs are not slow. */
export function nextSlowDiskSyncs(before: SlowDiskSyncs | null, { p50Ms }: LatencyPercentiles): SlowDiskSyncs | null {
  if (p50Ms === null)
    return before === null || before.idleSamples >= IDLE_SAMPLES
      ? null
      : { ...before, idleSamples: before.idleSamples + 1 };
  return p50Ms < SLOW_SYNC_MS ? null : { samples: (before?.samples ?? 0) + 1, idleSamples: 0, tookMs: p50Ms };
}

/** The field of an observation. Empty unless the disk has been slow for long enough. */
export function slowSyncFieldOf(syncs: SlowDiskSyncs | null): { slowSyncMs?: number } {
  return syncs !== null && syncs.samples >= SLOW_SAMPLES ? { slowSyncMs: syncs.tookMs } : {};
}
