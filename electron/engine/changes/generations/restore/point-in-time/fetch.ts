/** Downloads the backup and the archived segments of a replay plan into a folder on this computer. */
import { createReadStream, statSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { BackupMetadata } from '../../../../../../cluster-node/shared/contract/services/backups.ts';
import type { NamedArchivedSegment } from '../../../../../../cluster-node/shared/contract/services/segments.ts';
import type { ReplayJob } from '../../../../../../cluster-node/shared/contract/services/replay.ts';
import { formatBytes } from '../../../../../../cluster-node/shared/contract/common/wording.ts';
import { MultiFileStreamReader } from '../../../../../../cluster-node/shared/formats/file-stream.ts';
import type { BackupContent } from '../../../../../contract/changes/backup.ts';
import type { ArchiveReplayProgress } from '../../../../../contract/changes/restore.ts';
import { failureOf } from '../../../../state/failures/failure.ts';
import { createTransferReporter } from '../../../../state/operations/transfer.ts';
import { decryptAgeFile } from '../../../../backups/age.ts';
import { readBackup } from '../../../../backups/backup-file.ts';
import { writeErrorHandler } from '../../../../backups/backup-place.ts';
import { checkFetchedBackup } from '../../../../backups/fetched.ts';
import { errorReasonOf } from '../../../../backups/scheduled.ts';
import type { WithBackupLocation } from './find-store.ts';

/**
 * Batches are large because each needs a process or a command on a host, but their file names must fit into one
 * argument list.
 */
const BATCH_SEGMENTS = 10_000;

export type ArchiveFetchProgress = Omit<ArchiveReplayProgress, 'kind'>;

export interface ArchiveFetchContext {
  readonly folder: string;
  readonly identity: string;
  readonly signal: AbortSignal;
  /** Begins a stage. Its progress is read a few times a second. */
  readonly show: (progress: () => ArchiveFetchProgress) => void;
}

/** `isUnread`: reading from the backup destination failed, and the file itself may be intact. */
export interface ArchiveFetchProblem {
  readonly reason: string;
  readonly isUnread?: true;
}

const bytesAt = (path: string) => statSync(path, { throwIfNoEntry: false })?.size ?? 0;

/** Leaves only the snapshot, at `to`. Throws FailureError `identityNeeded`, `fileNotWritten`. */
export async function fetchSnapshot(
  note: WithBackupLocation<BackupMetadata>,
  to: string,
  { folder, identity, signal, show }: ArchiveFetchContext,
): Promise<BackupContent | ArchiveFetchProblem> {
  const { name, place, fileBytes: totalBytes, isEncrypted } = note;
  const [fetched, plain] = [join(folder, 'fetched'), join(folder, 'plain')];
  let progress: ArchiveFetchProgress = { text: '', fraction: null };
  const tell = createTransferReporter({
    progress: (fraction, text) => (progress = { text: `fetching the backup: ${text}`, fraction }),
  });
  show(() => {
    tell({ sentBytes: bytesAt(fetched), totalBytes });
    return progress;
  });
  try {
    const unread = await troubleOf(place.read(name, fetched, signal), signal);
    if (unread !== null) return unread;
    show(() => ({ text: `${isEncrypted ? 'decrypting' : 'checking'} the backup`, fraction: null }));
    const reason = await checkFetchedBackup(fetched, note);
    if (reason !== null) return { reason };
    if (isEncrypted) await decryptAgeFile({ path: fetched, name }, { identity, to: plain });
    if (isEncrypted) await rm(fetched);
    const file = await open(to, 'w', 0o600).catch(writeErrorHandler(to));
    const write = (bytes: Uint8Array) => file.writeFile(bytes).catch(writeErrorHandler(to));
    return await readBackup(isEncrypted ? plain : fetched, write).finally(() => file.close());
  } catch (error) {
    if (failureOf(error).kind === 'badBackup') return { reason: 'it is damaged' };
    throw error;
  } finally {
    await Promise.all([fetched, plain].map((path) => rm(path, { force: true })));
  }
}

/** The segments stay encrypted. After a failure, `index` identifies the segment that could not be read. */
export async function fetchSegments(
  segments: readonly WithBackupLocation<NamedArchivedSegment>[],
  { folder, signal, show }: ArchiveFetchContext,
): Promise<ReplayJob['files'] | (ArchiveFetchProblem & { readonly index: number })> {
  const files: ReplayJob['files'] = [];
  let [count, bytes] = [0, 0];
  for (const { place, names } of batchesOf(segments)) {
    const path = join(folder, `pieces-${files.length}`);
    const [before, fraction] = [bytes, count / segments.length];
    const text = `fetching the log: segments ${count + 1} to ${count + names.length} of ${segments.length}`;
    show(() => ({ text: `${text}, ${formatBytes(before + bytesAt(path))} so far`, fraction }));
    files.push({ path, names });
    const trouble = await troubleOf(place.readSegments(names, path, signal), signal);
    if (trouble !== null) return { ...trouble, index: count + Math.min(await wholeFilesIn(path), names.length - 1) };
    count += names.length;
    bytes += bytesAt(path);
  }
  return files;
}

async function wholeFilesIn(path: string): Promise<number> {
  const reader = new MultiFileStreamReader();
  let count = 0;
  try {
    for await (const chunk of createReadStream(path))
      count += reader.add(chunk as Buffer).filter((part) => part === null).length;
  } catch {
    // The segments before the damaged part are still usable.
  }
  return count;
}

function batchesOf(
  segments: readonly WithBackupLocation<NamedArchivedSegment>[],
): WithBackupLocation<{ names: string[] }>[] {
  const batches: WithBackupLocation<{ names: string[] }>[] = [];
  for (const { place, name } of segments) {
    const last = batches.at(-1);
    if (last?.place === place && last.names.length < BATCH_SEGMENTS) last.names.push(name);
    else batches.push({ place, names: [name] });
  }
  return batches;
}

async function troubleOf(reading: Promise<void>, signal: AbortSignal): Promise<ArchiveFetchProblem | null> {
  try {
    await reading;
    return null;
  } catch (error) {
    if (failureOf(error).kind === 'fileNotWritten') throw error;
    return { reason: errorReasonOf(error), isUnread: true };
  } finally {
    signal.throwIfAborted();
  }
}
