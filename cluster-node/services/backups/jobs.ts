/**
 * `synod-node backup`: does one job of contract/services/backup-jobs.ts. It is a process of its own, so that hashing, encryption
 * and a store that hangs never cost a node time or memory.
 */
import { createHash } from 'node:crypto';
import { closeSync, writeSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { setPriority } from 'node:os';
import { join } from 'node:path';
import { parseGenerationId } from '../../shared/contract/cluster/generation.ts';
import { tryParseJson } from '../../shared/contract/common/parse-json.ts';
import { formatDuration } from '../../shared/contract/common/wording.ts';
import {
  type ArchiveExtent,
  type BackupJob,
  backupJobSchema,
  type BackupJobOf,
  backupJobExitCodeOf,
  type DestinationWithLogin,
  type UnreadableBackup,
} from '../../shared/contract/services/backup-jobs.ts';
import type { BackupMetadata } from '../../shared/contract/services/backups.ts';
import {
  type ArchivedSegment,
  archivedSegmentFolderOf,
  archivedSegmentName,
} from '../../shared/contract/services/segments.ts';
import type { BackupChainCheck } from '../../shared/contract/services/verification.ts';
import { createAgeEncrypter } from '../../shared/formats/age-encrypter.ts';
import { BACKUP_END_MAGIC, BACKUP_MAGIC, encodeBackupManifest } from '../../shared/formats/backup-format.ts';
import { findArchiveExtent } from './archive-points.ts';
import { checkBackupChain } from './check-chain.ts';
import { requestPeerBackupData, writeAndWait } from './exchange.ts';
import { FolderBackupStorage } from './folder-store.ts';
import { splitOffFirstLine, readToEndMarker } from './job-input.ts';
import { putArchivedSegment } from './segment-jobs.ts';
import { listArchivedSegments, streamBackupFiles } from './read-many.ts';
import { encryptionKeyIdOf } from './receipts.ts';
import { sendBackups } from './send-backups.ts';
import { type ByteChunks, listBackupMetadata, putBackup, type BackupStorage, verifyStoredBackup } from './store.ts';

const STALLED_MS = 90_000;
const NICENESS = 10;

export async function runBackupJob(): Promise<number> {
  // Every file is created with its own mode, and a directory with the destination's mode.
  process.umask(0);
  const watcher = watchOver();
  try {
    const { line, rest } = await splitOffFirstLine(process.stdin);
    // The parser's error is not shown, because it may quote a secret.
    const job = tryParseJson(backupJobSchema, line);
    if (job === null) throw new Error('this release does not support the job');
    // Archiving jobs keep their priority: they are short, and must keep up even on a busy host.
    if (!['sendPiece', 'findEnds', 'checkChain'].includes(job.kind)) lowerPriority();
    await carryOutBackupJob(job, { input: rest, output: process.stdout, ...watcher });
    return 0;
  } catch (error) {
    writeSync(process.stderr.fd, `${(error as Error).message}\n`);
    return backupJobExitCodeOf(error);
  }
}

function lowerPriority(): void {
  try {
    setPriority(NICENESS);
  } catch {
    // A node's systemd unit forbids changing the priority.
  }
}

interface JobWatcher {
  readonly onProgress: () => void;
  /** Names a call to a store, such as "read /mnt/backups/x", which may hang. */
  readonly onCall?: (call: string) => void;
}

/** Kills this process when its parent is gone or progress stops. A signal works even while a call hangs in NFS. */
function watchOver(): JobWatcher {
  const parent = process.ppid;
  let idleMs = 0;
  let lastCall: string | undefined;
  setInterval(() => {
    idleMs += 250;
    if (idleMs >= STALLED_MS) {
      const where = lastCall === undefined ? '' : `; the last call was: ${lastCall}`;
      writeSync(process.stderr.fd, `nothing was read or written for ${formatDuration(STALLED_MS)}${where}\n`);
      closeSync(process.stderr.fd);
    }
    if (idleMs >= STALLED_MS || process.ppid !== parent) process.kill(process.pid, 'SIGKILL');
  }, 250);
  return { onProgress: () => void (idleMs = 0), onCall: (call) => void (lastCall = call) };
}

export async function carryOutBackupJob(
  job: BackupJob,
  { input, output, onProgress, onCall }: JobWatcher & { input: ByteChunks; output: NodeJS.WritableStream },
): Promise<void> {
  async function* moving(bytes: ByteChunks) {
    for await (const segment of bytes) {
      onProgress();
      yield segment;
    }
  }
  const watched = (store: BackupStorage): BackupStorage => {
    // File names are left out, or each failure would look like a new one.
    const about = (call: string) => {
      onCall?.(`${call} in ${store.location}`);
      return store;
    };
    return {
      location: store.location,
      names: () => about('list the files').names().finally(onProgress),
      namesIn: (folder, range) => about('list the files').namesIn(folder, range).finally(onProgress),
      bytesOf: (name) => about('open a file').bytesOf(name).finally(onProgress),
      read: (name) => moving(about('read a file').read(name)),
      write: (name, bytes, size) => about('write a file').write(name, moving(bytes), size),
      remove: (name) => about('delete a file').remove(name).finally(onProgress),
    };
  };
  // Each job on a folder begins by examining it.
  if ('store' in job && job.store.kind === 'folder') onCall?.(`stat ${job.store.path}`);
  const toWrite = async (to: BackupJobOf<'send' | 'sendPiece'>) =>
    watched(await storeOf(to.store, onProgress, (await isOnLogDisk(to)) ? to.keepFreeBytes : 0));
  const toRead = async (store: DestinationWithLogin) => watched(await storeOf(store, onProgress));
  const toSearch = async (store: DestinationWithLogin) => {
    if (store.kind === 'folder') await deviceOf(store.path);
    return toRead(store);
  };
  const print = (result: BackupMetadata | UnreadableBackup | ArchiveExtent | BackupChainCheck) =>
    writeAndWait(output, Buffer.from(`${JSON.stringify(result)}\n`));
  switch (job.kind) {
    case 'take': {
      const own = new FolderBackupStorage(job.folder, job.keepFreeBytes);
      const note = await take(job, moving(input), own);
      await verifyStoredBackup(watched(own), note);
      return print(note);
    }
    case 'copy': {
      const { folder, keepFreeBytes, note, peer, tls } = job;
      return putBackup(
        watched(new FolderBackupStorage(folder, keepFreeBytes)),
        note,
        requestPeerBackupData(peer, tls, { name: note.name }),
      );
    }
    case 'send': {
      const source = new FolderBackupStorage(job.folder);
      const reason = await sendBackups(await toWrite(job), { ...job, source, nowUnixMs: Date.now() });
      return reason === null ? undefined : writeAndWait(output, Buffer.from(reason));
    }
    case 'sendPiece': {
      const { piece, recipients, sentBy, link } = job;
      const [store, isEncrypted] = [await toWrite(job), recipients.length > 0];
      if (job.store.kind === 'folder' && !job.isFirst) await refuseEmptied(job.store.path, piece);
      const bytes = isEncrypted ? await encrypted(readToEndMarker(input), recipients) : readToEndMarker(input);
      const sender = { sentBy, keyId: encryptionKeyIdOf(recipients), link };
      return putArchivedSegment(store, { name: archivedSegmentName(piece, { isEncrypted }), sender }, bytes);
    }
    case 'findEnds':
      return print(await findArchiveExtent(await toSearch(job.store), job));
    case 'checkChain':
      return print(await checkBackupChain(await toSearch(job.store), job));
    case 'list':
      for (const note of await listBackupMetadata(await toSearch(job.store), job.clusterId)) await print(note);
      return;
    case 'read':
      for await (const segment of (await toRead(job.store)).read(job.name)) await writeAndWait(output, segment);
      return;
    case 'listPieces':
      return writeAndWait(output, Buffer.from(await listArchivedSegments(await toRead(job.store), job)));
    case 'readPieces':
      for await (const bytes of streamBackupFiles(await toRead(job.store), job.names))
        await writeAndWait(output, bytes);
  }
}

async function storeOf(store: DestinationWithLogin, onProgress: () => void, keepFreeBytes = 0): Promise<BackupStorage> {
  if (store.kind === 'folder') return new FolderBackupStorage(store.path, keepFreeBytes);
  return new (await import('./s3-store.ts')).S3BackupStorage(store, { onProgress });
}

/** The destination can end up on the log's disk, for example when its mount is missing. */
async function isOnLogDisk({ kind, store, folder }: BackupJobOf<'send' | 'sendPiece'>): Promise<boolean> {
  if (store.kind !== 'folder') return false;
  const device = await deviceOf(store.path);
  // Segments keep accumulating, so they must not fill the system's disk either.
  return device === (await stat(folder)).dev || (kind === 'sendPiece' && device === (await stat('/')).dev);
}

/** Without this check, segments would be written under the mount point of a missing mount, and seem to be safe. */
async function refuseEmptied(path: string, { generationId }: ArchivedSegment): Promise<void> {
  await stat(join(path, archivedSegmentFolderOf(parseGenerationId(generationId).clusterId))).catch((cause: unknown) => {
    throw new Error(`the earlier archived segments are not in ${path}; check its mount`, { cause });
  });
}

async function deviceOf(path: string): Promise<number> {
  const { dev } = await stat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
    throw new Error(`the directory ${path} does not exist; check its mount, or create it for the nodes' user`, {
      cause: error,
    });
  });
  return dev;
}

