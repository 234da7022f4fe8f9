/**
 * The node's log file. Node and supervisor both append to the file itself: the node keeps a place to write to when its
 * supervisor is killed, which a pipe would not give it. The file is rotated by copying it and truncating it in place;
 * lines written between the two steps, about a millisecond, are lost.
 */
import { closeSync, constants, mkdirSync, openSync, readSync, statSync, writeSync } from 'node:fs';
import { copyFile, rename, rm, stat, truncate } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { NodeExitDetails } from '../../shared/contract/common/error-kinds.ts';
import { nullIfMissing } from '../../storage/errors.ts';

export interface LogRotationLimits {
  /** The file is rotated when it is found to be larger than this. */
  readonly fileBytes: number;
  /** How many files there are at most, the current one included. */
  readonly files: number;
}

export const defaultLogRotationLimits: LogRotationLimits = { fileBytes: 10 << 20, files: 3 };

/** "node.log", "node.log.1", …: newest first. */
export function rotatedLogPaths(path: string, files: number): string[] {
  return [path, ...Array.from({ length: files - 1 }, (_, age) => `${path}.${age + 1}`)];
}

/** A descriptor that appends; null when the log cannot be opened, which must not keep a node from running. */
export function openLogFile(path: string): number | null {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    return openSync(path, constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND, 0o600);
  } catch {
    return null;
  }
}

/** `exit`: why the node's process has ended, for post-mortems. */
export type SupervisorMessage = string | { readonly msg: string; readonly exit: NodeExitDetails | undefined };

/** Appends one of the supervisor's own lines, in the same JSON shape as the node's lines. A full disk loses it silently. */
export function appendSupervisorLine(path: string, level: 'info' | 'warn' | 'error', message: SupervisorMessage): void {
  const fd = openLogFile(path);
  if (fd === null) return;
  try {
    const line = {
      level: { info: 30, warn: 40, error: 50 }[level],
      time: new Date().toISOString(),
      name: 'supervisor',
      ...(typeof message === 'string' ? { msg: message } : message),
    };
    writeSync(fd, `${JSON.stringify(line)}\n`);
  } catch {
    // There is nowhere left to report the error.
  } finally {
    closeSync(fd);
  }
}

export function logFileSize(path: string): number {
  try {
    return statSync(path).size;
  } catch {
    return 0;
  }
}

/** The last lines written after `offset`, at most `lines` of them and out of at most the last 64 KiB. */
export function lastLogLinesSince(path: string, offset: number, lines: number): string[] {
  const size = logFileSize(path);
  // A log that was rotated meanwhile is shorter than the offset; then all of it is newer.
  const from = Math.max(size < offset ? 0 : offset, size - 65_536);
  const buffer = Buffer.alloc(Math.max(0, size - from));
  try {
    const fd = openSync(path, 'r');
    try {
      const read = readSync(fd, buffer, 0, buffer.length, from);
      return buffer.toString('utf8', 0, read).split('\n').filter(Boolean).slice(-lines);
    } finally {
      closeSync(fd);
    }
  } catch {
    return [];
  }
}

/** The message of a log line, without the surrounding fields. Other kinds of lines are returned unchanged. */
export function logLineMessage(line: string): string {
  try {
    const { msg } = JSON.parse(line) as { msg?: unknown };
    return typeof msg === 'string' ? msg : line;
  } catch {
    return line;
  }
}

/** Rotates the log if it has grown beyond its limit. */
export async function rotateLog(path: string, bounds: LogRotationLimits): Promise<boolean> {
  const size = await stat(path).then(
    (found) => found.size,
    () => 0,
  );
  if (size <= bounds.fileBytes) return false;
  const [, newestCopy, ...older] = rotatedLogPaths(path, bounds.files);
  try {
    const copies = newestCopy === undefined ? [] : [newestCopy, ...older];
    for (let age = copies.length - 1; age > 0; age--) {
      await rename(copies[age - 1] as string, copies[age] as string).catch(nullIfMissing);
    }
    if (newestCopy !== undefined) await copyFile(path, newestCopy);
  } catch {
    // There is no room for a copy. Truncate anyway: the size limit matters more than the old lines.
    if (newestCopy !== undefined) await rm(newestCopy, { force: true });
  }
  await truncate(path, 0);
  return true;
}
