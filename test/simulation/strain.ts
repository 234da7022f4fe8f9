/** Adds what only seeds have: a disk that fills gradually, writes that take time by their size, and the calm phase. */
import { SimulatedSlowdown } from '../../cluster-node/programs/simulator/strain.ts';
import type { SeededWorld } from './world.ts';

const CALM_DISK_MS = 1;

export class SeededStrain extends SimulatedSlowdown {
  #roomBytes = 0;
  readonly #world: SeededWorld;

  constructor(world: SeededWorld) {
    super(world, world.mix.syncMsMean);
    this.#world = world;
  }

  /** The disk is full once `roomBytes` more are written. */
  override fillDisk(forMs: number, roomBytes = 0): void {
    super.fillDisk(forMs);
    this.#roomBytes = roomBytes;
  }

  /** The time that the disk needs for this many bytes, in addition to `diskMs`. */
  writingMs(bytes: number): number {
    this.#roomBytes = Math.max(0, this.#roomBytes - bytes);
    return bytes / (this.#world.mix.pace?.diskBytesPerMs ?? Number.POSITIVE_INFINITY);
  }

  override get diskMs(): number {
    const { mix, isCalm } = this.#world;
    return isCalm ? Math.min(mix.syncMsMean, CALM_DISK_MS) : super.diskMs;
  }

  override get fullForMs(): number {
    return this.#roomBytes > 0 ? 0 : super.fullForMs;
  }
}
