/**
 * Owns all work of an engine that no caller waits for: periodic tasks, reactions to samples, and requests that were given
 * up on. The engine aborts this work when it closes, and waits for it before it closes the store.
 */
import type { Logger } from 'pino';
import { abortableSleep } from '../basics/pause.ts';
import { failureOf } from '../failures/failure.ts';

type Work = (signal: AbortSignal) => unknown;

export class BackgroundWork {
  readonly #log: Logger;
  readonly #stopping = new AbortController();
  /** Each with its description. They never reject. */
  readonly #running = new Map<Promise<unknown>, string>();
  readonly #timers = new Set<NodeJS.Timeout>();
  readonly #finishers: (() => unknown)[] = [];

  constructor(log: Logger) {
    this.#log = log;
  }

  /** Aborts when the engine begins to close. */
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Runs `work` now and logs its failure. Does nothing if the engine is closing. `what` completes "could not …". */
  start(what: string, work: Work): void {
    if (!this.signal.aborted) this.#hold(what, this.#logged(what, work));
  }

  /** Like `start`, after a delay. Returns a function that cancels it. */
  after(delayMs: number, what: string, work: Work): () => void {
    const cancel = this.#own(setTimeout(() => (cancel(), this.start(what, work)), delayMs));
    return cancel;
  }

  /** Like `start`, repeatedly. A run does not wait for the previous run. Returns a function that ends the repetition. */
  every(intervalMs: number, what: string, work: Work): () => void {
    return this.#own(setInterval(() => this.start(what, work), intervalMs));
  }

  /** For work whose caller handles the result, but may stop waiting for it. Returns `work`. */
  track<T>(what: string, work: Promise<T>): Promise<T> {
    this.#hold(what, Promise.allSettled([work]));
    return work;
  }

  /** Runs `finish` when the engine begins to close. The connections stay open until it ends, so it needs a time limit. */
  onStop(finish: () => unknown): void {
    this.#finishers.push(finish);
  }

  /** Aborts all work, and waits for the `onStop` functions. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    for (const timer of this.#timers) clearTimeout(timer);
    await Promise.all(this.#finishers.splice(0).map((finish) => this.#logged('finish before closing', finish)));
  }

  /** Waits until no work is left. Work that ignores the abort is logged, and must not keep a command from exiting. */
  async settle(withinMs: number): Promise<void> {
    const settled = new AbortController();
    const drain = async () => {
      while (this.#running.size > 0) await Promise.all(this.#running.keys());
    };
    await Promise.race([drain(), abortableSleep(withinMs, settled.signal)]);
    settled.abort();
    if (this.#running.size > 0)
      this.#log.warn({ outlived: [...this.#running.values()] }, 'background work has not ended with the engine');
  }

  #hold(what: string, work: Promise<unknown>): void {
    const held: Promise<unknown> = work.then(() => this.#running.delete(held));
    this.#running.set(held, what);
  }

  #own(timer: NodeJS.Timeout): () => void {
    const cancel = () => {
      clearTimeout(timer);
      this.#timers.delete(timer);
    };
    this.#timers.add(timer);
    if (this.signal.aborted) cancel();
    return cancel;
  }

  async #logged(what: string, work: Work): Promise<void> {
    const wasStopping = this.signal.aborted;
    try {
      await work(this.signal);
    } catch (err) {
      const isCutOff = this.signal.aborted && !wasStopping;
      this.#log[isCutOff ? 'debug' : failureOf(err).kind === 'internal' ? 'error' : 'warn'](
        { err },
        `could not ${what}`,
      );
    }
  }
}
