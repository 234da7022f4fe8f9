/** Reads the recorder's files. It remembers which time each file covers, and the lines of the last files that it read. */
import { open, stat } from 'node:fs/promises';
import {
  RECORDER_FILE_BYTES,
  trackFileNumbers,
  trackFilePath,
  hasRecorderTimestamp,
  type RecorderTimestamp,
  parseRecorderTimestamp,
  type RecorderTrack,
  nullIfMissing,
} from './format.ts';

const CACHED_FILES = 8;
/** Enough for the last line of most files. */
const TAIL_BYTES = 32 * 1024;
const STAMP_BYTES = 64;

export interface RecorderTrackFile {
  readonly path: string;
  /** Changes when the content may have changed. */
  readonly version: string;
}

/** Its methods throw the system's error. Call them one at a time, because they share a buffer. */
export class RecorderFileCache {
  readonly #folder: string;
  readonly #edges = new Map<string, { readonly version: string; readonly stamps: readonly RecorderTimestamp[] }>();
  readonly #lines = new Map<string, { readonly version: string; readonly lines: readonly string[] }>();
  /** Larger than any file that a node writes. */
  readonly #buffer = Buffer.allocUnsafe(2 * RECORDER_FILE_BYTES);
  #folderVersion = '';

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Oldest first. */
  async list(track: RecorderTrack): Promise<RecorderTrackFile[]> {
    const folderVersion = await versionOf(this.#folder);
    if (folderVersion !== this.#folderVersion) this.#edges.clear();
    this.#folderVersion = folderVersion;
    const paths = (await trackFileNumbers(this.#folder, track)).map((number) =>
      trackFilePath(this.#folder, track, number),
    );
    // Only the newest file of a track grows.
    const newest = paths.pop();
    if (newest === undefined) return [];
    const complete = paths.map((path) => ({ path, version: folderVersion }));
    return [...complete, { path: newest, version: await versionOf(newest) }];
  }

  /** The first and the last stamp of each boot in the file. Usually this reads only the ends of the file. */
  async edges(file: RecorderTrackFile): Promise<readonly RecorderTimestamp[]> {
    const known = this.#edges.get(file.path);
    if (known?.version === file.version) return known.stamps;
    const [first, last] = await trackFileTimeRange(file.path, this.#buffer);
    const stamps =
      first && first.bootId === last?.bootId
        ? [first, last]
        : (await this.lines(file))
            .flatMap((text) => parseRecorderTimestamp(text) ?? [])
            .filter(({ bootId }, at, all) => all[at - 1]?.bootId !== bootId || all[at + 1]?.bootId !== bootId);
    this.#edges.set(file.path, { version: file.version, stamps });
    return stamps;
  }

  async lines({ path, version }: RecorderTrackFile): Promise<readonly string[]> {
    let cached = this.#lines.get(path);
    if (cached?.version !== version)
      cached = { version, lines: (await textOf(path, this.#buffer)).split('\n').filter(hasRecorderTimestamp) };
    this.#lines.delete(path);
    this.#lines.set(path, cached);
    for (const oldest of [...this.#lines.keys()].slice(0, -CACHED_FILES)) this.#lines.delete(oldest);
    return cached.lines;
  }
}

/** The stamps of the first and the last line. null: the line is damaged or very long, or the file is gone. */
export async function trackFileTimeRange(
  path: string,
  buffer = Buffer.allocUnsafe(TAIL_BYTES),
): Promise<[RecorderTimestamp | null, RecorderTimestamp | null]> {
  const file = await open(path).catch(nullIfMissing);
  if (file === null) return [null, null];
  try {
    const read = async (position: number, length: number) => {
      const { bytesRead } = await file.read(buffer, 0, length, position);
      return buffer.subarray(0, bytesRead);
    };
    const stampAt = (bytes: Buffer, at: number) =>
      parseRecorderTimestamp(bytes.toString('latin1', at, at + STAMP_BYTES));
    const first = stampAt(await read(0, STAMP_BYTES), 1);
    const tail = await read(Math.max(0, (await file.stat()).size - TAIL_BYTES), TAIL_BYTES);
    return [first, stampAt(tail, tail.lastIndexOf('\n') + 1)];
  } finally {
    await file.close();
  }
}

async function versionOf(path: string): Promise<string> {
  const found = await stat(path).catch(nullIfMissing);
  return found === null ? '' : `${found.ino} ${found.size} ${found.mtimeMs}`;
}

/** Empty if the node has just deleted the file, or if it is larger than any that a node writes. */
async function textOf(path: string, buffer: Buffer): Promise<string> {
  const file = await open(path).catch(nullIfMissing);
  if (file === null) return '';
  const { bytesRead } = await file.read(buffer, 0, buffer.length, 0).finally(() => file.close());
  return bytesRead === buffer.length ? '' : buffer.toString('utf8', 0, bytesRead);
}
