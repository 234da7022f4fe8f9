/** The interface that folders and S3 share as backup destinations, and the operations on it. */
import { createHash } from 'node:crypto';
import type { UnreadableBackup } from '../../shared/contract/services/backup-jobs.ts';
import {
  type BackupMetadata,
  backupCopyMismatch,
  BACKUP_METADATA_SUFFIX,
  type ParsedBackupName,
  parseBackupMetadata,
  parseBackupName,
} from '../../shared/contract/services/backups.ts';

export type ByteChunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
export type SizeAndDigest = Pick<BackupMetadata, 'fileBytes' | 'fileSha256'>;

/** Selects the names that sort between these bounds. */
export interface FileNameRange {
  readonly after?: string;
  readonly before?: string;
}

export function isInFileNameRange(name: string, { after = '', before }: FileNameRange): boolean {
  return name > after && (before === undefined || name < before);
}

export interface BackupStorage {
  /** The folder or URL. */
  readonly location: string;
  names(): Promise<string[]>;
  /** The files in a folder of the store, each as `FOLDER/NAME`. */
  namesIn(folder: string, range?: FileNameRange): Promise<string[]>;
  /** The size of a file that was just listed. */
  bytesOf(name: string): Promise<number>;
  read(name: string): AsyncIterable<Uint8Array>;
  /** The name appears only when everything is written. */
  write(name: string, bytes: ByteChunks, size?: SizeAndDigest): Promise<void>;
  /** A name that does not exist is no error. */
  remove(name: string): Promise<void>;
}

class DamagedNoteError extends Error {}

/** Error codes of a file system and of S3. */
const LASTING_CODES = new Set([
  'ENOENT',
  'EACCES',
  'EPERM',
  'EISDIR',
  'ELOOP',
  'NoSuchKey',
  'AccessDenied',
  'InvalidObjectState',
]);

/** Whether a read has failed because of the file itself, so that another attempt would fail too. */
export function isPermanentReadError(error: unknown): boolean {
  return error instanceof DamagedNoteError || LASTING_CODES.has((error as NodeJS.ErrnoException).code ?? '');
}

const MAX_BACKUP_METADATA_BYTES = 4096;
const NOTES_AT_ONCE = 8;
/** A destination that deletes nothing collects thousands of backups, and must not use up the job's time. */
const FAILING_PRUNE_MS = 10_000;

export async function sizeAndDigestOf(bytes: ByteChunks): Promise<SizeAndDigest> {
  const hash = createHash('sha256');
  let fileBytes = 0;
  for await (const chunk of bytes) {
    hash.update(chunk);
    fileBytes += chunk.length;
  }
  return { fileBytes, fileSha256: hash.digest('hex') };
}

