/**
 * Yields the current value, then the new one after each change. A slow reader skips intermediate values, so nothing
 * queues up.
 */
import { raceWithAbort } from '../../../shared/or-aborted.ts';
import { abortableSleep } from './pause.ts';

export interface LatestValueStreamOptions<T> {
  readonly read: () => T;
  /** Calls `onChange` after each change. Returns a function that unsubscribes. */
  readonly subscribe: (onChange: () => void) => () => void;
  /** Minimum time between two values. Default: 0. */
  readonly minIntervalMs?: number | (() => number);
  /** Returns true for the last value. */
  readonly isLast?: (value: T) => boolean;
  readonly signal?: AbortSignal | undefined;
}

export async function* streamLatestValues<T>(options: LatestValueStreamOptions<T>): AsyncGenerator<T, void, void> {
  const { read, subscribe, minIntervalMs, isLast, signal } = options;
  let changed = Promise.withResolvers<void>();
  const unsubscribe = subscribe(() => changed.resolve());
  try {
    for (;;) {
      if (signal?.aborted) return;
      changed = Promise.withResolvers<void>();
      const value = read();
      yield value;
      if (isLast?.(value)) return;
      if (minIntervalMs)
        await abortableSleep(typeof minIntervalMs === 'number' ? minIntervalMs : minIntervalMs(), signal);
      await raceWithAbort(changed.promise, signal).catch(() => undefined);
    }
  } finally {
    unsubscribe();
  }
}