async function take(job: BackupJobOf<'take'>, snapshot: ByteChunks, own: FolderBackupStorage): Promise<BackupMetadata> {
  const { about, nodeVersion, slot, recipients, definition } = job;
  const { name, isEncrypted: _, generationId: __, ...origin } = about;
  const [ofSnapshot, ofWhole, ofFile] = [createHash('sha256'), createHash('sha256'), createHash('sha256')];
  let [snapshotBytes, fileBytes] = [0, 0];
  const counted = (segment: Uint8Array) => {
    ofWhole.update(segment);
    return segment;
  };
  async function* backup() {
    yield counted(Buffer.from(BACKUP_MAGIC));
    for await (const segment of snapshot) {
      ofSnapshot.update(segment);
      snapshotBytes += segment.length;
      yield counted(segment);
    }
    const snapshotSha256 = ofSnapshot.digest('hex');
    yield counted(
      encodeBackupManifest({
        formatVersion: 1,
        ...origin,
        nodeVersion,
        slot,
        snapshotBytes,
        snapshotSha256,
        definition,
      }),
    );
    yield Buffer.concat([ofWhole.digest(), Buffer.from(BACKUP_END_MAGIC)]);
  }
  async function* file() {
    for await (const segment of recipients.length === 0 ? backup() : await encrypted(backup(), recipients)) {
      ofFile.update(segment);
      fileBytes += segment.length;
      yield segment;
    }
  }
  await own.write(name, file());
  return { ...about, keyId: encryptionKeyIdOf(recipients), snapshotBytes, fileBytes, fileSha256: ofFile.digest('hex') };
}

async function encrypted(bytes: AsyncIterable<Uint8Array>, recipients: readonly string[]): Promise<ByteChunks> {
  return (await createAgeEncrypter(recipients)).encrypt(ReadableStream.from(bytes));
}
