/** The backups in a node's data directory, and the room that its disk has for them. */
import { stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { BACKUP_FOLDER, type BackupMetadata } from '../../shared/contract/services/backups.ts';
import { nullIfMissing } from '../../storage/errors.ts';
import { FolderBackupStorage, staleBackupFiles } from './folder-store.ts';
import { listValidBackups, removeBackup } from './store.ts';

const MIB = 2 ** 20;
/**
 * Disk space for the log, in multiples of the state's size. The log grows to about that size, and a new snapshot is
 * written beside the two that are kept.
 */
const STATES_FOR_LOG = 3;
const SEGMENTS_BYTES = 128 * MIB;
/** A share of the disk stays free too, so that backups alone do not make it nearly full. */
const FREE_RATIO = 0.2;
const MAX_FREE_BYTES = 8192 * MIB;

export class LocalBackups {
  readonly store: FolderBackupStorage;
  readonly #dataDir: string;
  readonly #clusterId: string;
  readonly #stateBytes: () => number;
  #notes: BackupMetadata[] = [];

  constructor(dataDir: string, clusterId: string, stateBytes: () => number) {
    this.store = new FolderBackupStorage(join(dataDir, BACKUP_FOLDER));
    this.#dataDir = dataDir;
    this.#clusterId = clusterId;
    this.#stateBytes = stateBytes;
  }

  /** Also deletes what interrupted jobs have left. No job runs meanwhile. */
  async held(): Promise<BackupMetadata[]> {
    const own = this.store;
    const names = (await own.names().catch(nullIfMissing)) ?? [];
    if (names.length === 0) return [];
    const noted = await listValidBackups(own, this.#clusterId, { known: this.#notes });
    this.#notes = [];
    for (const note of noted)
      if ((await stat(join(own.location, note.name))).size === note.fileBytes) this.#notes.push(note);
    for (const name of staleBackupFiles(names, this.#clusterId, this.#notes)) await removeBackup(own, name);
    return [...this.#notes];
  }

  async disk(): Promise<{ keepFreeBytes: number; spareBytes: number }> {
    const { blocks, bavail, bsize } = await statfs(this.#dataDir);
    const forLog = STATES_FOR_LOG * this.#stateBytes() + SEGMENTS_BYTES;
    const keepFreeBytes = Math.max(forLog, Math.min(blocks * bsize * FREE_RATIO, MAX_FREE_BYTES));
    return { keepFreeBytes, spareBytes: bavail * bsize - keepFreeBytes };
  }

  /** Creates the directory, and returns what a job needs to write there. */
  async prepared(): Promise<{ folder: string; keepFreeBytes: number }> {
    await this.store.create();
    return { folder: this.store.location, keepFreeBytes: (await this.disk()).keepFreeBytes };
  }
}
