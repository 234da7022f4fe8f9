/** Reads what `etcdctl snapshot save` wrote: a database of a multiple of 512 bytes, then their SHA-256. */
import { createHash } from 'node:crypto';
import { readSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { hasBoltHeader, boltMetaOffsets } from '../../../cluster-node/shared/formats/bolt-format.ts';
import { BoltReader, type ReadableFile } from '../../../cluster-node/shared/formats/bolt-reader.ts';
import {
  ETCD_IMPORT_SLOT,
  readEtcdChanges,
  readEtcdMetadata,
} from '../../../cluster-node/shared/formats/etcd-buckets.ts';
import type { SavedSnapshot } from '../../contract/changes/backup.ts';
import { isPaddedSnapshot, readPaddedSnapshot } from '../migrations/saved-snapshot.ts';
import { badBackupError, bytesAt, forEachChunk, type ChunkConsumer } from './file-chunks.ts';

const ALIGNED_BYTES = 512;
const DIGEST_BYTES = 32;
const CHANGES_AT_ONCE = 4096;

type Content = Omit<SavedSnapshot, 'snapshotSha256'>;

export async function isSavedSnapshot(file: FileHandle): Promise<boolean> {
  const head = await bytesAt(file, 0, boltMetaOffsets.end);
  return hasBoltHeader(head) || isPaddedSnapshot(head);
}

/** `onSnapshot` gets the bytes of a node's initial data. Throws FailureError `badBackup`. */
export async function readSavedSnapshot(
  file: FileHandle,
  path: string,
  onSnapshot: ChunkConsumer,
): Promise<SavedSnapshot> {
  const bytes = (await file.stat()).size - DIGEST_BYTES;
  if (bytes % ALIGNED_BYTES !== 0)
    throw badBackupError(
      path,
      'it does not end with a SHA-256: it is truncated, or was copied from a data directory instead of saved with `etcdctl snapshot save`',
    );
  const whole = createHash('sha256');
  await forEachChunk(file, { from: 0, to: bytes }, whole, () => Promise.resolve());
  if (!whole.digest().equals(await bytesAt(file, bytes, DIGEST_BYTES)))
    throw badBackupError(path, 'its SHA-256 does not match: it is damaged');
  const read = (position: number, length: number) => {
    const chunk = Buffer.allocUnsafe(length);
    return chunk.subarray(0, readSync(file.fd, chunk, 0, length, position));
  };
  const content = await contentOf({ bytes, read }).catch((cause: Error) => {
    throw badBackupError(path, cause.message, cause);
  });
  const snapshot = createHash('sha256');
  await forEachChunk(file, { from: 0, to: content.snapshotBytes }, snapshot, onSnapshot);
  return { ...content, snapshotSha256: snapshot.digest('hex') };
}

async function contentOf(file: ReadableFile): Promise<Content> {
  return hasBoltHeader(file.read(0, boltMetaOffsets.end)) ? await databaseContent(file) : readPaddedSnapshot(file);
}

/** Reads every entry as the nodes will, so that a file that they cannot read is refused before any host is changed. */
async function databaseContent(file: ReadableFile): Promise<Content> {
  const bolt = new BoltReader(file);
  const { compactedUpTo, auth } = readEtcdMetadata(bolt);
  let revision = Math.max(1, compactedUpTo);
  let changes = 0;
  for (const change of readEtcdChanges(bolt)) {
    revision = Math.max(revision, change.revision);
    if (++changes % CHANGES_AT_ONCE === 0) await nextTurn();
  }
  return {
    format: 'etcd',
    slot: ETCD_IMPORT_SLOT,
    revision,
    auth: { isEnabled: auth.isEnabled, users: auth.users.length, roles: auth.roles.length },
    snapshotBytes: file.bytes,
  };
}
