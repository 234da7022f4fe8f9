/** Writes and reads backups in the format of cluster-node/shared/formats/backup-format.ts. */
import { createHash, type Hash } from 'node:crypto';
import { type FileHandle, open, stat } from 'node:fs/promises';
import { tryParseJson } from '../../../cluster-node/shared/contract/common/parse-json.ts';
import {
  BACKUP_END_MAGIC,
  BACKUP_MAGIC,
  MANIFEST_LENGTH_BYTES,
  encodeBackupManifest,
} from '../../../cluster-node/shared/formats/backup-format.ts';
import { type BackupContent, type BackupManifest, backupManifestSchema } from '../../contract/changes/backup.ts';
import { errorReason } from '../state/computer/error-text.ts';
import { AGE_MAGIC, ageIdentityNeededError, type ByteSink } from './age.ts';
import { badBackupError, bytesAt, forEachChunk, type ChunkConsumer } from './file-chunks.ts';
import { isSavedSnapshot, readSavedSnapshot } from './saved-snapshot.ts';

/** The first bytes of a backup. */
export const BACKUP_MAGIC_BYTES = Buffer.from(BACKUP_MAGIC);
const END = Buffer.from(BACKUP_END_MAGIC);
const DIGEST_BYTES = 32;
const TRAILER_BYTES = MANIFEST_LENGTH_BYTES + DIGEST_BYTES + END.length;
/** The definition may have many certificates and revocations. */
const MAX_MANIFEST_BYTES = 8 * 2 ** 20;

/** Writes a backup to an open, empty file. */
export class BackupWriter {
  readonly #file: FileHandle;
  readonly #sink: ByteSink;
  readonly #whole = createHash('sha256');
  readonly #snapshot = createHash('sha256');
  #snapshotBytes = 0;
  #isBegun = false;

  /** `sink`: an optional stage that the bytes pass through before they reach the file. */
  constructor(file: FileHandle, sink?: ByteSink) {
    this.#file = file;
    this.#sink = sink ?? { write: (bytes) => file.writeFile(bytes), end: () => Promise.resolve() };
  }

  /** Appends a chunk of the snapshot. */
  async add(bytes: Uint8Array): Promise<void> {
    if (!this.#isBegun) await this.#write(BACKUP_MAGIC_BYTES);
    this.#isBegun = true;
    const written = this.#write(bytes);
    this.#snapshot.update(bytes);
    this.#snapshotBytes += bytes.length;
    await written;
  }

  /** The SHA-256 of the snapshot so far, which the caller may continue. */
  hashSoFar(): Hash {
    return this.#snapshot.copy();
  }

  /** Writes the end of the file and syncs it to disk. */
  async finish(about: Omit<BackupManifest, 'snapshotBytes' | 'snapshotSha256'>): Promise<BackupManifest> {
    const snapshotSha256 = this.#snapshot.digest('hex');
    const manifest = { ...about, snapshotBytes: this.#snapshotBytes, snapshotSha256 };
    await this.#write(encodeBackupManifest(manifest));
    await this.#sink.write(Buffer.concat([this.#whole.digest(), END]));
    await this.#sink.end();
    await this.#file.sync();
    return manifest;
  }

  async #write(bytes: Uint8Array): Promise<void> {
    this.#whole.update(bytes);
    await this.#sink.write(bytes);
  }
}

/**
 * Reads and verifies the whole file. `onSnapshot` gets the snapshot in chunks, which are only verified at the end. It
 * also reads files of `etcdctl snapshot save`. Throws FailureError `badBackup`, `identityNeeded`.
 */
export async function readBackup(
  path: string,
  onSnapshot: ChunkConsumer = () => Promise.resolve(),
): Promise<BackupContent> {
  const cannotBeRead = (cause: Error): never => {
    throw badBackupError(path, `it cannot be read: ${errorReason(cause)}`, cause);
  };
  // Checked first, because opening a named pipe would wait for a writer.
  if (!(await stat(path).catch(cannotBeRead)).isFile()) throw badBackupError(path, 'it is not a file');
  const file = await open(path, 'r').catch(cannotBeRead);
  try {
    if ((await bytesAt(file, 0, AGE_MAGIC.length)).equals(AGE_MAGIC)) throw ageIdentityNeededError(path);
    if (await isSavedSnapshot(file)) return await readSavedSnapshot(file, path, onSnapshot);
    const { manifest, snapshotEnd, size } = await manifestOf(file, path);
    const whole = createHash('sha256');
    await forEachChunk(file, { from: 0, to: BACKUP_MAGIC_BYTES.length }, whole, () => Promise.resolve());
    const snapshot = createHash('sha256');
    await forEachChunk(file, { from: BACKUP_MAGIC_BYTES.length, to: snapshotEnd }, whole, (bytes) => {
      snapshot.update(bytes);
      return onSnapshot(bytes);
    });
    const digestAt = size - DIGEST_BYTES - END.length;
    await forEachChunk(file, { from: snapshotEnd, to: digestAt }, whole, () => Promise.resolve());
    const digest = await bytesAt(file, digestAt, DIGEST_BYTES);
    if (!whole.digest().equals(digest)) throw badBackupError(path, 'its SHA-256 does not match: it is damaged');
    if (snapshot.digest('hex') !== manifest.snapshotSha256)
      throw badBackupError(path, 'its snapshot does not match its manifest');
    return manifest;
  } finally {
    await file.close();
  }
}

/** Does not verify the file. null: it is an etcd snapshot, or `readBackup` would refuse it. */
export async function readBackupManifest(path: string): Promise<BackupManifest | null> {
  try {
    if (!(await stat(path)).isFile()) return null;
    const file = await open(path, 'r');
    return (await manifestOf(file, path).finally(() => file.close())).manifest;
  } catch {
    return null;
  }
}

async function manifestOf(
  file: FileHandle,
  path: string,
): Promise<{ manifest: BackupManifest; snapshotEnd: number; size: number }> {
  const { size } = await file.stat();
  if (!(await bytesAt(file, 0, BACKUP_MAGIC_BYTES.length)).equals(BACKUP_MAGIC_BYTES))
    throw badBackupError(
      path,
      'it does not start like a Synod backup or an etcd snapshot (unpack a compressed file first)',
    );
  const trailer = await bytesAt(file, Math.max(0, size - TRAILER_BYTES), TRAILER_BYTES);
  if (trailer.length < TRAILER_BYTES || !trailer.subarray(-END.length).equals(END))
    throw badBackupError(path, 'it does not end like a backup: it is truncated or has trailing data');
  const length = trailer.readUInt32LE(0);
  const snapshotEnd = size - TRAILER_BYTES - length;
  if (length > MAX_MANIFEST_BYTES || snapshotEnd < BACKUP_MAGIC_BYTES.length)
    throw badBackupError(path, 'the length of its manifest is wrong');
  const manifest = tryParseJson(backupManifestSchema, (await bytesAt(file, snapshotEnd, length)).toString('utf8'));
  if (manifest === null)
    throw badBackupError(path, 'its manifest cannot be read: it is damaged, or from another version of Synod');
  if (manifest.snapshotBytes !== snapshotEnd - BACKUP_MAGIC_BYTES.length)
    throw badBackupError(
      path,
      `its snapshot has ${snapshotEnd - BACKUP_MAGIC_BYTES.length} bytes and should have ${manifest.snapshotBytes}`,
    );
  return { manifest, snapshotEnd, size };
}
