/** Why a node's data folder cannot be used. Each says what to do next, because an operator reads it in the node's log. */
import { NO_SPACE_CODES } from '../shared/contract/common/system-error.ts';

/** Follows the advice "replace the node" in error messages. */
export const REPLACE_NODE_NOTE = 'the other nodes have its data, and the new node can use the same host';

/** Data that was synced once fails its check. Continuing without it could break promises. */
export class DataDamagedError extends Error {
  override readonly name = 'DataDamagedError';
}

/** Every CRC of a snapshot matches, but not its SHA-256. So a state that was built from it is in doubt. */
export class SnapshotDigestError extends DataDamagedError {}

/** The folder belongs to another node or cluster, or is not what the configuration says. */
export class DataMismatchError extends Error {
  override readonly name = 'DataMismatchError';
}

/** Another process has the folder open. */
export class DataLockedError extends Error {
  override readonly name = 'DataLockedError';
}

const hasCode =
  (...codes: string[]) =>
  (error: unknown): boolean =>
    codes.includes((error as NodeJS.ErrnoException | null)?.code ?? '');

export const isNoSpaceError = hasCode(...NO_SPACE_CODES);
/** The process or the host has no file descriptors left. This affects only opening, so the data on disk is intact. */
export const isOutOfDescriptorsError = hasCode('EMFILE', 'ENFILE');
export const isReadOnlyError = hasCode('EROFS');
export const isNotFoundError = hasCode('ENOENT', 'ENOTDIR');

/** For `catch`: returns null if the file does not exist, and throws any other error again. */
export function nullIfMissing(error: unknown): null {
  if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
  throw error;
}

/** A snapshot could not be written or fetched. Earlier snapshots and the log are untouched: try again later. */
export class SnapshotFailedError extends Error {
  override readonly name = 'SnapshotFailedError';
}

/**
 * A decided entry that was intact at startup now fails its check: the disk corrupted it while the node ran. Peers have
 * it.
 */
export class EntryDamagedError extends Error {
  override readonly name = 'EntryDamagedError';
  readonly slot: number;

  constructor(slot: number, where: string) {
    super(`${where}: the entry of slot ${slot} is damaged`);
    this.slot = slot;
  }
}

/** The log was closed before the awaited write reached the disk. */
export class LogClosedError extends Error {
  override readonly name = 'LogClosedError';

  constructor() {
    super('the log was closed before the write reached the disk');
  }
}

/** The entry was removed because a snapshot covers it. */
export class LogTrimmedError extends Error {
  override readonly name = 'LogTrimmedError';
  readonly firstSlot: number;

  constructor(slot: number, firstSlot: number) {
    super(`the log begins at slot ${firstSlot}; slot ${slot} is in a snapshot only`);
    this.firstSlot = firstSlot;
  }
}
