/** How slow one node's disk and event loop currently are, and the node's measurements of that. */
import type { NodeHealth } from '../../shared/contract/cluster/peer.ts';
import type { VirtualTimeScheduler } from './scheduler.ts';

const DEFAULT_LAG_MS = 1;

export class SimulatedSlowdown {
  #slowUntilMs = 0;
  #slowFactor = 1;
  #delayUntilMs = 0;
  #delayMs = 0;
  #fullUntilMs = 0;
  #lagUntilMs = 0;
  #lagMs = 0;
  readonly #time: VirtualTimeScheduler;
  readonly #usualDiskMs: number;

  constructor(time: VirtualTimeScheduler, usualDiskMs: number) {
    this.#time = time;
    this.#usualDiskMs = usualDiskMs;
  }

  slowDisk(factor: number, forMs: number): void {
    this.#slowFactor = factor;
    this.#slowUntilMs = this.#time.nowMs + forMs;
  }

  /** Unlike `slowDisk`, this adds the same time to every fsync, so none is fast by luck. */
  delayDisk(delayMs: number, forMs: number): void {
    this.#delayMs = delayMs;
    this.#delayUntilMs = this.#time.nowMs + forMs;
  }

  get delayMs(): number {
    return this.#time.nowMs < this.#delayUntilMs ? this.#delayMs : 0;
  }

  /** Nothing becomes durable while the disk is full. */
  fillDisk(forMs: number): void {
    this.#fullUntilMs = this.#time.nowMs + forMs;
  }

  /** Makes the node measure an event-loop lag of `lagMs`. */
  slowLoop(lagMs: number, forMs: number): void {
    this.#lagMs = lagMs;
    this.#lagUntilMs = this.#time.nowMs + forMs;
  }

  calm(): void {
    this.#slowUntilMs = this.#delayUntilMs = this.#fullUntilMs = this.#lagUntilMs = 0;
  }

  /** About how long an fsync or a read takes. */
  get diskMs(): number {
    return this.#usualDiskMs * (this.#time.nowMs < this.#slowUntilMs ? this.#slowFactor : 1);
  }

  /** Time until the disk has free space again; 0 if it has. */
  get fullForMs(): number {
    return Math.max(0, this.#fullUntilMs - this.#time.nowMs);
  }

  /** `pendingMs`: how long the fsync in progress has lasted. */
  health(pendingMs: number): NodeHealth {
    const loopLagMs = this.#time.nowMs < this.#lagUntilMs ? this.#lagMs : DEFAULT_LAG_MS;
    return { syncMs: Math.max(this.diskMs + this.delayMs, pendingMs), loopLagMs, isDiskFull: this.fullForMs > 0 };
  }
}
