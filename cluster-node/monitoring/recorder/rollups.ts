/**
 * Combines samples into the coarser tiers. A coarse sample ends with the first sample that reaches a multiple of its
 * step. So the tiers nest exactly, and frequent restarts do not produce additional coarse samples.
 */
import type { UntimedSample } from '../../shared/contract/calls/recording.ts';
import { combineMeasurements } from './combine.ts';
import { type RecorderTimestamp, SAMPLE_TIER_STEP_MS, type SampleTier } from './format.ts';

type CoarseTier = Exclude<SampleTier, 'seconds'>;
const nextTier = { seconds: 'tens', tens: 'minutes', minutes: 'hours', hours: null } as const;

export class SampleRollups {
  readonly #onSample: (tier: CoarseTier, stamp: RecorderTimestamp, sample: UntimedSample) => void;
  readonly #parts: Record<CoarseTier, UntimedSample[]> = { tens: [], minutes: [], hours: [] };
  #last: RecorderTimestamp | null = null;

  constructor(onSample: (tier: CoarseTier, stamp: RecorderTimestamp, sample: UntimedSample) => void) {
    this.#onSample = onSample;
  }

  /** Takes samples in the order of time. */
  add(tier: Exclude<SampleTier, 'hours'>, stamp: RecorderTimestamp, sample: UntimedSample): void {
    const beganUnixMs = this.closeBefore(stamp, sample);
    this.#parts[nextTier[tier]].push(sample);
    this.#closeBetween(stamp, beganUnixMs);
    this.#last = stamp;
  }

  /** Ends the coarse samples whose time ran out while the node was down. Returns when the given sample began. */
  closeBefore(stamp: RecorderTimestamp, { spanMs }: UntimedSample): number {
    const last = this.#last;
    const beganUnixMs = Math.max(stamp.unixMs - spanMs, Math.min(stamp.unixMs, last?.unixMs ?? 0));
    if (last !== null) this.#closeBetween(last, beganUnixMs);
    return beganUnixMs;
  }

  /** Ends the sample of each tier that has a boundary between the two times. */
  #closeBetween(stamp: RecorderTimestamp, otherUnixMs: number): void {
    for (const tier of ['tens', 'minutes', 'hours'] as const) {
      if (Math.floor(stamp.unixMs / SAMPLE_TIER_STEP_MS[tier]) === Math.floor(otherUnixMs / SAMPLE_TIER_STEP_MS[tier]))
        return;
      if (this.#parts[tier].length === 0) continue;
      const sample = combineMeasurements(this.#parts[tier].splice(0));
      const next = nextTier[tier];
      if (next !== null) this.#parts[next].push(sample);
      this.#onSample(tier, stamp, sample);
    }
  }
}
