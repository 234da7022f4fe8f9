/** Node's timers and clocks in virtual time. */
import { getEventListeners } from 'node:events';
import timers from 'node:timers/promises';
import { type AnyFunction, functionOf } from './redirect.ts';
import type { Runtime } from './runtime.ts';

/** What `Date.now` says when a seed begins. */
export const BEGIN_UNIX_MS = Date.UTC(2030, 0, 1);

class Timer {
  readonly #runtime: Runtime;
  readonly #run: () => void;
  readonly #delayMs: number;
  /** Counts starts and cancellations, so that an event knows whether it is outdated. */
  #round = 0;
  #isCleared = false;

  constructor(runtime: Runtime, delayMs: number, run: () => void) {
    this.#runtime = runtime;
    this.#delayMs = delayMs;
    this.#run = run;
    this.refresh();
  }

  refresh(): this {
    const round = ++this.#round;
    if (!this.#isCleared) this.#runtime.after(this.#delayMs, () => round === this.#round && this.#run());
    return this;
  }

  close(): void {
    this.#round += 1;
    this.#isCleared = true;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

export function replaceTimers(runtime: Runtime): void {
  const start = (delayMs: number | undefined, run: () => void) => new Timer(runtime, Math.max(1, delayMs || 1), run);
  const clearing = (name: string) => (timer: unknown) =>
    timer instanceof Timer ? timer.close() : functionOf(globalThis, name)(timer);
  runtime.replace(globalThis, {
    setTimeout: (run: AnyFunction, delayMs?: number, ...given: unknown[]) => start(delayMs, () => run(...given)),
    setImmediate: (run: AnyFunction, ...given: unknown[]) => new Timer(runtime, 0, () => run(...given)),
    setInterval: (run: () => void, everyMs?: number) => {
      const timer: Timer = start(everyMs, () => {
        timer.refresh();
        run();
      });
      return timer;
    },
    clearTimeout: clearing('clearTimeout'),
    clearInterval: clearing('clearInterval'),
    clearImmediate: clearing('clearImmediate'),
  });
  runtime.replace(timers, {
    setTimeout: sleep,
    setImmediate: (value: unknown) => new Promise((resolve) => runtime.after(0, () => resolve(value))),
  });
  const combined = new Set<AbortSignal>();
  // Node keeps such a signal while it has a listener. One of a killed process would keep its whole seed in memory.
  runtime.atEnd(() => combined.forEach(removeListeners));
  runtime.replace(AbortSignal, {
    any: (signals: AbortSignal[]) => {
      const signal = functionOf(AbortSignal, 'any')(signals) as AbortSignal;
      combined.add(signal);
      return signal;
    },
    timeout: (delayMs: number) => {
      const controller = new AbortController();
      start(delayMs, () =>
        controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
      );
      return controller.signal;
    },
  });
  runtime.replace(performance, { now: runtime.nowMs });
  runtime.replace(Date, { now: () => BEGIN_UNIX_MS + Math.floor(runtime.nowMs()) });
}

function removeListeners(signal: AbortSignal): void {
  for (const listener of getEventListeners(signal, 'abort'))
    signal.removeEventListener('abort', listener as () => void);
}

function sleep(delayMs?: number, value?: unknown, { signal }: { signal?: AbortSignal } = {}): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const abort = () => {
      const error = new Error('The operation was aborted', { cause: signal?.reason });
      reject(Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' }));
    };
    if (signal?.aborted) return abort();
    signal?.addEventListener('abort', abort, { once: true });
    setTimeout(() => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    }, delayMs);
  });
}