/** null: there is more than `mostBytes`. */
export async function readBoundedText(bytes: ByteChunks, mostBytes: number): Promise<string | null> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of bytes) {
    length += chunk.length;
    if (length > mostBytes) return null;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

/** Reads a file back, and deletes it if it differs. */
export async function verifyStoredBackup(store: BackupStorage, note: BackupMetadata): Promise<void> {
  const { name } = note;
  const flaw = backupCopyMismatch(await sizeAndDigestOf(store.read(name)), note);
  if (flaw === null) return;
  // A backup without metadata is ignored anyway, so a failure to delete it must not hide the original error.
  await store.remove(name).catch(() => undefined);
  throw new Error(`${store.location}/${name} was read back, and ${flaw}`);
}

export async function readBackupMetadata(store: BackupStorage, name: string): Promise<BackupMetadata | null> {
  return parseBackupMetadata(
    (await readBoundedText(store.read(name + BACKUP_METADATA_SUFFIX), MAX_BACKUP_METADATA_BYTES)) ?? '',
  );
}

export async function writeBackupMetadata(store: BackupStorage, note: BackupMetadata): Promise<void> {
  const bytes = [Buffer.from(`${JSON.stringify(note)}\n`)];
  await store.write(`${note.name}${BACKUP_METADATA_SUFFIX}`, bytes, await sizeAndDigestOf(bytes));
}

export async function putBackup(store: BackupStorage, note: BackupMetadata, bytes: ByteChunks): Promise<void> {
  await store.write(note.name, bytes, note);
  await verifyStoredBackup(store, note);
  await writeBackupMetadata(store, note);
}

/** Deletes the metadata last, so that the leftovers of an interruption are still recognized as a node's backup. */
export async function removeBackup(store: BackupStorage, name: string): Promise<void> {
  await store.remove(name);
  await store.remove(`${name}${BACKUP_METADATA_SUFFIX}`);
}

/** Goes on after a backup that cannot be deleted. Returns the first reason, or null if all are gone. */
export async function pruneBackups(store: BackupStorage, names: readonly string[]): Promise<string | null> {
  const untilMs = performance.now() + FAILING_PRUNE_MS;
  let reason: string | null = null;
  for (const name of names) {
    try {
      await removeBackup(store, name);
    } catch (error) {
      reason ??= (error as Error).message;
      if (performance.now() > untilMs) break;
    }
  }
  return reason;
}

/** The backups with a metadata file among these names, and whether their data exists. `clusterId` null: any cluster. */
export function backupsWithMetadata(
  names: readonly string[],
  clusterId: string | null,
): (ParsedBackupName & { isThere: boolean })[] {
  const all = new Set(names);
  return names
    .flatMap(
      (name) =>
        (name.endsWith(BACKUP_METADATA_SUFFIX) && parseBackupName(name.slice(0, -BACKUP_METADATA_SUFFIX.length))) || [],
    )
    .filter((backup) => clusterId === null || backup.clusterId === clusterId)
    .map((backup) => ({ ...backup, isThere: all.has(backup.name) }));
}

/** Skips unreadable metadata files. If none can be read, the destination itself counts as failing. */
export async function listBackupMetadata(
  store: BackupStorage,
  clusterId: string | null,
): Promise<(BackupMetadata | UnreadableBackup)[]> {
  const failures = new Map<string, Error>();
  const notes = await listValidBackups(store, clusterId, { failures });
  const [first] = failures.values();
  if (notes.length === 0 && first !== undefined) throw first;
  return [...notes, ...[...failures].map(([unread, { message }]) => ({ unread, reason: message }))];
}

interface ListingOptions {
  /** Metadata that need not be read again. */
  readonly known?: readonly BackupMetadata[];
  /** Collects the errors, instead of rejecting. */
  readonly failures?: Map<string, Error>;
  /** The older backups that are not read within this time are left out. */
  readonly withinMs?: number;
}

export async function listValidBackups(
  store: BackupStorage,
  clusterId: string | null,
  { known = [], failures, withinMs = Infinity }: ListingOptions = {},
): Promise<BackupMetadata[]> {
  const waiting = backupsWithMetadata(await store.names(), clusterId)
    .filter(({ isThere }) => isThere)
    .sort((a, b) => a.createdAtUnixMs - b.createdAtUnixMs);
  const untilMs = performance.now() + withinMs;
  const notes: BackupMetadata[] = [];
  const work = async () => {
    for (let next = waiting.pop(); next !== undefined && performance.now() < untilMs; next = waiting.pop()) {
      const { name } = next;
      try {
        const note = known.find((one) => one.name === name) ?? (await readBackupMetadata(store, name));
        if (note?.name === name) notes.push(note);
        else failures?.set(name, new DamagedNoteError(`the metadata file ${name}${BACKUP_METADATA_SUFFIX} is damaged`));
      } catch (error) {
        if (failures === undefined) throw error;
        failures.set(name, error as Error);
      }
    }
  };
  // Read a folder's files one at a time, so that a hanging disk does not block the node's whole thread pool.
  await Promise.all(Array.from({ length: store.location.startsWith('/') ? 1 : NOTES_AT_ONCE }, work));
  return notes;
}
