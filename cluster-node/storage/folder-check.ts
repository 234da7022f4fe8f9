/**
 * Checks that every path that a node uses in its data folder has the right type and permissions. This runs before
 * anything is modified: otherwise a folder in place of a file would surface much later, as an error that names no path.
 */
import { accessSync, constants, lstatSync, readdirSync, type Stats, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { DataMismatchError, isReadOnlyError } from './errors.ts';
import { LOG_FOLDER, SYNC_MARK_FILE, parseLogSegmentNumber } from './log/commands.ts';
import { PEER_DISKS_FILE } from '../shared/contract/host/host-layout.ts';
import {
  LOG_CHECKSUMS_FILE,
  DIVERGED_PEERS_FILE,
  LATEST_PEER_DISKS_FILE,
  DIVERGED_SLOT_FILE,
  QUARANTINE_FILE,
  REACHED_CLIENT_PORTS_FILE,
} from './notes.ts';
import { isPermissionDenied, systemErrorOf } from '../shared/contract/common/system-error.ts';

const FOLDERS = new Set([LOG_FOLDER, 'snapshots']);
const FILES = new Set([
  'superblock',
  SYNC_MARK_FILE,
  'disk-failed',
  'lock',
  'lock-owner',
  LOG_CHECKSUMS_FILE,
  PEER_DISKS_FILE,
  LATEST_PEER_DISKS_FILE,
  DIVERGED_PEERS_FILE,
  DIVERGED_SLOT_FILE,
  QUARANTINE_FILE,
  REACHED_CLIENT_PORTS_FILE,
]);
/** Size limit for these files, which are read whole; a node writes far less into any of them. */
const MAX_FILE_BYTES = 1 << 20;
const SNAPSHOT_NAME = /\.(snapshot|incoming)$|^writing\.tmp$/;

/** Throws DataMismatchError, with the path and what to do. `firstStartPath` is outside the folder. */
export function checkDataFolder(dataDir: string, firstStartPath: string): void {
  checkFileTypes(dataDir, check);
  for (const path of [firstStartPath, `${firstStartPath}.tmp`])
    if (statSync(path, { throwIfNoEntry: false }) !== undefined) check(path, 'file');
}

type Check = (path: string, expected: 'file' | 'folder') => void;

/**
 * The same check without requiring write permission. Entries that vanish meanwhile, as under a running node, are
 * skipped.
 */
export function checkFileTypes(dataDir: string, check: Check = checkFileType): void {
  check(dataDir, 'folder');
  for (const name of readdirSync(dataDir)) {
    if (FOLDERS.has(name)) check(join(dataDir, name), 'folder');
    else if (isFile(name)) {
      check(join(dataDir, name), 'file');
      checkSize(join(dataDir, name));
    }
  }
  for (const name of namesIn(join(dataDir, LOG_FOLDER)))
    if (parseLogSegmentNumber(name) !== null) check(join(dataDir, LOG_FOLDER, name), 'file');
  for (const name of namesIn(join(dataDir, 'snapshots')))
    if (SNAPSHOT_NAME.test(name)) check(join(dataDir, 'snapshots', name), 'file');
}

/** A file is replaced through a temporary one whose name ends in ".tmp". */
function isFile(name: string): boolean {
  return FILES.has(name) || FILES.has(basename(name, '.tmp'));
}

function namesIn(folder: string): string[] {
  return statSync(folder, { throwIfNoEntry: false }) === undefined ? [] : readdirSync(folder);
}

export function checkFileType(path: string, expected: 'file' | 'folder'): void {
  const found = statOf(path);
  if (found === null) return;
  if (expected === 'file' ? !found.isFile() : !found.isDirectory())
    throw new DataMismatchError(
      `${path} is a ${kindOf(found)} where a ${expected === 'file' ? 'file' : 'directory'} should be, and no node created it. Move it away, put the original ` +
        'back if there was one, and start the node again.',
    );
}

function checkSize(path: string): void {
  const bytes = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  if (bytes > MAX_FILE_BYTES)
    throw new DataMismatchError(
      `${path} has ${bytes} bytes, and no node writes more than ${MAX_FILE_BYTES} into it. Move it away, put the right file back if ` +
        'there was one, and start the node again.',
    );
}

function check(path: string, expected: 'file' | 'folder'): void {
  checkFileType(path, expected);
  try {
    accessSync(path, constants.R_OK | constants.W_OK | (expected === 'folder' ? constants.X_OK : 0));
  } catch (cause) {
    if (isReadOnlyError(cause)) throw cause;
    throw new DataMismatchError(
      `${path} cannot be read and written by user ${process.getuid?.() ?? 'of this process'} (${(cause as Error).message})`,
      { cause },
    );
  }
}

/** null if the path does not exist, not even as a dangling link. */
function statOf(path: string): Stats | null {
  try {
    return statSync(path);
  } catch (cause) {
    if (isPermissionDenied(systemErrorOf(cause))) throw cause;
    const isMissing = (cause as NodeJS.ErrnoException).code === 'ENOENT';
    if (isMissing && lstatSync(path, { throwIfNoEntry: false }) === undefined) return null;
    throw new DataMismatchError(
      `${path} cannot be accessed and may be a broken link: ${(cause as Error).message}. Fix its target, or ` +
        'move the link away, and start the node again.',
      { cause },
    );
  }
}

function kindOf(found: Stats): string {
  if (found.isDirectory()) return 'directory';
  if (found.isFile()) return 'file';
  if (found.isFIFO()) return 'pipe';
  return found.isSocket() ? 'socket' : 'device';
}
