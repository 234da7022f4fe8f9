/**
 * Counts failed writes and syncs across restarts, in a note in the data folder. After the first failure the process
 * ends and restarts, so that the log is read and checked again. After a second failure soon afterwards the disk is not
 * trusted, and the node stays down until an operator has inspected it.
 */
import { closeSync, fsyncSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { nullIfMissing } from './errors.ts';
import { syncFolderSync } from './files.ts';

const NOTE = 'disk-failed';
/** Two failures further apart than this count as unrelated. */
const SOON_MS = 60 * 60 * 1000;

/**
 * Records a failure. Returns true if the node must stay down, because this is the second failure. The count then
 * restarts, because only an operator starts the node again. Throws the system's error.
 */
export function recordDiskFailure(dataDir: string, nowUnixMs: number): boolean {
  const path = join(dataDir, NOTE);
  const sinceMs = nowUnixMs - Number(readNote(path) ?? Number.NEGATIVE_INFINITY);
  if (sinceMs >= 0 && sinceMs <= SOON_MS) {
    rmSync(path, { force: true });
    return true;
  }
  const note = openSync(path, 'w', 0o600);
  try {
    writeSync(note, String(nowUnixMs));
    fsyncSync(note);
  } finally {
    closeSync(note);
  }
  syncFolderSync(dataDir);
  return false;
}

function readNote(path: string): string | null {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    return nullIfMissing(error);
  }
}
