/**
 * A node's pending work: inputs that arrived while its process was paused, and work that takes a while. Both continue
 * once the node's faults end.
 */
import type { VirtualTimeScheduler } from './scheduler.ts';
import type { Random } from '../../shared/basics/random.ts';
import type { PaxosCoreInput } from '../../paxos/interface.ts';

const CALM_WORK_MS = 1;
const TICK: PaxosCoreInput = { kind: 'tick' };

export class SimulatedBacklog {
  readonly #time: VirtualTimeScheduler;
  readonly #random: Random;
  readonly #take: (input: PaxosCoreInput) => void;
  #pausedUntilMs = 0;
  #inputs: PaxosCoreInput[] = [];
  #isTickDue = false;
  #work = new Set<() => void>();

  constructor(time: VirtualTimeScheduler, random: Random, take: (input: PaxosCoreInput) => void) {
    this.#time = time;
    this.#random = random;
    this.#take = take;
  }

  /** Pauses the process for `ms`. */
  pause(ms: number): void {
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, this.#time.nowMs + ms);
    this.#time.after(ms, () => this.#resume());
  }

  /** Whether this input arrived during a pause and is queued for later. */
  keeps(input: PaxosCoreInput): boolean {
    if (this.#time.nowMs >= this.#pausedUntilMs) return false;
    if (input.kind === 'tick') this.#isTickDue = true;
    else this.#inputs.push(input);
    return true;
  }

  /** Runs after about `meanMs`, unless the node dies first. */
  later(meanMs: number, run: () => void): void {
    const work = () => {
      if (this.#work.delete(work)) run();
    };
    this.#work.add(work);
    this.#time.after(this.#random.gap(meanMs), work);
  }

  calm(): void {
    this.#pausedUntilMs = 0;
    this.#resume();
    for (const work of this.#work) this.#time.after(this.#random.gap(CALM_WORK_MS), work);
  }

  /** The process died. */
  clear(): void {
    this.#pausedUntilMs = 0;
    this.#inputs = [];
    this.#isTickDue = false;
    this.#work.clear();
  }

  /** As in the product (core-loop.ts): all other inputs first, then a single tick. */
  #resume(): void {
    if (this.#time.nowMs < this.#pausedUntilMs) return;
    const inputs = this.#inputs;
    this.#inputs = [];
    for (const input of inputs) this.#take(input);
    if (!this.#isTickDue) return;
    this.#isTickDue = false;
    this.#take(TICK);
  }
}
