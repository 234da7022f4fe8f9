/** Opens the store's SQLite file: private, checked and migrated. */
import { existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { errorReason } from '../computer/error-text.ts';
import { makePrivateFile } from '../computer/private-files.ts';
import { FailureError } from '../failures/failure.ts';
import { migrateFleetFile } from './schema.ts';

/** Files that the engine creates in the same folder after the store. */
const MADE_LATER = ['clusters', 'history.db', 'known_hosts'];

/** Throws FailureError `storeCorrupt` or `storeTooNew`. */
export function openFleetFile(path: string): DatabaseSync {
  let database: DatabaseSync | null = null;
  try {
    refuseEmptied(path);
    keepPrivate(path);
    database = new DatabaseSync(path, { timeout: 2000 });
    database.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA foreign_keys = ON');
    const verdict = database.prepare('PRAGMA quick_check(1)').get()?.['quick_check'];
    if (verdict !== 'ok') throw new Error(String(verdict));
    migrateFleetFile(database, path);
    return database;
  } catch (error) {
    database?.close();
    if (error instanceof FailureError) throw error;
    throw corruptFleetFileError(path, 'cannot be read as a database', error);
  }
}

/** SQLite would treat an empty file as a new database. */
function refuseEmptied(path: string): void {
  const isEmpty = statSync(path, { throwIfNoEntry: false })?.size === 0;
  if (isEmpty && MADE_LATER.some((name) => existsSync(join(dirname(path), name))))
    throw corruptFleetFileError(
      path,
      'has lost its content',
      'it has 0 bytes, but its directory previously held a fleet',
    );
}

function keepPrivate(path: string): void {
  makePrivateFile(path);
  // A killed engine may have left these, and SQLite keeps their mode.
  for (const beside of [`${path}-wal`, `${path}-shm`]) if (existsSync(beside)) makePrivateFile(beside);
}

export function corruptFleetFileError(path: string, what: string, cause: unknown): FailureError {
  return new FailureError(
    {
      kind: 'storeCorrupt',
      message: `The fleet file ${path} ${what}: ${errorReason(cause)}`,
      nextStep:
        'Nothing was changed. Restore the file from a backup. If there is no backup, move the file away, add a host of each cluster, and adopt the clusters from those hosts.',
      remedies: [{ kind: 'adoptCluster' }],
    },
    { cause },
  );
}
