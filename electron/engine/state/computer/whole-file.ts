/** Writes the files that an operator asks for. A file is written under another name, and gets its own once it is complete. */
import { randomBytes } from 'node:crypto';
import {
  accessSync,
  closeSync,
  constants,
  copyFileSync,
  fchmodSync,
  fchownSync,
  fsyncSync,
  linkSync,
  lstatSync,
  openSync,
  realpathSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { tryOrNull } from '../basics/attempt.ts';
import { createPrivateFile, syncFolder } from './private-files.ts';

/** Matches the names of unfinished files, which a killed process leaves behind. */
export const UNFINISHED_FILE_PATTERN = /\.[0-9a-f]{8}\.part$/;

/** `replace`: a new file takes the name. `overwrite`: like a shell's `>`, which follows links and keeps the mode and owner. */
type IfExists = 'refuse' | 'replace' | 'overwrite';

export interface WholeFileOptions {
  readonly ifExists?: IfExists;
  /** Others may read the file, if the umask allows it. */
  readonly isPublic?: boolean;
  /** Converts the errors of the file's creation. `fill` converts its own. */
  readonly toError: (cause: NodeJS.ErrnoException) => Error;
}

/** Creates the file before it calls `fill`, so that no work is done if the path is wrong. `fill` also gets its temporary path. */
export async function writeWholeFile<T>(
  path: string,
  { ifExists = 'refuse', isPublic = false, toError }: WholeFileOptions,
  fill: (file: FileHandle, at: string) => Promise<T>,
): Promise<T> {
  const own = async <R>(step: () => R | Promise<R>): Promise<R> => {
    try {
      return await step();
    } catch (error) {
      throw toError(error as NodeJS.ErrnoException);
    }
  };
  const target = await own(() => targetOf(path, ifExists));
  const at = target === null ? path : temporaryPathOf(target.path);
  const file = await own(() => (target === null ? open(at, 'w') : isPublic ? open(at, 'wx') : createPrivateFile(at)));
  try {
    const result = await fill(file, at);
    if (target === null) return result;
    await own(async () => {
      keepModeAndOwner(file.fd, target.old);
      await file.sync();
      await file.close();
      moveIntoPlace(at, target, ifExists);
    });
    // Some file systems and permissions do not let a folder be synced.
    await syncFolder(dirname(target.path)).catch(() => undefined);
    return result;
  } finally {
    await file.close().catch(() => undefined);
    if (target !== null) rmSync(at, { force: true });
  }
}

/** For a small text that others may read. Throws the system's error. */
export function writeWholeFileSync(path: string, text: string, ifExists: IfExists): void {
  const target = targetOf(path, ifExists);
  if (target === null) return writeFileSync(path, text);
  const at = temporaryPathOf(target.path);
  const fd = openSync(at, 'wx');
  try {
    try {
      keepModeAndOwner(fd, target.old);
      writeFileSync(fd, text);
      fsyncSync(fd);
    } finally {
      closeSync(fd);
    }
    moveIntoPlace(at, target, ifExists);
  } finally {
    rmSync(at, { force: true });
  }
}

const temporaryPathOf = (path: string): string => `${path}.${randomBytes(4).toString('hex')}.part`;

interface Target {
  /** The name that the finished file gets. */
  readonly path: string;
  /** The file that is overwritten. */
  readonly old?: Stats;
}

/** null: what is there can only be written in place, like a pipe, /dev/stdout or a file in a read-only folder. */
function targetOf(path: string, ifExists: IfExists): Target | null {
  if (ifExists === 'refuse') refuseExisting(path);
  const found = ifExists === 'overwrite' ? statSync(path, { throwIfNoEntry: false }) : undefined;
  if (found === undefined) return { path };
  if (!found.isFile() || /^\/(dev\/(std|fd\/)|proc\/)/.test(path)) return null;
  const real = realpathSync(path);
  accessSync(real, constants.W_OK);
  return tryOrNull(() => accessSync(dirname(real), constants.W_OK)) === null ? null : { path: real, old: found };
}

function refuseExisting(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined)
    throw Object.assign(new Error(`${path} already exists`), { code: 'EEXIST', syscall: 'open', path });
}

/** Uses the descriptor, because whoever may write to the folder can replace the temporary name with a link. */
function keepModeAndOwner(fd: number, old: Stats | undefined): void {
  if (old === undefined) return;
  tryOrNull(() => fchownSync(fd, old.uid, old.gid));
  fchmodSync(fd, old.mode & 0o777);
}

function moveIntoPlace(at: string, { path, old }: Target, ifExists: IfExists): void {
  try {
    // Unlike a rename, a link never replaces a file, even one that was created just now.
    (ifExists === 'refuse' ? linkSync : renameSync)(at, path);
  } catch (error) {
    // A file that is mounted into a container cannot be replaced.
    if (old !== undefined) return copyFileSync(at, path);
    if (ifExists !== 'refuse') throw error;
    // Some file systems have no links.
    refuseExisting(path);
    renameSync(at, path);
  }
}
