/**
 * Many files in one stream, simple enough for a shell to write. A file is any number of parts and an end. A part is its
 * length in decimal, a newline, and its bytes. The end is "0" and a newline. The reader knows the names and their order.
 */
import { ByteQueue } from './byte-queue.ts';

const NEWLINE = 10;
const MOST_LINE_BYTES = 16;

export const FILE_END = new TextEncoder().encode('0\n');

/** Goes before a part that is not empty. */
export function partStart(length: number): Uint8Array {
  return new TextEncoder().encode(`${length}\n`);
}

export class FileStreamReader {
  readonly #queue = new ByteQueue();
  /** Bytes that the present part still has. */
  #left = 0;

  /** The next bytes of the files. null: a file ends here. Throws if the stream has another format. */
  add(chunk: Uint8Array): (Uint8Array | null)[] {
    const queue = this.#queue;
    const found: (Uint8Array | null)[] = [];
    queue.push(chunk);
    while (queue.length > 0) {
      if (this.#left > 0) {
        const bytes = queue.take(Math.min(this.#left, queue.length));
        this.#left -= bytes.length;
        found.push(bytes);
        continue;
      }
      const end = queue.peek(Math.min(queue.length, MOST_LINE_BYTES)).indexOf(NEWLINE);
      if (end === -1 && queue.length < MOST_LINE_BYTES) break;
      const line = new TextDecoder().decode(queue.take(end + 1));
      if (!/^\d+\n$/.test(line)) throw new Error('a file has changed while it was read');
      this.#left = Number(line);
      if (this.#left === 0) found.push(null);
    }
    return found;
  }
}
