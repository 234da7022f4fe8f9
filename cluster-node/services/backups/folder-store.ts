/** A folder of backups. Writing is slow on purpose and synced as it goes, so that the log's syncs never queue behind it. */
import { randomBytes } from 'node:crypto';
import { access, constants, type FileHandle, lstat, mkdir, open, readdir, rm, stat, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ParsedBackupName,
  BACKUP_METADATA_SUFFIX,
  parseBackupName,
} from '../../shared/contract/services/backups.ts';
import { makeFolder, renameDurably, syncFolder } from '../../storage/files.ts';
import { type ByteChunks, isInFileNameRange, type FileNameRange, type BackupStorage } from './store.ts';

const BYTES_PER_MS = 32 * 1024;
const SYNC_EVERY_BYTES = 2 ** 20;
/** Others may write to the folder, and root may be the reader: no link is followed, and no pipe is waited for. */
const READ_ONLY = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
const UNFINISHED = /(\.json)?\.[0-9a-f]{8}\.part$/;
const SETGID = 0o2000;
const PERMISSIONS = 0o777;

/** The final name of an unfinished file, without the suffix of a metadata file. */
export function finalFileNameOf(name: string): string {
  return name.replace(UNFINISHED, '');
}

/** The backup that an unfinished file belongs to. null: the name is of another kind. */
export function parsePartialBackupName(name: string): ReturnType<typeof parseBackupName> {
  return UNFINISHED.test(name) ? parseBackupName(finalFileNameOf(name)) : null;
}

/**
 * The files in a node's own folder that are of no use. A backup whose metadata is damaged, or in an unknown format, was
 * read back once and may be the last good backup. It stays until a newer backup exists.
 */
export function staleBackupFiles(
  names: readonly string[],
  clusterId: string,
  good: readonly ParsedBackupName[],
): string[] {
  return names.filter((name) => {
    const backup = parsePartialBackupName(name) ?? parseBackupName(name);
    if (backup?.clusterId !== clusterId || good.some((one) => one.name === name)) return false;
    return (
      !names.includes(name + BACKUP_METADATA_SUFFIX) || good.some((one) => one.createdAtUnixMs > backup.createdAtUnixMs)
    );
  });
}

export class FolderBackupStorage implements BackupStorage {
  readonly location: string;
  readonly #keepFreeBytes: number;

  /** Writing stops when less than `keepFreeBytes` are free. */
  constructor(path: string, keepFreeBytes = 0) {
    this.location = path;
    this.#keepFreeBytes = keepFreeBytes;
  }

  /** Durably creates the store's folder, unless it exists. */
  async create(): Promise<void> {
    await makeFolder(this.location);
    await syncFolder(dirname(this.location));
  }

  names(): Promise<string[]> {
    return readdir(this.location);
  }

  async namesIn(folder: string, range: FileNameRange = {}): Promise<string[]> {
    const names = await readdir(join(this.location, folder)).catch(async (error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
      // A missing destination must not be reported as empty.
      await access(this.location);
      return [];
    });
    return names.map((name) => `${folder}/${name}`).filter((name) => isInFileNameRange(name, range));
  }

  /** Opens the file, so it also rejects if that is not permitted. */
  async bytesOf(name: string): Promise<number> {
    await using file = await open(join(this.location, name), READ_ONLY);
    return (await file.stat()).size;
  }

  async *read(name: string): AsyncIterable<Uint8Array> {
    await using file = await open(join(this.location, name), READ_ONLY);
    // Most segments are small, and a stream with a large buffer would cost more than reading them.
    for (let length = 2 ** 13; ;) {
      const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length));
      if (bytesRead === 0) return;
      yield buffer.subarray(0, bytesRead);
      if (bytesRead === length) length = 2 ** 18;
    }
  }

  async write(name: string, bytes: ByteChunks): Promise<void> {
    const path = join(this.location, name);
    const aside = `${path}.${randomBytes(4).toString('hex')}.part`;
    try {
      const gid = await sharedGroupOf(this.location);
      if (name.includes('/')) await this.#prepare(dirname(path), gid);
      await this.#fill(aside, bytes, gid);
      await renameDurably(aside, path);
    } catch (error) {
      await rm(aside, { force: true }).catch(() => undefined);
      // Remove the random temporary name from the message, or each failure would look like a new one.
      throw new Error((error as Error).message.replace(aside, this.location), { cause: error });
    }
  }

  remove(name: string): Promise<void> {
    return rm(join(this.location, name), { force: true });
  }

  /** Prepares the folder for a segment. Checks free space, or many small segments would fill the disk. */
  async #prepare(folder: string, gid: number | null): Promise<void> {
    await this.#checkRoom();
    const { mode } = await stat(this.location);
    try {
      await mkdir(folder, (mode & 0o1777) | 0o700);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
    if (!(await lstat(folder)).isDirectory()) throw new Error(`${folder} is not a directory; move it away`);
    if (gid !== null) {
      // Set permissions every time, because an existing directory may be accessible to its owner only.
      await using directory = await open(folder, READ_ONLY);
      await shareWithGroup(directory, gid, mode & 0o770);
    }
    // Also if the folder exists: the job that created it may have been killed before this sync.
    await syncFolder(this.location);
  }

  async #checkRoom(): Promise<void> {
    const { bavail, bsize } = await statfs(this.location);
    if (bavail * bsize < this.#keepFreeBytes)
      throw new Error(`${this.location} has no free space left except the space reserved for the log`);
  }

  async #fill(path: string, bytes: ByteChunks, gid: number | null): Promise<void> {
    const file = await open(path, 'wx', 0o600);
    try {
      if (gid !== null) await shareWithGroup(file, gid, 0o640);
      let unsynced = 0;
      let sinceMs = performance.now();
      for await (const chunk of bytes) {
        await file.writeFile(chunk);
        unsynced += chunk.length;
        if (unsynced < SYNC_EVERY_BYTES) continue;
        await file.datasync();
        await this.#checkRoom();
        await sleep(Math.max(0, sinceMs + unsynced / BYTES_PER_MS - performance.now()));
        [unsynced, sinceMs] = [0, performance.now()];
      }
      await file.sync();
    } finally {
      await file.close();
    }
  }
}

/**
 * Returns the gid if the directory is group-writable or setgid. null: its files are for their owner only. The nodes'
 * user may have a different uid on each host, so a shared directory grants access through its group, and the files that
 * a node creates there get that group. Other users never get access.
 */
async function sharedGroupOf(directory: string): Promise<number | null> {
  const { mode, gid } = await stat(directory);
  return mode & (constants.S_IWGRP | SETGID) ? gid : null;
}

/**
 * Leaves the file unchanged if the change is not permitted. Another host that then cannot read the file reports that
 * when it verifies the backups.
 */
async function shareWithGroup(file: FileHandle, gid: number, mode: number): Promise<void> {
  const present = await file.stat();
  try {
    if (present.gid !== gid) await file.chown(-1, gid);
    // The new mode omits the setgid bit, because the sender's systemd unit does not allow setting it.
    if ((present.mode & mode) !== mode) await file.chmod((present.mode & PERMISSIONS) | mode);
  } catch (error) {
    if (!['EPERM', 'EACCES', 'EINVAL', 'ENOTSUP', 'ENOSYS'].includes((error as NodeJS.ErrnoException).code ?? ''))
      throw error;
  }
}
