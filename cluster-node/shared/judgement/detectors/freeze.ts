/** Decides whether a node's process was frozen, from the recorder's samples of that node. */
import type { UntimedSample } from '../../contract/calls/recording.ts';
import type { DetectorVerdicts } from '../../contract/calls/sample.ts';
import { type LinkTiming, peerSilenceLimitMs } from './links.ts';

/** A process that ran or waited for a CPU for this share of a pause was busy. */
const BUSY_RATIO = 0.8;
/** The peers' reports may miss the node for this long after it has resumed. */
const REJOINING_MS = 1500;

type Sample = Pick<UntimedSample, 'longestPauseMs' | 'cpuWaitMs' | 'cpuRunMs'>;

/** What the process did during the sample's longest pause. */
export function pauseKindOf({ longestPauseMs, cpuWaitMs, cpuRunMs }: Sample): 'waitingForCpu' | 'busy' | 'frozen' {
  const [pauseMs, waitMs] = [longestPauseMs ?? 0, cpuWaitMs ?? 0];
  if (waitMs >= pauseMs / 2) return 'waitingForCpu';
  return (cpuRunMs ?? 0) + waitMs >= pauseMs * BUSY_RATIO ? 'busy' : 'frozen';
}

/** Reports only freezes that were long enough for the peers to miss the node. */
export class FreezeDetector {
  #sinceFreezeMs = Infinity;

  get report(): Pick<DetectorVerdicts, 'wasFrozen'> {
    return this.#sinceFreezeMs <= REJOINING_MS ? { wasFrozen: true } : {};
  }

  /** Call it for each sample, in order. */
  take(sample: UntimedSample, { electionTimeoutMs }: LinkTiming): void {
    const isLong = (sample.longestPauseMs ?? 0) >= peerSilenceLimitMs(electionTimeoutMs);
    this.#sinceFreezeMs = isLong && pauseKindOf(sample) === 'frozen' ? 0 : this.#sinceFreezeMs + sample.spanMs;
  }
}
