/** Creates files and folders that only this user can read, and makes them durable. Some contain keys. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, closeSync, mkdirSync, openSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { type FileHandle, open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import { folderFromEnv } from './folders.ts';
import { currentOs } from './system.ts';

/**
 * Creates the folder and its missing parents with mode 0700, or restricts an existing folder to that mode. Throws the
 * system's error.
 */
export function makePrivateFolder(path: string): void {
  makeLevels(path);
  if (currentOs === 'windows') grantOnlyToUser(path, 'folder');
  else if ((statSync(path).mode & 0o077) !== 0) chmodSync(path, 0o700);
}

/**
 * Creates one level at a time. Node's recursive mkdir never returns if a parent exists but refuses new entries (/proc).
 */
function makeLevels(path: string): void {
  const missing: string[] = [];
  for (let level = path; !exists(level) && dirname(level) !== level; level = dirname(level)) missing.unshift(level);
  for (const level of missing) {
    try {
      mkdirSync(level, { mode: 0o700 });
    } catch (error) {
      // Another engine may have created it first.
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
}

function exists(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false }) !== undefined;
}

/**
 * Creates an empty file with mode 0600, or restricts an existing file to that mode. For files that SQLite would create
 * with the umask's mode. SQLite gives its -wal and -shm files the mode of the main file. Throws the system's error.
 */
export function makePrivateFile(path: string): void {
  try {
    closeSync(openSync(path, 'wx', 0o600));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    // Changes the mode by path: closing a file descriptor would release this process's locks on the file (fcntl(2)).
    if (currentOs !== 'windows' && (statSync(path).mode & 0o077) !== 0) chmodSync(path, 0o600);
  }
}

/** Creates a file outside the state folder, and restricts it before anything is in it. Throws if it exists. */
export async function createPrivateFile(path: string): Promise<FileHandle> {
  const file = await open(path, 'wx', 0o600);
  try {
    if (currentOs === 'windows') grantOnlyToUser(path, 'file');
    return file;
  } catch (error) {
    await file.close();
    await rm(path, { force: true });
    throw error;
  }
}

/** Files that are created in these folders inherit the folders' access rights. */
const grantedFolders: string[] = [];

/** Windows ignores modes. This drops the inherited rights, and gives all rights to this user. */
function grantOnlyToUser(path: string, kind: 'file' | 'folder'): void {
  if (grantedFolders.some((folder) => `${path}${sep}`.startsWith(`${folder}${sep}`))) return;
  const { USERDOMAIN: domain, USERNAME: name } = process.env;
  const rights = `${domain ? `${domain}\\` : ''}${name}:${kind === 'folder' ? '(OI)(CI)' : ''}F`;
  // With its whole path, because Windows looks for programs in the current folder first.
  const icacls = join(folderFromEnv('SystemRoot') ?? 'C:\\Windows', 'System32/icacls.exe');
  execFileSync(icacls, [path, '/inheritance:r', '/grant:r', rights, '/q'], { stdio: 'pipe', windowsHide: true });
  if (kind === 'folder') grantedFolders.push(path);
}

/** Makes the names in a folder durable. Windows has no such call: NTFS keeps them in its journal. */
export async function syncFolder(path: string): Promise<void> {
  if (currentOs === 'windows') return;
  const folder = await open(path, 'r');
  await folder.sync().finally(() => folder.close());
}

/** Replaces a file atomically, so that no reader finds half of it. Syncs nothing. */
export function replaceFileSync(path: string, content: string, mode = 0o600): void {
  writeFileSync(`${path}.new`, content, { mode });
  renameSync(`${path}.new`, path);
}

/** Replaces a file atomically with mode 0600, and syncs it and its folder. */
export async function writeDurably(path: string, content: string): Promise<void> {
  const aside = `${path}.${randomBytes(4).toString('hex')}`;
  await writeFile(aside, content, { flag: 'wx', mode: 0o600, flush: true });
  await rename(aside, path);
  await syncFolder(dirname(path));
}
