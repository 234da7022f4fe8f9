import { useEffect, useRef, useState } from 'react';
import { refetchKeyData } from './read-again.ts';

/** Writes to the cluster in batches. `stop`, or closing the dialog, takes effect after the running batch. */
export function useBatchedWrites<T>() {
  /** The result of the latest batch. It remains after a failure, because the batches before that are written. */
  const [last, setLast] = useState<T | null>(null);
  const isStopped = useRef(false);
  useEffect(() => () => void (isStopped.current = true), []);
  const run = async (batches: AsyncIterable<T>): Promise<void> => {
    isStopped.current = false;
    setLast(null);
    try {
      for await (const result of batches) {
        setLast(result);
        if (isStopped.current) break;
      }
    } finally {
      refetchKeyData();
    }
  };
  return { last, run, stop: () => void (isStopped.current = true) };
}
