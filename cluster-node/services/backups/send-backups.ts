/** The job that uploads a node's backups to the destination, and applies the retention policy there. */
import type { BackupJobOf } from '../../shared/contract/services/backup-jobs.ts';
import type { BackupMetadata } from '../../shared/contract/services/backups.ts';
import { parsePartialBackupName } from './folder-store.ts';
import { expiredBackups } from './retention.ts';
import { pruneArchivedSegments, pruneSegmentReceipts, withoutNeededBackups } from './segment-jobs.ts';
import { type BackupStorage, backupsWithMetadata, listValidBackups, pruneBackups, putBackup } from './store.ts';

/** A destination that deletes nothing collects thousands of expired backups, and must not use up the job's time. */
const READ_NOTES_MS = 20_000;

interface Order extends Pick<BackupJobOf<'send'>, 'clusterId' | 'notes' | 'keep'> {
  /** Has the files of `notes`. */
  readonly source: Pick<BackupStorage, 'read'>;
  readonly nowUnixMs: number;
}

/**
 * Prunes only after the newest backup has arrived, and only what a node of this cluster has put there. Returns why
 * pruning has failed, or null.
 */
export async function sendBackups(
  store: BackupStorage,
  { clusterId, notes, keep, source, nowUnixMs }: Order,
): Promise<string | null> {
  const names = await store.names();
  const noted = backupsWithMetadata(names, clusterId);
  const read = await listValidBackups(store, clusterId, { failures: new Map(), withinMs: READ_NOTES_MS });
  const metadata = new Map(read.map((note) => [note.name, note]));
  const there = noted.filter(({ isThere }) => isThere).map((one) => metadata.get(one.name) ?? one);
  const unwanted = expiredBackups([...notes, ...there], keep, nowUnixMs);
  const missing = notes.filter(({ name }) => !unwanted.has(name) && !there.some((one) => one.name === name));
  const sent: BackupMetadata[] = [];
  for (const note of missing) {
    try {
      await putBackup(store, note, source.read(note.name));
      sent.push(note);
    } catch (error) {
      // An older backup may be damaged here, and is tried again with the next backup.
      if (note === notes[0]) throw error;
    }
  }
  const backups = [...there, ...sent];
  const expired = await withoutNeededBackups(store, {
    backups,
    expired: expiredBackups(backups, keep, nowUnixMs),
  }).catch((error: Error) => error);
  if (expired instanceof Error) return expired.message;
  const isGone = ({ name, isThere }: (typeof noted)[number]) => !isThere && !sent.some((one) => one.name === name);
  const unfinished = names.filter((name) => {
    const backup = parsePartialBackupName(name);
    return backup?.clusterId === clusterId && backup.name !== notes[0]?.name;
  });
  const old = noted.filter((one) => expired.has(one.name) || isGone(one)).map(({ name }) => name);
  const kept = backups.filter(({ name }) => !expired.has(name)).sort((a, b) => a.createdAtUnixMs - b.createdAtUnixMs);
  // Another node may still be verifying the segments after the previous backup.
  const [oldest, previous] = [kept[0], kept.at(-2)];
  return (
    (await pruneBackups(store, [...old, ...unfinished])) ??
    (oldest ? await pruneArchivedSegments(store, oldest) : null) ??
    (oldest && previous ? await pruneSegmentReceipts(store, { oldest, previous }) : null)
  );
}
