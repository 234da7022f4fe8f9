/**
 * The engine's state folder contains the fleet file, known host keys and the clusters' certificates. Only one engine
 * uses it at a time. The lock is SQLite's lock on `engine.lock`. The operating system releases it when the process
 * ends, even if the engine is killed.
 */
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import * as z from 'zod';
import { tryOrNull } from '../basics/attempt.ts';
import { errorReason } from '../computer/error-text.ts';
import { makePrivateFile, makePrivateFolder } from '../computer/private-files.ts';
import { FailureError, isDiskFull } from '../failures/failure.ts';

const ownerSchema = z.object({ pid: z.number().int(), startedAtUnixMs: z.number() });

export interface StateFolder {
  readonly path: string;
  /** Path of a file or folder in the state folder. */
  file(...names: string[]): string;
  release(): void;
}

/** Creates the folder with mode 0700 and locks it. Throws FailureError `stateFolderInUse` or `stateFolderUnusable`. */
export function openStateFolder(path: string, nowUnixMs: number): StateFolder {
  refuseRootInFolderOfUser(path);
  prepare(path);
  const ownerFile = join(path, 'engine.json');
  const lock = lockFolder(path, ownerFile);
  writeFileSync(ownerFile, `${JSON.stringify({ pid: process.pid, startedAtUnixMs: nowUnixMs })}\n`, { mode: 0o600 });
  return { path, file: (...names) => join(path, ...names), release: () => lock.close() };
}

/**
 * The user could not read the files that root creates. Root cannot safely give them away either, or even write them:
 * the user can replace any name in the folder with a link. The command line becomes that user first; the desktop
 * application cannot.
 */
function refuseRootInFolderOfUser(path: string): void {
  if (process.geteuid?.() !== 0) return;
  const owner = tryOrNull(() => statSync(path).uid) ?? 0;
  if (owner === 0) return;
  throw new FailureError({
    kind: 'stateFolderUnusable',
    message: `The state directory ${path} belongs to user ${owner}, who could not read the files that root creates there. Nothing was changed.`,
    nextStep: `Run the command as that user, for example with \`sudo -u '#${owner}'\`, or choose another directory.`,
  });
}

function prepare(path: string): void {
  try {
    // The folder will contain the clusters' private keys.
    makePrivateFolder(path);
    makePrivateFile(lockFile(path));
  } catch (error) {
    throw unusable(path, error);
  }
}

function unusable(path: string, error: unknown): FailureError {
  const nextStep = isDiskFull(error)
    ? 'Free some space on its disk, then try again.'
    : 'Make sure that it is a directory owned by your user, or choose another directory.';
  const message = `The state directory ${path} cannot be used: ${errorReason(error)}`;
  return new FailureError({ kind: 'stateFolderUnusable', message, nextStep }, { cause: error });
}

/** SQLITE_BUSY: another process has the lock. Other errors say nothing about other engines. */
const isLocked = (error: unknown) => (error as { errcode?: number }).errcode === 5;

const lockFile = (path: string) => join(path, 'engine.lock');

function lockFolder(path: string, ownerFile: string): DatabaseSync {
  const lock = new DatabaseSync(lockFile(path), { timeout: 0 });
  try {
    lock.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE');
    return lock;
  } catch (error) {
    lock.close();
    if (!isLocked(error)) throw unusable(path, error);
    // The owner may have taken the lock, but not have written its process id yet.
    const owner = tryOrNull(() => ownerSchema.parse(JSON.parse(readFileSync(ownerFile, 'utf8'))));
    throw new FailureError(
      {
        kind: 'stateFolderInUse',
        message: `Another engine${owner === null ? '' : ` (process ${owner.pid})`} is using the state directory ${path}.`,
        nextStep: `Wait until that engine has exited. A single command exits when it finishes, and a console exits when you close it.${owner === null ? '' : ` To identify it: ps -fp ${owner.pid}`}`,
      },
      { cause: error },
    );
  }
}
