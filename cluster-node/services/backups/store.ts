/** What folders and S3 have in common, and what is done with either. */
import { createHash } from 'node:crypto';
import type { UnreadNote } from '../../shared/contract/services/backup-jobs.ts';
import {
  type BackupNote,
  flawOf,
  NOTE_ENDING,
  type NamedBackup,
  noteIn,
  readBackupName,
} from '../../shared/contract/services/backups.ts';

export type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
export type Size = Pick<BackupNote, 'fileBytes' | 'fileSha256'>;

/** Only the names that sort between these. */
export interface NameRange {
  readonly after?: string;
  readonly before?: string;
}

export function isInRange(name: string, { after = '', before }: NameRange): boolean {
  return name > after && (before === undefined || name < before);
}

export interface Store {
  /** The folder or URL. */
  readonly location: string;
  names(): Promise<string[]>;
  /** The files in a folder of the store, each as `FOLDER/NAME`. */
  namesIn(folder: string, range?: NameRange): Promise<string[]>;
  /** The size of a file that was just listed. */
  bytesOf(name: string): Promise<number>;
  read(name: string): AsyncIterable<Uint8Array>;
  /** The name appears only when everything is written. */
  write(name: string, bytes: Bytes, size?: Size): Promise<void>;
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
export function isLasting(error: unknown): boolean {
  return error instanceof DamagedNoteError || LASTING_CODES.has((error as NodeJS.ErrnoException).code ?? '');
}

export const MOST_NOTE_BYTES = 4096;
const NOTES_AT_ONCE = 8;
/** A store that deletes nothing collects thousands of backups, and must not use up the job's time. */
const FAILING_PRUNE_MS = 10_000;

export async function sizeOf(bytes: Bytes): Promise<Size> {
  const hash = createHash('sha256');
  let fileBytes = 0;
  for await (const piece of bytes) {
    hash.update(piece);
    fileBytes += piece.length;
  }
  return { fileBytes, fileSha256: hash.digest('hex') };
}

/** null: there is more than `mostBytes`. */
export async function textOf(bytes: Bytes, mostBytes: number): Promise<string | null> {
  const pieces: Uint8Array[] = [];
  let length = 0;
  for await (const piece of bytes) {
    length += piece.length;
    if (length > mostBytes) return null;
    pieces.push(piece);
  }
  return Buffer.concat(pieces).toString();
}

/** Reads a file back, and deletes it if it differs. */
export async function verify(store: Store, note: BackupNote): Promise<void> {
  const { name } = note;
  const flaw = flawOf(await sizeOf(store.read(name)), note);
  if (flaw === null) return;
  // Without a note it counts for nothing, so a store that refuses to delete it must not hide the cause.
  await store.remove(name).catch(() => undefined);
  throw new Error(`${store.location}/${name} was read back, and ${flaw}`);
}

export async function writeNote(store: Store, note: BackupNote): Promise<void> {
  const bytes = [Buffer.from(`${JSON.stringify(note)}\n`)];
  await store.write(`${note.name}${NOTE_ENDING}`, bytes, await sizeOf(bytes));
}

export async function putBackup(store: Store, note: BackupNote, bytes: Bytes): Promise<void> {
  await store.write(note.name, bytes, note);
  await verify(store, note);
  await writeNote(store, note);
}

/** The note goes last, so that what an interruption leaves is still known as a node's. */
export async function removeBackup(store: Store, name: string): Promise<void> {
  await store.remove(name);
  await store.remove(`${name}${NOTE_ENDING}`);
}

/** Goes on after a backup that cannot be deleted. Returns the first reason, or null if all are gone. */
export async function prune(store: Store, names: readonly string[]): Promise<string | null> {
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

/** The backups that have a note among these names, and whether their file is there. `clusterId` null: of all clusters. */
export function notedIn(names: readonly string[], clusterId: string | null): (NamedBackup & { isThere: boolean })[] {
  const all = new Set(names);
  return names
    .flatMap((name) => (name.endsWith(NOTE_ENDING) && readBackupName(name.slice(0, -NOTE_ENDING.length))) || [])
    .filter((backup) => clusterId === null || backup.clusterId === clusterId)
    .map((backup) => ({ ...backup, isThere: all.has(backup.name) }));
}

/** One unreadable note hides no other. If none can be read, that is the store's failure. */
export async function listingOf(store: Store, clusterId: string | null): Promise<(BackupNote | UnreadNote)[]> {
  const failures = new Map<string, Error>();
  const notes = await notesIn(store, clusterId, { failures });
  const [first] = failures.values();
  if (notes.length === 0 && first !== undefined) throw first;
  return [...notes, ...[...failures].map(([unread, { message }]) => ({ unread, reason: message }))];
}

/** The good backups. `known`: notes that need not be read again. `failures`: takes the errors, instead of rejecting. */
export async function notesIn(
  store: Store,
  clusterId: string | null,
  { known = [], failures }: { known?: readonly BackupNote[]; failures?: Map<string, Error> } = {},
): Promise<BackupNote[]> {
  const waiting = notedIn(await store.names(), clusterId).filter(({ isThere }) => isThere);
  const notes: BackupNote[] = [];
  const read = async (name: string) => noteIn((await textOf(store.read(name + NOTE_ENDING), MOST_NOTE_BYTES)) ?? '');
  const work = async () => {
    for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
      const { name } = next;
      try {
        const note = known.find((one) => one.name === name) ?? (await read(name));
        if (note?.name === name) notes.push(note);
        else failures?.set(name, new DamagedNoteError(`the metadata file ${name}${NOTE_ENDING} is damaged`));
      } catch (error) {
        if (failures === undefined) throw error;
        failures.set(name, error as Error);
      }
    }
  };
  // One at a time in a node, where a disk that hangs must not take all threads of the pool.
  await Promise.all(Array.from({ length: store.location.startsWith('/') ? 1 : NOTES_AT_ONCE }, work));
  return notes;
}
