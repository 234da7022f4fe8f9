/** Appends lines to the files of one track. Lines that the disk does not accept wait in memory, up to a limit. */
import { appendFileSync } from 'node:fs';
import { appendFile, rm, stat, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { makeFolder, syncFolder } from '../../storage/files.ts';
import { trackFileTimeRange } from './file-cache.ts';
import {
  RECORDER_FILE_BYTES,
  trackFileNumbers,
  trackFilePath,
  isAnomalyDetailTrack,
  maxFilesPerTrack,
  type RecorderTrack,
} from './format.ts';

/** About 15 minutes of one-second samples. Beyond it the oldest lines are dropped. */
const MAX_WAITING_BYTES = RECORDER_FILE_BYTES;
/** With less free space than four segments of the log, short-term tracks shrink to two files and the others stop growing. */
const SCARCE_BYTES = 64 * 2 ** 20;
const FILES_WHEN_SCARCE = 2;
const DETAIL_KEPT_MS = 30 * 24 * 3_600_000;

export class RecorderTrackWriter {
  /** Lines that were never written. The owner resets it. */
  dropped = 0;
  readonly #folder: string;
  readonly #track: RecorderTrack;
  readonly #waiting: Buffer[] = [];
  #waitingBytes = 0;
  /** null: the folder must be scanned first. */
  #file: { readonly path: string; bytes: number; isNameSynced?: boolean } | null = null;
  #isSynced = true;

  constructor(folder: string, track: RecorderTrack) {
    this.#folder = folder;
    this.#track = track;
  }

  get waitingLines(): number {
    return this.#waiting.length;
  }

  add(line: string): void {
    const bytes = Buffer.from(line);
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    for (; this.#waitingBytes > MAX_WAITING_BYTES; this.dropped++) this.#forget(1);
  }

  /** One call at a time. Throws the system's error; the lines are then written again, and readers skip repeated ones. */
  async write({ sync }: { readonly sync: boolean }): Promise<void> {
    const last = this.#waiting.at(-1);
    // The first call makes the file even without a line, so that `writeAtExit` has a file.
    if (this.#file !== null && last === undefined && (this.#isSynced || !sync)) return;
    const batch = Buffer.concat(this.#waiting);
    try {
      if (this.#file === null || this.#file.bytes + batch.length > RECORDER_FILE_BYTES)
        this.#file = await this.#fileWithRoom(batch.length);
      await appendFile(this.#file.path, batch, { mode: 0o600, flush: sync });
      this.#file.bytes += batch.length;
      if (sync && !this.#file.isNameSynced) {
        await syncFolder(this.#folder);
        await syncFolder(dirname(this.#folder));
        this.#file.isNameSynced = true;
      }
    } catch (error) {
      this.#file = null;
      throw error;
    }
    this.#isSynced = sync;
    if (last !== undefined) this.#forget(this.#waiting.indexOf(last) + 1);
  }

  /** For the end of the process, when nothing asynchronous runs any more. */
  writeAtExit(): void {
    try {
      if (this.#file !== null && this.#waitingBytes > 0) appendFileSync(this.#file.path, Buffer.concat(this.#waiting));
    } catch {
      // The node must end with its own exit code, even on a bad disk.
    }
  }

  #forget(lines: number): void {
    for (const { length } of this.#waiting.splice(0, lines)) this.#waitingBytes -= length;
  }

  async #fileWithRoom(wantedBytes: number): Promise<{ path: string; bytes: number }> {
    const pathOf = (number: number) => trackFilePath(this.#folder, this.#track, number);
    await makeFolder(this.#folder);
    const numbers = await trackFileNumbers(this.#folder, this.#track);
    const newest = numbers.at(-1);
    if (newest !== undefined) {
      const { size } = await stat(pathOf(newest));
      if (size + wantedBytes <= RECORDER_FILE_BYTES) return { path: pathOf(newest), bytes: size };
    }
    const { bavail, bsize } = await statfs(this.#folder);
    const isLongTerm = this.#track === 'minutes' || this.#track === 'hours' || isAnomalyDetailTrack(this.#track);
    const whenScarce = Math.max(FILES_WHEN_SCARCE, isLongTerm ? numbers.length : 0);
    const kept = Math.min(maxFilesPerTrack[this.#track], bavail * bsize < SCARCE_BYTES ? whenScarce : Infinity);
    let paths = numbers.map(pathOf);
    if (isAnomalyDetailTrack(this.#track) && paths.length >= kept) paths = await leastValuableFirst(paths);
    for (const old of paths.slice(0, 1 - kept)) await rm(old, { force: true });
    const path = pathOf((newest ?? 0) + 1);
    // Fails if something other than a file has this name. Opening a pipe would block for ever.
    await appendFile(path, '', { flag: 'ax', mode: 0o600 });
    return { path, bytes: 0 };
  }
}

/**
 * Orders files of blocks for deletion: expired files first, then the files that cover the shortest time. So a problem
 * that recurs for days displaces its own blocks, and not the blocks of earlier problems. The newest file stays last.
 */
async function leastValuableFirst(paths: readonly string[]): Promise<string[]> {
  const files: { path: string; fromUnixMs: number; toUnixMs: number | undefined }[] = [];
  for (const path of paths) {
    const [first, last] = await trackFileTimeRange(path);
    files.push({ path, fromUnixMs: first?.unixMs ?? 0, toUnixMs: last?.unixMs });
  }
  const nowUnixMs = files.at(-1)?.toUnixMs ?? files.at(-1)?.fromUnixMs ?? 0;
  const older = files.slice(0, -1).map(({ path, fromUnixMs, toUnixMs }, at) => {
    const endUnixMs = toUnixMs ?? files[at + 1]?.fromUnixMs ?? fromUnixMs;
    // Include the quiet time before a file, because a file that follows a quiet time holds the beginning of a problem.
    const coveredMs = endUnixMs - (at === 0 ? 0 : (files[at - 1]?.toUnixMs ?? fromUnixMs));
    return { path, value: nowUnixMs - endUnixMs > DETAIL_KEPT_MS ? 0 : Math.abs(coveredMs) };
  });
  return [...older.sort((a, b) => a.value - b.value).map(({ path }) => path), ...paths.slice(-1)];
}
