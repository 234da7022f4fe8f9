/** Helpers for files that must survive a power cut: sync the contents, then create the name, then sync its folder. */
import { closeSync, fsyncSync, openSync, readSync, renameSync, writeFileSync } from 'node:fs';
import { type FileHandle, mkdir, open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Makes names created, renamed or removed in this folder durable. */
export async function syncFolder(path: string): Promise<void> {
  const handle = await open(path, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Like `syncFolder`, for a caller that must not yield. */
export function syncFolderSync(path: string): void {
  const folder = openSync(path, 'r');
  try {
    fsyncSync(folder);
  } finally {
    closeSync(folder);
  }
}

/** Makes the path to a new folder durable. Skips ancestors that this user cannot read, or that do not support syncs. */
export async function syncAncestorFolders(path: string): Promise<void> {
  for (let child = path; dirname(child) !== child; child = dirname(child))
    await syncFolder(dirname(child)).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'EIO') throw error;
    });
}

/** Creates the folder unless it exists. Not recursive: if the folders above are gone, the node is being removed. */
export async function makeFolder(path: string): Promise<void> {
  await mkdir(path, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error;
  });
}

/** Removes the files in order, so that a power cut cannot bring back an earlier file without the later ones. */
export async function removeDurably(paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    await rm(path, { force: true });
    await syncFolder(dirname(path));
  }
}

/** Gives a synced file its final name in the same folder, and makes that name durable. */
export async function renameDurably(temporary: string, path: string): Promise<void> {
  await rename(temporary, path);
  await syncFolder(dirname(path));
}

interface Replacing {
  /** Default: 0600. */
  readonly mode?: number;
  /** Syncs the file and its folder. Otherwise a power cut may leave the old file, or an empty one. */
  readonly isDurable?: boolean;
}

/** Replaces `path` atomically, so that no reader finds half of the file. */
export async function replaceFile(
  path: string,
  contents: Buffer | Iterable<string>,
  { mode = 0o600, isDurable = false }: Replacing = {},
): Promise<void> {
  const temporary = `${path}.tmp`;
  const handle = await open(temporary, 'w', mode);
  try {
    const chunks = typeof contents === 'string' || Buffer.isBuffer(contents) ? [contents] : contents;
    for (const chunk of chunks) await handle.writeFile(chunk);
    if (isDurable) await handle.sync();
  } finally {
    await handle.close();
  }
  await (isDurable ? renameDurably : rename)(temporary, path);
}

/** Like `replaceFile`, for a caller that must not yield. */
export function replaceFileSync(
  path: string,
  contents: string,
  { mode = 0o600, isDurable = false }: Replacing = {},
): void {
  writeFileSync(`${path}.tmp`, contents, { mode, flush: isDurable });
  renameSync(`${path}.tmp`, path);
  if (isDurable) syncFolderSync(dirname(path));
}

/** Replaces `path` atomically and durably. */
export function writeFileDurably(path: string, contents: Buffer): Promise<void> {
  return replaceFile(path, contents, { isDurable: true });
}

/** Writes everything or throws: one `write` may write less than it was given. */
export async function writeFully(handle: FileHandle, bytes: Buffer, position: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    const { bytesWritten } = await handle.write(bytes, done, bytes.length - done, position + done);
    if (bytesWritten === 0) throw new Error(`nothing was written at offset ${position + done}`);
    done += bytesWritten;
  }
}

/** Reads up to `bytes.length` bytes; fewer only at the end of the file. */
export async function readFully(handle: FileHandle, bytes: Buffer, position: number): Promise<number> {
  let done = 0;
  while (done < bytes.length) {
    const { bytesRead } = await handle.read(bytes, done, bytes.length - done, position + done);
    if (bytesRead === 0) break;
    done += bytesRead;
  }
  return done;
}

/** Reads the file into `memory`, as far as it fits, and returns the filled part. */
export function readFileInto(memory: Buffer, path: string): Buffer {
  const file = openSync(path, 'r');
  try {
    let done = 0;
    for (let read = -1; read !== 0 && done < memory.length; done += read)
      read = readSync(file, memory, done, memory.length - done, done);
    return memory.subarray(0, done);
  } finally {
    closeSync(file);
  }
}

const ZEROS = Buffer.alloc(1024 * 1024);

/**
 * Creates or overwrites `path` with `sizeBytes` zeros; contents and name are durable. On ENOSPC it removes the file and
 * throws.
 */
export async function createZeroedFile(path: string, sizeBytes: number): Promise<void> {
  const handle = await open(path, 'w', 0o600);
  try {
    for (let at = 0; at < sizeBytes; at += ZEROS.length) {
      // Sync in steps, so that the log's writes never wait behind a whole segment.
      if (at > 0) await handle.datasync();
      await writeFully(handle, ZEROS.subarray(0, sizeBytes - at), at);
    }
    await handle.sync();
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  } finally {
    await handle.close();
  }
  await syncFolder(dirname(path));
}
