/** Runs work that the command line sends to the engine in batches: undo, import, export and lease revocation. */
import { showProgress } from './progress.ts';
import { onFirstInterrupt } from '../starting/signals.ts';

/** Returns the result of the last batch that ran, or null. Ctrl-C stops after the running batch. */
export async function runBatches<T>(batches: AsyncIterable<T>, onBatch?: (result: T) => void): Promise<T | null> {
  const pressed = new AbortController();
  const stopListening = onFirstInterrupt(() => pressed.abort());
  let last: T | null = null;
  try {
    for await (last of batches) {
      onBatch?.(last);
      if (pressed.signal.aborted) break;
    }
    return last;
  } finally {
    stopListening();
  }
}

/** Shows a line about the latest batch while the next one runs. */
export async function* withBatchProgress<T>(
  batches: AsyncIterable<T>,
  describe: (last: T | null) => string | undefined,
): AsyncGenerator<T> {
  let last: T | null = null;
  const stopTelling = showProgress(() => {
    const line = describe(last);
    return line === undefined ? [] : [`  ${line}`];
  });
  try {
    for await (last of batches) yield last;
  } finally {
    stopTelling();
  }
}
