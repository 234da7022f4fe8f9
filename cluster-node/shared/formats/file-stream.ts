/**
 * Many files in one stream, simple enough for a shell to write. A file is any number of parts and an end. A part is its
 * length in decimal, a newline, and its bytes. The end is "0" and a newline. The reader knows the names and their order.
 *
 * A shell needs a process for each length that it puts between files. So whole files can also come as a group: a line
 * "=LENGTH" for each, a line "=", and then the bytes of all of them.
 */
import { ByteQueue } from './byte-queue.ts';

const NEWLINE = 10;
const MAX_LINE_BYTES = 16;
const decoder = new TextDecoder();

export const FILE_END_MARKER = new TextEncoder().encode('0\n');

/** Goes before a part that is not empty. */
export function fileStreamPartHeader(length: number): Uint8Array {
  return new TextEncoder().encode(`${length}\n`);
}

export class MultiFileStreamReader {
  readonly #queue = new ByteQueue();
  /** Bytes remaining in the current part. */
  #left = 0;
  /** The lengths of the files of a group that have not begun yet. */
  readonly #group: number[] = [];
  #isInGroup = false;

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
        if (this.#isInGroup && this.#left === 0) found.push(null, ...this.#nextInGroup());
        continue;
      }
      const end = queue.peek(Math.min(queue.length, MAX_LINE_BYTES)).indexOf(NEWLINE);
      if (end === -1 && queue.length < MAX_LINE_BYTES) break;
      const line = decoder.decode(queue.take(end + 1));
      if (!/^(\d+|=\d*)\n$/.test(line)) throw new Error('a file has changed while it was read');
      if (line === '=\n') found.push(...this.#nextInGroup());
      else if (line.startsWith('=')) this.#group.push(Number(line.slice(1)));
      else if (Number(line) === 0) found.push(null);
      else this.#left = Number(line);
    }
    return found;
  }

  /** Begins the group's next file that has bytes. Yields the ends of the empty files before it. */
  *#nextInGroup(): Iterable<null> {
    for (; this.#group[0] === 0; this.#group.shift()) yield null;
    this.#left = this.#group.shift() ?? 0;
    this.#isInGroup = this.#left > 0;
  }
}
