/** Checks the path of a new backup. It may replace an existing file only if the operator agrees. */
import { createWriteStream, lstatSync, type Stats } from 'node:fs';
import { type FileHandle, lstat } from 'node:fs/promises';
import type { Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { errorReason } from '../state/computer/error-text.ts';
import { writeWholeFile } from '../state/computer/whole-file.ts';
import { FailureError } from '../state/failures/failure.ts';

/** Throws FailureError `fileExists` if the path exists. `force` allows replacing a regular file, but nothing else. */
export async function refuseExistingFile(path: string, force: boolean): Promise<void> {
  const there = await lstat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return null;
    throw notWritten(path, error);
  });
  if (there !== null && !(force && there.isFile())) throw taken(path, there);
}

/** Refuses like `refuseExistingFile`, also if something appears at the path while `fill` runs. */
export function writeBackupFile<T>(
  path: string,
  force: boolean,
  fill: (file: FileHandle, at: string) => Promise<T>,
): Promise<T> {
  const toError = (cause: NodeJS.ErrnoException) =>
    cause.code === 'EEXIST' ? taken(path, lstatSync(path)) : notWritten(path, cause);
  return writeWholeFile(path, { ifExists: force ? 'replace' : 'refuse', toError }, async (file, at) => {
    const result = await fill(file, at);
    await refuseExistingFile(path, force);
    return result;
  });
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
      message: `${path} cannot be written: ${errorReason(cause)}.`,
      nextStep: 'Check that the directory exists, is writable and has free space, then run this again.',
    },
    { cause },
  );
}
