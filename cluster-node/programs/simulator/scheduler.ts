/**
 * Virtual time and seeded randomness. Each concern draws from its own random stream, so that leaving one fault out of a
 * history disturbs the rest as little as possible.
 */
import { Random } from '../../shared/basics/random.ts';
import { EventHeap } from './event-heap.ts';

export class Scheduler {
  nowMs = 0;
  /** Events that have run. */
  events = 0;
  readonly #seed: number;
  readonly #heap = new EventHeap();

  constructor(seed: number) {
    this.#seed = seed;
  }

  /** The random stream for one concern: the same number gives the same draws, whatever others draw. */
  stream(concern: number): Random {
    return new Random(Math.imul(this.#seed, 0x9e3779b1) ^ Math.imul(concern, 0x85ebca6b));
  }

  after(delayMs: number, run: () => void): void {
    this.#heap.schedule(this.nowMs + delayMs, run);
  }

  /** Runs until virtual time `endMs`, or until `isDone` (asked after each event); returns whether it was done. */
  runUntil(endMs: number, isDone: () => boolean): boolean {
    while (!isDone()) {
      const event = this.#heap.pop();
      if (event === undefined || event.atMs > endMs) {
        if (event) this.#heap.schedule(event.atMs, event.run);
        this.nowMs = endMs;
        return isDone();
      }
      this.nowMs = event.atMs;
      this.events += 1;
      event.run();
    }
    return true;
  }
}
