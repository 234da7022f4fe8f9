/** Decides whether a disk is slow, from the recorder's samples of its node. */
import type { UntimedSample } from '../../contract/calls/recording.ts';
import type { DetectorVerdicts } from '../../contract/calls/sample.ts';
import { DISK_HANGS_AFTER_MS, SLOW_SYNC_MS, STALLED_SYNC_MS } from '../../contract/common/conditions.ts';

/** Syncs must be slow for this long to affect the health. A single slow second does not predict the next. */
const REPORTED_AFTER_MS = 3000;
/** A single fast second does not end an episode. */
const MAX_FAST_MS = 1500;
/** After this long without a sync, the speed of the disk is unknown. */
export const MAX_IDLE_MS = 15_000;

type Sample = Pick<UntimedSample, 'spanMs' | 'fsyncP50Ms' | 'longestSyncMs' | 'longestPauseMs' | 'isDiskFull'>;

/** The measured time of a sync includes any pause of the process. */
export const isSyncStalled = (syncMs: number, pauseMs: number) => syncMs - pauseMs >= STALLED_SYNC_MS;
export const isDiskToBlame = (syncMs: number, pauseMs: number) => syncMs - pauseMs >= SLOW_SYNC_MS;

/** If every write takes that long, one completed write does not mean that the disk has recovered. */
export const isWriteHanging = (pendingMs: number, slowSyncMs = 0) =>
  pendingMs >= DISK_HANGS_AFTER_MS || (pendingMs >= SLOW_SYNC_MS && slowSyncMs >= DISK_HANGS_AFTER_MS);

export class SlowDiskDetector {
  /** Fast seconds take back only half as much as slow ones add, so a disk that stalls again and again stays suspect. */
  #slowForMs = 0;
  #fastForMs = Infinity;
  #idleForMs = 0;
  #slowMedians = 0;
  #syncMs = 0;
  #pauseMs = 0;
  #lastPauseMs = 0;

  /** Whether the next slow sample continues an episode. */
  get isInEpisode(): boolean {
    return this.#fastForMs <= MAX_FAST_MS;
  }

  /** Slow syncs are reported even if pauses explain them, because they then show that the node is starved. */
  get report(): Pick<DetectorVerdicts, 'slowSyncMs' | 'slowSyncPauseMs'> {
    const isLasting = this.isInEpisode && this.#slowForMs >= REPORTED_AFTER_MS;
    return isLasting ? { slowSyncMs: this.#syncMs, slowSyncPauseMs: this.#pauseMs } : {};
  }

  /** Call it for each sample, in order. Returns what the disk did in this sample, or null if it was not to blame. */
  take({ spanMs, fsyncP50Ms, isDiskFull, longestSyncMs, longestPauseMs }: Sample): 'slow' | 'stalled' | null {
    const [longestMs, pauseMs] = [longestSyncMs ?? 0, longestPauseMs ?? 0];
    // A sync that was interrupted by a pause may end in the next sample.
    const isStalled = isSyncStalled(longestMs, Math.max(pauseMs, this.#lastPauseMs));
    const medianMs = fsyncP50Ms ?? 0;
    this.#lastPauseMs = pauseMs;
    if (!isDiskFull && (isStalled || medianMs >= SLOW_SYNC_MS)) {
      // A starved node also has seconds without a long pause.
      this.#pauseMs = Math.max(pauseMs, this.isInEpisode ? this.#pauseMs / 2 : 0);
      this.#syncMs = isStalled
        ? Math.max(longestMs, fsyncP50Ms === null && this.isInEpisode ? this.#syncMs : 0)
        : medianMs;
      this.#slowMedians += Number(medianMs >= SLOW_SYNC_MS);
      // Timers are a little early or late, so samples count in whole seconds.
      this.#slowForMs = Math.min(2 * REPORTED_AFTER_MS, this.#slowForMs + Math.round(spanMs / 1000) * 1000);
      this.#fastForMs = this.#idleForMs = 0;
      return isStalled ? 'stalled' : isDiskToBlame(medianMs, this.#pauseMs) ? 'slow' : null;
    }
    this.#idleForMs += spanMs;
    // An idle disk stays as slow as it was, unless that rests on a single sync.
    if (fsyncP50Ms === null && !isDiskFull && this.#slowMedians > 1 && this.#idleForMs <= MAX_IDLE_MS) return null;
    this.#slowMedians = 0;
    this.#fastForMs += spanMs;
    this.#slowForMs = Math.max(0, this.#slowForMs - spanMs / 2);
    return null;
  }
}
