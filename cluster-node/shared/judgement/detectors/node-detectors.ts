/**
 * All detectors that fold over the recorder's samples. A node runs them once a second, and reports their verdicts to
 * the status and the alerts. The search for incidents runs them over the node's flight record.
 */
import type { UntimedSample } from '../../contract/calls/recording.ts';
import type { DetectorVerdicts } from '../../contract/calls/sample.ts';
import { FreezeDetector } from './freeze.ts';
import { LinkDetector, type LinkTiming, SlowLinkDetector } from './links.ts';
import { CpuShortageDetector, MemoryShortageDetector } from './shortage.ts';
import { SlowDiskDetector } from './slow-disk.ts';

export class NodeDetectors {
  readonly #disk = new SlowDiskDetector();
  readonly #cpu = new CpuShortageDetector();
  readonly #memory = new MemoryShortageDetector();
  readonly #links = new LinkDetector();
  readonly #trips = new SlowLinkDetector();
  readonly #freeze = new FreezeDetector();

  get verdicts(): DetectorVerdicts {
    // A node that waits for memory is also late for a CPU.
    const shortage = this.#memory.isShort ? 'memory' : this.#cpu.isShort ? 'cpu' : null;
    return { ...this.#disk.report, ...this.#links.report, ...this.#trips.report, ...this.#freeze.report, shortage };
  }

  /** Call it for each sample, in order. */
  take(sample: UntimedSample, timing: LinkTiming): void {
    for (const detector of [this.#disk, this.#cpu, this.#memory]) detector.take(sample);
    for (const detector of [this.#links, this.#trips, this.#freeze]) detector.take(sample, timing);
  }
}
