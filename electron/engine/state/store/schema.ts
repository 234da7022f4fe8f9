/** Brings the store's file to the current schema, and limits the stored past. */
import type { DatabaseSync } from 'node:sqlite';
import { FLEET_FILE_STEPS as steps } from '../../migrations/fleet-file.ts';
import { FailureError } from '../failures/failure.ts';

/** Runs whenever the store is opened. */
const pruning = `
  DELETE FROM operations WHERE state NOT IN ('pending', 'running')
    AND rowid <= (SELECT max(rowid) FROM operations) - 500;
  DELETE FROM documents WHERE kind = 'plan' AND rowid NOT IN
    (SELECT rowid FROM documents WHERE kind = 'plan' ORDER BY rowid DESC LIMIT 50);
  DELETE FROM events WHERE event_id <= (SELECT max(event_id) FROM events) - 100000;`;

/** Updates the schema. Throws FailureError `storeTooNew` if a later version of Synod wrote the file. */
export function migrateFleetFile(database: DatabaseSync, path: string): void {
  const version = Number(database.prepare('PRAGMA user_version').get()?.['user_version']);
  if (version > steps.length)
    throw new FailureError({
      kind: 'storeTooNew',
      message: `The fleet file ${path} was written by a later version of Synod (schema ${version}; this version supports up to ${steps.length}).`,
      nextStep: 'Start that version, or use another state directory. Nothing was changed.',
    });
  // A step may replace a table that others refer to. These settings allow it, and cannot be changed within a
  // transaction.
  database.exec('PRAGMA foreign_keys = OFF; PRAGMA legacy_alter_table = ON');
  for (let at = version; at < steps.length; at++)
    database.exec(`BEGIN IMMEDIATE; ${steps[at]} PRAGMA user_version = ${at + 1}; COMMIT`);
  database.exec('PRAGMA legacy_alter_table = OFF; PRAGMA foreign_keys = ON');
  database.exec(pruning);
}
