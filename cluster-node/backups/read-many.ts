/** Lists the archived segments of a store, and reads many files as one stream (formats/file-stream.ts). */
import type { JobOf } from '../contract/backup-jobs.ts';
import { pieceFolderOf, pieceNameSchema } from '../contract/pieces.ts';
import { FILE_END, partStart } from '../formats/file-stream.ts';
import type { Store } from './store.ts';

const SIZES_AT_ONCE = 32;

/** Returns the lines of formats/piece-listing.ts. */
export async function listPieces(
  store: Store,
  { clusterId, withSizes }: Pick<JobOf<'listPieces'>, 'clusterId' | 'withSizes'>,
): Promise<string> {
  const names = (await store.namesIn(pieceFolderOf(clusterId))).filter(
    (name) => pieceNameSchema.safeParse(name).success,
  );
  const lineOf = async (name: string) => {
    try {
      return withSizes ? `${name} ${await store.bytesOf(name)}\n` : `${name}\n`;
    } catch (error) {
      // A node may have pruned it since it was listed.
      return (error as NodeJS.ErrnoException).code === 'ENOENT' ? '' : `${name} unreadable\n`;
    }
  };
  const lines: string[] = [];
  for (let at = 0; at < names.length; at += SIZES_AT_ONCE)
    lines.push(...(await Promise.all(names.slice(at, at + SIZES_AT_ONCE).map(lineOf))));
  return lines.join('');
}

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
