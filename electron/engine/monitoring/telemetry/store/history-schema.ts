/**
 * Opens the history file. A file that is damaged, or was written by a later version, must not prevent the console
 * from starting. It is renamed, not deleted.
 */
import { existsSync, renameSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { metricsOf, metricSubjectKinds } from '../../../../contract/monitoring/metrics.ts';
import { HISTORY_FILE_STEPS } from '../../../migrations/history-file.ts';
import { makePrivateFile } from '../../../state/computer/private-files.ts';

const VERSION = HISTORY_FILE_STEPS.length;
/** Maximum size of the file: 8 GiB in pages of 4 KiB. Further data is dropped and counted. */
const MAX_PAGES = 2 * 1024 * 1024;
/** SQLITE_BUSY, SQLITE_FULL and SQLITE_IOERR_SHMSIZE: the file is intact, but it is locked or its disk is full. */
const TRANSIENT_ERRORS: ReadonlySet<unknown> = new Set([5, 13, 4874]);

export interface OpenedHistoryDatabase {
  readonly database: DatabaseSync;
  /** Why the existing file is not used. null: it is used, or there was none. */
  readonly setAside: string | null;
}

/** Throws if the file is locked, the disk is full, or not even a new file can be created. */
export function openHistoryDatabase(path: string, nowUnixMs: number): OpenedHistoryDatabase {
  try {
    return { database: openFile(path), setAside: null };
  } catch (error) {
    if (TRANSIENT_ERRORS.has((error as { errcode?: unknown }).errcode)) throw error;
    const why = error instanceof Error ? error.message : String(error);
    const aside = setAsideHistoryFile(path, nowUnixMs);
    return {
      database: openFile(path),
      setAside: `The history file could not be used (${why}); it is kept as ${aside}.`,
    };
  }
}

/** Renames the file and those that belong to it. Returns the new path. */
export function setAsideHistoryFile(path: string, nowUnixMs: number): string {
  const aside = `${path}.aside-${nowUnixMs}`;
  for (const suffix of ['', '-wal', '-shm']) if (existsSync(path + suffix)) renameSync(path + suffix, aside + suffix);
  return aside;
}

function openFile(path: string): DatabaseSync {
  makePrivateFile(path);
  const database = new DatabaseSync(path, { timeout: 2000 });
  try {
    database.exec(
      `PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA max_page_count = ${MAX_PAGES};
       PRAGMA journal_size_limit = 16777216`,
    );
    prepareSchema(database);
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}

function prepareSchema(database: DatabaseSync): void {
  const version = Number(database.prepare('PRAGMA user_version').get()?.['user_version']);
  if (version > VERSION)
    throw new Error(`a later version of Synod wrote it: schema ${version}, known up to ${VERSION}`);
  const missing = HISTORY_FILE_STEPS.slice(version).join('');
  if (missing !== '') database.exec(`BEGIN IMMEDIATE; ${missing} PRAGMA user_version = ${VERSION}; COMMIT`);
  const put = database.prepare('INSERT OR REPLACE INTO layout (kind, fields) VALUES (?, ?)');
  for (const kind of metricSubjectKinds) {
    const fields = metricsOf(kind).map(([name, metric]) => `${name}:${'exact' in metric ? 8 : 4}`);
    const stored = database.prepare('SELECT fields FROM layout WHERE kind = ?').get(kind)?.['fields'];
    const before = stored === undefined ? [] : (JSON.parse(String(stored)) as string[]);
    if (before.some((field, at) => field !== fields[at]))
      throw new Error(`a later version of Synod wrote it: its rows of a ${kind} have different fields`);
    if (before.length < fields.length) put.run(kind, JSON.stringify(fields));
  }
}
