/** Clients that write to one node. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { TestbedNode } from './testbed.ts';

interface Load {
  readonly writers: number;
  /** Between a writer's answer and its next request. */
  readonly restMs: number;
  readonly valueBytes: number;
}

/** Returns the function that ends the load. */
export function startLoad(node: TestbedNode, { writers, restMs, valueBytes }: Load): () => Promise<void> {
  const client = node.connect();
  const value = Buffer.alloc(valueBytes, 'v');
  const over = new AbortController();
  const running = Array.from({ length: writers }, async (_, writer) => {
    while (!over.signal.aborted) {
      await client.put(`load/${writer}`, value).catch(() => sleep(100));
      if (restMs > 0) await sleep(restMs);
    }
  });
  return async () => {
    over.abort();
    client.close();
    await Promise.all(running);
  };
}
