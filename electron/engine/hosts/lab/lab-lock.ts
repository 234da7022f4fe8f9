/**
 * Only one process at a time may change a lab. It holds an SQLite lock on a file, which the kernel releases when the
 * process ends.
 */
import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as delay } from 'node:timers/promises';
import { makePrivateFile } from '../../state/computer/private-files.ts';

/**
 * Runs `change` while holding the lock. Waits up to `timeoutMs` for another holder, then throws. Returns null without
 * running `change` if the lock's folder does not exist (any longer).
 */
export async function withLabLock<T>(path: string, change: () => Promise<T>, timeoutMs = 30_000): Promise<T | null> {
  const endsAt = performance.now() + timeoutMs;
  while (existsSync(dirname(path))) {
    const lock = tryLock(path);
    if (lock !== null) {
      try {
        return await change();
      } finally {
        lock.close();
      }
    }
    if (performance.now() > endsAt) {
      throw new Error(
        `another command has been changing this lab for ${timeoutMs} ms (lock: ${path}): try again when it is done`,
      );
    }
    await delay(30);
  }
  return null;
}

function tryLock(path: string): DatabaseSync | null {
  let database: DatabaseSync | null = null;
  try {
    makePrivateFile(path);
    database = new DatabaseSync(path, { timeout: 0 });
    const opened = statSync(path).ino;
    database.exec('BEGIN EXCLUSIVE');
    // While this process waited, the lab may have been removed with its lock file. Then this lock is worthless.
    if (statSync(path).ino === opened) return database;
  } catch {
    // Another process holds the lock, or the file was just removed. The caller tries again until the timeout.
  }
  database?.close();
  return null;
}
