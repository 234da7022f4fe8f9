/** Bounded waits: a failing disk or a silent process costs one measurement, never the whole agent. */
import { performance } from 'node:perf_hooks';
import { ProgressTimeout } from '../../shared/basics/progress-timeout.ts';

const BUSY_RATIO = 0.5;

/**
 * The promise's value, or `fallback` when it has not come within `timeoutMs`. A rejection is passed on. While the agent
 * computes or waits for a CPU, the delay is its own, so the wait is stretched.
 */
export async function withTimeout<T, F>(promise: Promise<T>, timeoutMs: number, fallback: F): Promise<T | F> {
  const late = Promise.withResolvers<F>();
  let before = performance.eventLoopUtilization();
  const isSlow = () => {
    const { utilization } = performance.eventLoopUtilization(before);
    before = performance.eventLoopUtilization();
    return utilization > BUSY_RATIO;
  };
  const patience = new ProgressTimeout(timeoutMs, () => late.resolve(fallback), { isSlow });
  return Promise.race([promise, late.promise]).finally(patience.stop);
}

/**
 * Runs at most one instance of a job: while one run hangs, further calls wait for it, whatever their arguments. So a
 * job that never ends holds one thread of the pool, not all four.
 */
export function singleFlight<A extends readonly unknown[], T>(
  job: (...args: A) => Promise<T>,
): (...args: A) => Promise<T> {
  let inFlight: Promise<T> | null = null;
  return (...args) => {
    inFlight ??= job(...args).finally(() => {
      inFlight = null;
    });
    return inFlight;
  };
}

/** Like `singleFlight`, for each key separately. */
export function singleFlightByKey<A extends readonly unknown[], T>(
  job: (key: string, ...args: A) => Promise<T>,
): (key: string, ...args: A) => Promise<T> {
  const inFlight = new Map<string, Promise<T>>();
  return (key, ...args) => {
    const running = inFlight.get(key) ?? job(key, ...args).finally(() => inFlight.delete(key));
    inFlight.set(key, running);
    return running;
  };
}

/** Runs jobs of the same key one after another, in the order they came; jobs of different keys run concurrently. */
export class KeyedQueue {
  readonly #tails = new Map<string, Promise<unknown>>();

  run<T>(key: string, job: () => Promise<T>): Promise<T> {
    const result = (this.#tails.get(key) ?? Promise.resolve()).then(job);
    const tail = result
      .catch(() => {})
      .finally(() => {
        if (this.#tails.get(key) === tail) this.#tails.delete(key);
      });
    this.#tails.set(key, tail);
    return result;
  }
}
