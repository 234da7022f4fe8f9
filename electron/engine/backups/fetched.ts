/**
 * Downloads scheduled backups to this computer and decrypts backups, so that other code handles only plain files. These
 * files stay in the state directory until they are closed, for an hour at most, or until the engine exits.
 */
import { createReadStream, rmSync } from 'node:fs';
import { mkdir, mkdtemp, rm, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import {
  missingBackupSettingOf,
  type MissingBackupSetting,
} from '../../../cluster-node/shared/contract/services/backup-jobs.ts';
import {
  type BackupMetadata,
  backupCopyMismatch,
  type ParsedBackupName,
  parseBackupName,
} from '../../../cluster-node/shared/contract/services/backups.ts';
import type { BackupFetchRequest } from '../../contract/changes/backup.ts';
import { isLocalPath } from '../../shared/local-paths.ts';
import { sha256OfFile } from '../hosts/ssh/upload.ts';
import { FailureError, failureOf } from '../state/failures/failure.ts';
import { AGE_MAGIC, createEncryptingSink, decryptAgeFile, ageIdentityNeededError, type RecipientsOf } from './age.ts';
import { readBackup } from './backup-file.ts';
import { writeBackupFile, writeErrorHandler } from './backup-place.ts';
import { badBackupError, firstBytesOf } from './file-chunks.ts';
import type { BackupLocation } from './places.ts';
import {
  listBackupsPerLocation,
  openBackupLocation,
  backupLocationsOf,
  errorReasonOf,
  type ScheduledBackupDeps,
} from './scheduled.ts';
import { missingSettingAdvice } from './store-advice.ts';

const KEPT_MS = 3_600_000;

interface Copy {
  readonly place: BackupLocation;
  /** null: the backup destination was not listed. */
  readonly note: BackupMetadata | null;
}

/** `recipients` missing: those of the backup's cluster. */
type SaveRequest = BackupFetchRequest & { readonly to: string; readonly recipients?: readonly string[] | undefined };

export class FetchedBackups {
  readonly #deps: ScheduledBackupDeps;
  readonly #folder: string;

  constructor(deps: ScheduledBackupDeps, folder: string) {
    this.#deps = deps;
    this.#folder = folder;
    this.clear();
  }

  clear(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /**
   * Returns the path of an unencrypted file. Throws FailureError `badBackup`, `identityNeeded`, and the errors of
   * `openBackupLocation`.
   */
  async open({ from, login, identity }: BackupFetchRequest): Promise<string> {
    const name = basename(from);
    const isHere = isLocalPath(from);
    const isEncrypted = isHere ? await beginsAsAge(from) : named(from).isEncrypted;
    if (isHere && !isEncrypted) return from;
    if (isEncrypted && identity === undefined) throw ageIdentityNeededError(name);
    return this.inFolder(async (folder) => {
      const [path, to] = [isHere ? from : join(folder, name), join(folder, name.replace(/(?<=.)\.age$/, ''))];
      if (!isHere) await this.#download({ from, login }, path);
      if (isEncrypted) await decryptAgeFile({ path, name }, { identity: identity ?? '', to });
      if (isEncrypted && !isHere) await rm(path);
      return to;
    });
  }

  /** Gives `work` a private folder, which is deleted immediately if `work` fails, and otherwise after an hour. */
  async inFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    const folder = await mkdtemp(join(this.#folder, 'b'));
    const discard = () => rm(folder, { recursive: true, force: true }).catch(() => undefined);
    try {
      const result = await work(folder);
      this.#deps.background.after(KEPT_MS, 'delete a fetched backup', discard);
      return result;
    } catch (error) {
      await discard();
      throw error;
    }
  }

  /** Deletes a file that was made in `inFolder`, with its folder. Ignores any other path. */
  async close(path: string): Promise<void> {
    const folder = dirname(resolve(path));
    if (dirname(folder) === resolve(this.#folder)) await rm(folder, { recursive: true, force: true });
  }

  /**
   * Saves a scheduled backup without decrypting it. A backup from before encryption was turned on is encrypted now.
   * Throws FailureError `fileExists`, `refused`, and the errors of `open`.
   */
  async save(request: SaveRequest, recipientsOf: RecipientsOf): Promise<{ path: string; isEncrypted: boolean }> {
    const { to } = request;
    const { name, clusterId, isEncrypted } = named(request.from);
    if (isEncrypted && request.recipients !== undefined)
      throw new FailureError({
        kind: 'refused',
        message: `${name} is already encrypted, and saving it cannot change that. No file was written.`,
        nextStep: 'Save it as it is, and then decrypt it with `age -d`.',
      });
    const cluster = isEncrypted ? null : this.#deps.store.getCluster(clusterId);
    const recipients = request.recipients ?? (cluster === null ? [] : await recipientsOf(cluster));
    await writeBackupFile(to, false, async (file, at) => {
      if (recipients.length === 0) return this.#download(request, at);
      const sink = await createEncryptingSink(file, recipients);
      const plain = await this.open(request);
      try {
        for await (const chunk of createReadStream(plain, { highWaterMark: 1 << 20 }))
          await sink.write(chunk as Buffer).catch(writeErrorHandler(to));
        await sink
          .end()
          .then(() => file.sync())
          .catch(writeErrorHandler(to));
      } finally {
        await this.close(plain);
      }
    });
    return { path: to, isEncrypted: isEncrypted || recipients.length > 0 };
  }

  /** Tries each copy until one is whole. */
  async #download(request: BackupFetchRequest, path: string): Promise<void> {
    const backup = named(request.from);
    const { copies, reasons } = await this.#copiesOf(backup, request);
    let lack: MissingBackupSetting | undefined;
    for (const { place, note } of copies) {
      try {
        await place.read(backup.name, path);
        if (note === null && !backup.isEncrypted) await readBackup(path);
        const flaw = note && (await checkFetchedBackup(path, note));
        if (flaw !== null) throw new Error(flaw);
        return;
      } catch (error) {
        const { kind } = failureOf(error);
        if (kind === 'fileNotWritten') throw error;
        lack ??= missingBackupSettingOf(error);
        reasons.push(
          `${place.location}: ${kind === 'badBackup' ? 'it is truncated or damaged' : errorReasonOf(error)}`,
        );
      }
    }
    const { failure } = badBackupError(
      backup.name,
      reasons.length === 0 ? 'no copy of it was found' : `no copy could be read (${reasons.join('; ')})`,
    );
    throw new FailureError({
      ...failure,
      ...missingSettingAdvice(lack, request.login ? undefined : backup.clusterName),
    });
  }

  async #copiesOf({ name, clusterId }: ParsedBackupName, { from, login }: BackupFetchRequest) {
    const deps = this.#deps;
    const location = from.slice(0, Math.max(0, from.lastIndexOf(name) - 1));
    const cluster = login === undefined ? deps.store.getCluster(clusterId) : null;
    const known = cluster === null ? [] : await backupLocationsOf(deps, cluster);
    const isGiven = (place: BackupLocation) => place.location === location;
    if (location === '' && cluster === null)
      throw new FailureError({
        kind: 'notFound',
        message: `This console does not know the cluster that ${name} belongs to.`,
        nextStep: 'List the backups in their destination, and specify the full location of this backup.',
      });
    const places = location === '' || known.some(isGiven) ? known : [openBackupLocation(deps, location, login)];
    const listings = await listBackupsPerLocation(places, clusterId);
    const copies = listings.flatMap(({ place, notes }): Copy[] => {
      const note = notes.find((one) => one.name === name) ?? null;
      return note === null && !isGiven(place) ? [] : [{ place, note }];
    });
    return {
      copies: copies.sort((a, b) => Number(isGiven(b.place)) - Number(isGiven(a.place))),
      reasons: listings.flatMap(({ place, reason }) =>
        reason === null || isGiven(place) ? [] : `${place.location}: ${reason}`,
      ),
    };
  }
}

function named(from: string): ParsedBackupName {
  const backup = parseBackupName(basename(from));
  if (backup === null) throw badBackupError(basename(from), 'no scheduled backup has that name');
  return backup;
}

/** How a downloaded file differs from its metadata. null: they match. */
export async function checkFetchedBackup(path: string, note: BackupMetadata): Promise<string | null> {
  const fileSha256 = await sha256OfFile(path);
  return backupCopyMismatch({ fileBytes: (await stat(path)).size, fileSha256 }, note);
}

/** Returns false for an unreadable file; `readBackup` reports that error later. */
async function beginsAsAge(path: string): Promise<boolean> {
  try {
    return (await stat(path)).isFile() && (await firstBytesOf(path, AGE_MAGIC.length)).equals(AGE_MAGIC);
  } catch {
    return false;
  }
}
