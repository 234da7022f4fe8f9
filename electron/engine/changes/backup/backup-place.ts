/** Checks the path of a new backup. It may replace an existing file only if the operator agrees. */
import { createWriteStream, type Stats } from 'node:fs';
import { link, lstat, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { syncFolder } from '../../state/computer/private-files.ts';
import { FailureError, isDiskFull } from '../../state/failures/failure.ts';

/** Throws FailureError `fileExists` if the path exists. `force` allows replacing a regular file, but nothing else. */
export async function refuseExistingFile(path: string, force: boolean): Promise<void> {
  const there = await lstat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return null;
    throw notWritten(path, error);
  });
  if (there !== null && !(force && there.isFile())) throw taken(path, there);
}

/**
 * Moves the finished file to its path and syncs the folder. Refuses like `refuseExistingFile` if something is there by now.
 */
export async function moveFileIntoPlace(aside: string, path: string, force: boolean): Promise<void> {
  await refuseExistingFile(path, force);
  // Unlike `rename`, `link` never replaces an existing file, even one that was created just now.
  await (force ? rename(aside, path) : link(aside, path)).catch(async (error: NodeJS.ErrnoException) => {
    if (error.code === 'EEXIST') await refuseExistingFile(path, force);
    throw notWritten(path, error);
  });
  await syncFolder(dirname(path));
}

function taken(path: string, there: Stats): FailureError {
  return new FailureError({
    kind: 'fileExists',
    message: there.isFile()
      ? `The file ${path} already exists. It was not changed.`
      : `${path} is ${kindOf(there)}, which a backup cannot replace. It was not changed.`,
    nextStep: 'Choose another name.',
  });
}

function kindOf(there: Stats): string {
  if (there.isDirectory()) return 'a directory';
  if (there.isSymbolicLink()) return 'a symbolic link';
  return there.isFIFO() || there.isSocket() ? 'a pipe or socket' : 'a device';
}

/**
 * `fill` must end the stream. Throws FailureError `fileNotWritten` for a local write error, and otherwise rethrows the
 * error of `fill`.
 */
export async function writeIntoFile(
  path: string,
  fill: (file: Writable) => Promise<unknown>,
  signal?: AbortSignal,
): Promise<void> {
  signal?.throwIfAborted();
  const file = createWriteStream(path, { mode: 0o600, signal });
  try {
    await Promise.all([finished(file), fill(file)]);
  } catch (error) {
    // Flush the bytes written so far, because they show the caller where the source failed.
    if (file.writableEnded) await finished(file).catch(() => undefined);
    // A pipeline passes its source's errors to the file stream too, so check the syscall to tell them from write errors.
    const cause: NodeJS.ErrnoException | null = file.errored;
    throw cause && ['open', 'write', 'close'].includes(cause.syscall ?? '') ? notWritten(path, cause) : error;
  } finally {
    file.destroy();
  }
}

/** For the `catch` of a call that writes to `path`. */
export function writeErrorHandler(path: string): (cause: Error) => never {
  return (cause) => {
    throw notWritten(path, cause);
  };
}

function notWritten(path: string, cause: Error): FailureError {
  return new FailureError(
    {
      kind: 'fileNotWritten',
      message: `${path} cannot be written: ${isDiskFull(cause) ? 'its disk on this computer is full (ENOSPC)' : cause.message}.`,
      nextStep: 'Check that the directory exists, is writable and has free space, then run this again.',
    },
    { cause },
  );
}
