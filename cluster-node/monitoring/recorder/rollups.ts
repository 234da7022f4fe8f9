/**
 * Combines samples into the coarser tiers. A coarse sample ends with the first sample that reaches a multiple of its
 * step. So the tiers nest exactly, and frequent restarts do not produce additional coarse samples.
 */
import type { Measurement } from '../../shared/contract/calls/recording.ts';
import { combine } from './combine.ts';
import { type Stamp, STEP_MS, type Tier } from './format.ts';

type CoarseTier = Exclude<Tier, 'seconds'>;
const nextTier = { seconds: 'tens', tens: 'minutes', minutes: 'hours', hours: null } as const;

export class Rollups {
  readonly #onSample: (tier: CoarseTier, stamp: Stamp, sample: Measurement) => void;
  readonly #parts: Record<CoarseTier, Measurement[]> = { tens: [], minutes: [], hours: [] };
  #last: Stamp | null = null;

  constructor(onSample: (tier: CoarseTier, stamp: Stamp, sample: Measurement) => void) {
    this.#onSample = onSample;
  }

  /** Takes samples in the order of time. */
  add(tier: Exclude<Tier, 'hours'>, stamp: Stamp, sample: Measurement): void {
    const beganUnixMs = this.closeBefore(stamp, sample);
    this.#parts[nextTier[tier]].push(sample);
    this.#closeBetween(stamp, beganUnixMs);
    this.#last = stamp;
  }

  /** Ends the coarse samples whose time ran out while the node was down. Returns when the given sample began. */
  closeBefore(stamp: Stamp, { spanMs }: Measurement): number {
    const last = this.#last;
    const beganUnixMs = Math.max(stamp.unixMs - spanMs, Math.min(stamp.unixMs, last?.unixMs ?? 0));
    if (last !== null) this.#closeBetween(last, beganUnixMs);
    return beganUnixMs;
  }

  /** Ends the sample of each tier that has a boundary between the two times. */
  #closeBetween(stamp: Stamp, otherUnixMs: number): void {
    for (const tier of ['tens', 'minutes', 'hours'] as const) {
      if (Math.floor(stamp.unixMs / STEP_MS[tier]) === Math.floor(otherUnixMs / STEP_MS[tier])) return;
      if (this.#parts[tier].length === 0) continue;
      const sample = combine(this.#parts[tier].splice(0));
      const next = nextTier[tier];
      if (next !== null) this.#parts[next].push(sample);
      this.#onSample(tier, stamp, sample);
    }
  }
}
