/** The files without which a node cannot start: finds those that were lost while it runs, and writes the small ones again. */
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { writeFirstStartRecord } from './first-start.ts';
import { DataMismatchError } from './errors.ts';
import type { FileLock } from './file-lock.ts';
import { LostFileMonitor, type LostFile, statOrNull, type WatchedFile } from './file-monitor.ts';
import { makeFolder, syncFolder, writeFileDurably } from './files.ts';
import { lockDataFolder } from './lock.ts';
import { LOG_FOLDER, SYNC_MARK_FILE, logSegmentPath } from './log/commands.ts';
import { newSyncMark } from './log/mark.ts';
import { logChecksumSaltOf } from './log/record.ts';
import type { LogDriver } from './log-driver.ts';
import { SNAPSHOT_FOLDER } from './snapshot-store.ts';
import { type Superblock, writeSuperblock } from './superblock.ts';

interface DataFilesDeps {
  readonly dataDir: string;
  readonly firstStartPath: string;
  readonly superblock: Superblock;
  readonly driver: LogDriver;
  /** Released by `close`. */
  readonly lock: FileLock;
}

export class EssentialDataFiles {
  readonly #deps: DataFilesDeps;
  readonly #watch = new LostFileMonitor();
  /** Held open, to tell a data folder that was deleted from one that was moved or unmounted. */
  #folder: FileHandle;
  #lock: FileLock | null;

  private constructor(deps: DataFilesDeps, folder: FileHandle) {
    this.#deps = deps;
    this.#folder = folder;
    this.#lock = deps.lock;
  }

  static async open(deps: DataFilesDeps): Promise<EssentialDataFiles> {
    const files = new EssentialDataFiles(deps, await open(deps.dataDir, 'r'));
    await files.#watch.accept(files.#needed(null));
    return files;
  }

  /** `snapshot` gives the newest snapshot's file, if there is one. Throws the system's error. */
  async lost(snapshot: () => WatchedFile | null): Promise<LostFile[]> {
    const { dataDir, driver } = this.#deps;
    const lost = await this.#watch.lost(this.#needed(snapshot()));
    const { lastWrite } = driver;
    // This last check is postponed while no file descriptor is available; the other checks need no descriptor.
    if (lost.length === 0 && lastWrite !== null) {
      const place = { path: join(dataDir, lastWrite.file), offset: lastWrite.offset };
      lost.push(...(await this.#watch.findOverwritten(place).catch(() => [])));
    }
    // The node itself may have removed some files meanwhile.
    const needed = new Set(this.#needed(snapshot()).map(({ path }) => path));
    const byPath = new Map([...this.takeMissing(), ...lost].map((file) => [file.path, file]));
    return [...byPath.values()].filter(({ path }) => needed.has(path));
  }

  /** Segments that a write found missing since the last call of this method or `lost`. Does no I/O. */
  takeMissing(): LostFile[] {
    const { dataDir, driver } = this.#deps;
    return driver.takeMissingSegments().map((file) => ({ path: join(dataDir, file), how: 'gone' }));
  }

  /** Whether `rewriteSmallFiles` writes this file. */
  isSmall(path: string): boolean {
    return this.#smallFiles().some((file) => file.path === path);
  }

  /**
   * Rewrites all files except the log and the snapshot. The sync mark is written before the superblock, so that a start
   * in between is refused. Throws DataMismatchError if the folder has been moved, DataLockedError, or the system's
   * error.
   */
  async rewriteSmallFiles(): Promise<void> {
    const { dataDir, firstStartPath, superblock, driver } = this.#deps;
    await this.#recreateFolder();
    for (const name of [LOG_FOLDER, SNAPSHOT_FOLDER]) await makeFolder(join(dataDir, name));
    this.#lock?.release();
    this.#lock = null;
    this.#lock = lockDataFolder(dataDir);
    const { syncedUpTo } = driver.planner;
    await writeFileDurably(
      join(dataDir, SYNC_MARK_FILE),
      Buffer.from(newSyncMark(logChecksumSaltOf(superblock.incarnation), syncedUpTo)),
    );
    driver.onMarkReplaced(syncedUpTo);
    await writeSuperblock(join(dataDir, 'superblock'), superblock);
    await writeFirstStartRecord(firstStartPath, superblock);
    await this.#watch.accept(this.#smallFiles());
  }

  /** Call this when a new log begins: the old files' metadata does not apply to new files with the same names. */
  forget(): void {
    this.#watch.forget();
    this.#deps.driver.takeMissingSegments();
  }

  async close(): Promise<void> {
    await this.#folder.close();
    this.#lock?.release();
    this.#lock = null;
  }

  /** If the folder was only moved, recreating it would leave two folders that claim to be this node's. */
  async #recreateFolder(): Promise<void> {
    const { dataDir } = this.#deps;
    const [held, found] = [await this.#folder.stat(), await statOrNull(dataDir)];
    if (found?.ino === held.ino && found.dev === held.dev) return;
    if (held.nlink > 0) throw new DataMismatchError(`${dataDir} was moved away or its disk unmounted; put it back`);
    await makeFolder(dataDir);
    await syncFolder(join(dataDir, '..'));
    const deleted = this.#folder;
    this.#folder = await open(dataDir, 'r');
    await deleted.close();
  }

  #smallFiles(): WatchedFile[] {
    const { dataDir, firstStartPath } = this.#deps;
    return [
      { path: firstStartPath },
      { path: join(dataDir, 'superblock') },
      { path: join(dataDir, 'lock') },
      { path: join(dataDir, SYNC_MARK_FILE), isInUse: true },
    ];
  }

  #needed(snapshot: WatchedFile | null): WatchedFile[] {
    const { dataDir, driver } = this.#deps;
    const { first, written, ready } = driver.planner.segmentFiles;
    const files = this.#smallFiles();
    const sizeBytes = driver.planner.segmentBytes;
    for (let segment = first; segment <= ready; segment++)
      files.push({ path: join(dataDir, logSegmentPath(segment)), sizeBytes, isInUse: segment >= written });
    return snapshot === null ? files : [...files, snapshot];
  }
}
