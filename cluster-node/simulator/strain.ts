/** How slow one node's disk and event loop currently are, and the node's measurements of that. */
import type { World } from '../../test/simulation/world.ts';
import type { NodeHealth } from '../contract/peer.ts';

const CALM_DISK_MS = 1;
const USUAL_LAG_MS = 1;

export class Strain {
  #slowUntilMs = 0;
  #slowFactor = 1;
  #fullUntilMs = 0;
  #roomBytes = 0;
  #lagUntilMs = 0;
  #lagMs = 0;
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  slowDisk(factor: number, forMs: number): void {
    this.#slowFactor = factor;
    this.#slowUntilMs = this.#world.nowMs + forMs;
  }

  /** The disk is full once `roomBytes` more are written; nothing becomes durable then. */
  fillDisk(forMs: number, roomBytes = 0): void {
    this.#fullUntilMs = this.#world.nowMs + forMs;
    this.#roomBytes = roomBytes;
  }

  /** The time that the disk needs for this many bytes, in addition to `diskMs`. */
  writingMs(bytes: number): number {
    this.#roomBytes = Math.max(0, this.#roomBytes - bytes);
    return bytes / (this.#world.mix.pace?.diskBytesPerMs ?? Number.POSITIVE_INFINITY);
  }

  /** Makes the node measure an event-loop lag of `lagMs`. */
  slowLoop(lagMs: number, forMs: number): void {
    this.#lagMs = lagMs;
    this.#lagUntilMs = this.#world.nowMs + forMs;
  }

  calm(): void {
    this.#slowUntilMs = this.#fullUntilMs = this.#lagUntilMs = 0;
  }

  /** About how long an fsync or a read takes. */
  get diskMs(): number {
    const { mix, nowMs, isCalm } = this.#world;
    if (isCalm) return Math.min(mix.syncMsMean, CALM_DISK_MS);
    return nowMs < this.#slowUntilMs ? mix.syncMsMean * this.#slowFactor : mix.syncMsMean;
  }

  /** Time until the disk has free space again; 0 if it has. */
  get fullForMs(): number {
    return this.#roomBytes > 0 ? 0 : Math.max(0, this.#fullUntilMs - this.#world.nowMs);
  }

  /** `pendingMs`: how long the fsync in progress has lasted. */
  health(pendingMs: number): NodeHealth {
    const loopLagMs = this.#world.nowMs < this.#lagUntilMs ? this.#lagMs : USUAL_LAG_MS;
    return { syncMs: Math.max(this.diskMs, pendingMs), loopLagMs, isDiskFull: this.fullForMs > 0 };
  }
}
