/**
 * Sends bulk data over a shared connection. Written data queues in the kernel and in routers, and delays every later
 * message. So the data in flight is limited to the amount that arrived during the last round trip plus `QUEUE_MS`.
 */
import type { Writable } from 'node:stream';

const QUEUE_MS = 500;
export const INITIAL_SEND_WINDOW_BYTES = 32 << 10;
const MIN_WINDOW_BYTES = 8 << 10;
const MAX_CHUNK_BYTES = 512 << 10;
const CHUNKS_PER_WINDOW = 4;

export interface PacedChannel {
  readonly to: Writable;
  /** Resolves when everything that was written before has reached the other side. */
  readonly confirm: () => Promise<unknown>;
  /** Called with the total number of bytes that have arrived. */
  readonly onArrived: (bytes: number) => void;
}

/** Resolves when all is written. Rejects with the source's errors. May never settle if the connection breaks. */
export async function sendPaced(
  source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  line: PacedChannel,
): Promise<void> {
  const window = new SendWindow();
  const inFlight: Promise<void>[] = [];
  let [sentBytes, arrivedBytes] = [0, 0];
  const confirm = async (bytes: number) => {
    const sentAtMs = performance.now();
    await line.confirm();
    window.onArrived(bytes, sentAtMs);
    line.onArrived((arrivedBytes += bytes));
  };
  for await (const chunk of source)
    for (let at = 0; at < chunk.length;) {
      while (sentBytes - arrivedBytes >= window.bytes) await inFlight.shift();
      const part = chunk.subarray(at, at + Math.min(MAX_CHUNK_BYTES, Math.ceil(window.bytes / CHUNKS_PER_WINDOW)));
      if (await new Promise((written) => line.to.write(part, written))) return;
      at += part.length;
      sentBytes += part.length;
      inFlight.push(confirm(part.length));
    }
}

class SendWindow {
  bytes = INITIAL_SEND_WINDOW_BYTES;
  #recent = [{ atMs: performance.now(), bytes: INITIAL_SEND_WINDOW_BYTES }];
  #roundTripMs = Number.POSITIVE_INFINITY;

  onArrived(bytes: number, sentAtMs: number): void {
    const atMs = performance.now();
    this.#roundTripMs = Math.min(this.#roundTripMs, atMs - sentAtMs);
    const sinceMs = atMs - this.#roundTripMs - QUEUE_MS;
    this.#recent = [...this.#recent.filter((one) => one.atMs >= sinceMs), { atMs, bytes }];
    const arrived = this.#recent.reduce((sum, one) => sum + one.bytes, 0);
    this.bytes = Math.max(MIN_WINDOW_BYTES, arrived);
  }
}
