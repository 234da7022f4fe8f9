/** Subscriptions that resume after a reconnect. */
import { engineConnectionStore, type EngineClient } from '../state/connection.ts';
import { abortableDelay } from './pause.ts';

const REOPEN_AFTER_MS = 1_000;

/**
 * Follows a stream until the returned function is called. `whenItEnds` says what to do when the engine ends the stream
 * without an error.
 */
export function followStream<T>(options: {
  open: (client: EngineClient, signal: AbortSignal) => Promise<AsyncIterable<T>>;
  onValue: (value: T) => void;
  onError?: (error: unknown) => void;
  whenItEnds: 'stop' | 'reopen';
}): () => void {
  const stop = new AbortController();
  const run = async () => {
    while (!stop.signal.aborted) {
      const client = await onlineClient(stop.signal);
      if (client === null) return;
      try {
        for await (const value of await options.open(client, stop.signal)) {
          if (stop.signal.aborted) return;
          options.onValue(value);
        }
        if (options.whenItEnds === 'stop' && engineConnectionStore.get().client === client) return;
      } catch (error) {
        if (stop.signal.aborted) return;
        if (engineConnectionStore.get().client === client) options.onError?.(error);
      }
      await abortableDelay(REOPEN_AFTER_MS, stop.signal);
    }
  };
  void run();
  return () => stop.abort();
}

function onlineClient(signal: AbortSignal): Promise<EngineClient | null> {
  return new Promise((resolve) => {
    let release = () => {};
    const update = () => {
      const { client } = engineConnectionStore.get();
      if (client === null && !signal.aborted) return;
      release();
      signal.removeEventListener('abort', update);
      resolve(signal.aborted ? null : client);
    };
    release = engineConnectionStore.subscribe(update);
    signal.addEventListener('abort', update);
    update();
  });
}
