/** Reads many files of a store as one stream (formats/file-stream.ts). */
import { FILE_END, partStart } from '../formats/file-stream.ts';
import type { Store } from './store.ts';

/** A day has thousands of small pieces, and a far store needs a round trip for each. */
const FILES_AHEAD = 16;

/** Throws at the first file that cannot be read, after all before it. */
export async function* readMany(store: Store, names: readonly string[]): AsyncIterable<Uint8Array> {
  const begin = (name: string) => {
    const rest = store.read(name)[Symbol.asyncIterator]();
    const first = rest.next();
    // It is awaited in its turn.
    first.catch(() => undefined);
    return { first, rest };
  };
  const begun = names.slice(0, FILES_AHEAD).map(begin);
  try {
    for (let [file, at] = [begun.shift(), FILES_AHEAD]; file !== undefined; file = begun.shift(), at++) {
      for (let next = await file.first; !next.done; next = await file.rest.next())
        if (next.value.length > 0) yield Buffer.concat([partStart(next.value.length), next.value]);
      yield FILE_END;
      begun.push(...names.slice(at, at + 1).map(begin));
    }
  } finally {
    for (const { rest } of begun) void rest.return?.().catch(() => undefined);
  }
}
