/** Lists the archived segments of a store, and reads many files as one stream (formats/file-stream.ts). */
import type { BackupJobOf } from '../../shared/contract/services/backup-jobs.ts';
import { archivedSegmentFolderOf, archivedSegmentNameSchema } from '../../shared/contract/services/segments.ts';
import { ByteQueue } from '../../shared/formats/byte-queue.ts';
import { FILE_END_MARKER, fileStreamPartHeader } from '../../shared/formats/file-stream.ts';
import { segmentReceiptName } from '../../shared/formats/receipt-name.ts';
import { listSegmentReceipts } from './receipts.ts';
import { isPermanentReadError, type BackupStorage } from './store.ts';

const SIZES_AT_ONCE = 32;

/** Returns the lines of formats/segment-listing.ts. */
export async function listArchivedSegments(
  store: BackupStorage,
  { clusterId, withSizes }: Pick<BackupJobOf<'listPieces'>, 'clusterId' | 'withSizes'>,
): Promise<string> {
  const names = (await store.namesIn(archivedSegmentFolderOf(clusterId))).filter(
    (name) => archivedSegmentNameSchema.safeParse(name).success,
  );
  const lineOf = async (name: string) => {
    try {
      return withSizes ? `${name} ${await store.bytesOf(name)}\n` : `${name}\n`;
    } catch (error) {
      // A node may have pruned the file since it was listed.
      return (error as NodeJS.ErrnoException).code === 'ENOENT' ? '' : `${name} unreadable\n`;
    }
  };
  const lines: string[] = [];
  for (let at = 0; at < names.length; at += SIZES_AT_ONCE)
    lines.push(...(await Promise.all(names.slice(at, at + SIZES_AT_ONCE).map(lineOf))));
  // A replay needs no receipts, so a reader that may not list them still gets the segments.
  const receipts = await listSegmentReceipts(store, clusterId).catch((error: unknown) => {
    if (isPermanentReadError(error)) return [];
    throw error;
  });
  return [...lines, ...receipts.flatMap((one) => (one.link ? `${segmentReceiptName(one)}\n` : []))].join('');
}

/** A day has thousands of small segments, and a remote destination needs a round trip for each. */
const FILES_AHEAD = 32;
/** How much of each file is read ahead, and how much output is collected for one write. */
const BUFFER_BYTES = 64 * 1024;
/** The console takes output as the sign that a slow destination still answers. */
const MAX_DELAY_MS = 1000;

/** Throws at the first file that cannot be read, after yielding all earlier files. */
export async function* streamBackupFiles(store: BackupStorage, names: readonly string[]): AsyncIterable<Uint8Array> {
  const begin = (name: string) => {
    const rest = store.read(name)[Symbol.asyncIterator]();
    const first = readSome(rest);
    // The promise is awaited when its file is reached.
    first.catch(() => undefined);
    return { first, rest };
  };
  const begun = names.slice(0, FILES_AHEAD).map(begin);
  const output = new ByteQueue();
  let writtenAtMs = performance.now();
  try {
    for (let [file, at] = [begun.shift(), FILES_AHEAD]; file !== undefined; file = begun.shift(), at++) {
      for (let parts = await file.first; ; parts = await readSome(file.rest)) {
        for (const part of parts) output.push(part);
        if (output.length >= BUFFER_BYTES || performance.now() - writtenAtMs >= MAX_DELAY_MS) {
          yield output.take(output.length);
          writtenAtMs = performance.now();
        }
        if (parts.at(-1) === FILE_END_MARKER) break;
      }
      begun.push(...names.slice(at, at + 1).map(begin));
    }
  } catch (error) {
    yield output.take(output.length);
    throw error;
  } finally {
    for (const { rest } of begun) void rest.return?.().catch(() => undefined);
  }
  yield output.take(output.length);
}

/** The next parts of a file. A small file is read to its end, which frees its connection for the next file. */
async function readSome(file: AsyncIterator<Uint8Array>): Promise<Uint8Array[]> {
  const parts: Uint8Array[] = [];
  for (let bytes = 0; bytes < BUFFER_BYTES;) {
    const next = await file.next();
    if (next.done) return [...parts, FILE_END_MARKER];
    if (next.value.length > 0) parts.push(fileStreamPartHeader(next.value.length), next.value);
    bytes += next.value.length;
  }
  return parts;
}
