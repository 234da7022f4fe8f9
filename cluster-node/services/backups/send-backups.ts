/** The job that uploads a node's backups to the destination, and applies the retention policy there. */
import { isDeepStrictEqual } from 'node:util';
import type { BackupJobOf } from '../../shared/contract/services/backup-jobs.ts';
import type { BackupMetadata, ParsedBackupName } from '../../shared/contract/services/backups.ts';
import { parsePartialBackupName } from './folder-store.ts';
import { backupsNewestFirst, DAY_MS, expiredBackups } from './retention.ts';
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
      await putBackup(store, { ...note, prunedBy: keep }, source.read(note.name));
      sent.push(note);
    } catch (error) {
      // An older backup may be damaged here, and is tried again with the next backup.
      if (note === notes[0]) throw error;
    }
  }
  const backups = [...there, ...sent];
  const postponed = keptEarlierToday(there, { keep, nowUnixMs });
  const expired = await withoutNeededBackups(store, {
    backups,
    expired: new Set([...expiredBackups(backups, keep, nowUnixMs)].filter((name) => !postponed.has(name))),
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

/**
 * The old, expired backups that today's previous upload has kept under the same policy. Deciding whether a restore still
 * needs one lists all segments since then, so only the first upload of a day does that.
 */
function keptEarlierToday(
  there: readonly (BackupMetadata | ParsedBackupName)[],
  { keep, nowUnixMs }: Pick<Order, 'keep' | 'nowUnixMs'>,
): Set<string> {
  const [previous] = backupsNewestFirst(there, nowUnixMs);
  const isToday = (unixMs: number) => Math.floor(unixMs / DAY_MS) === Math.floor(nowUnixMs / DAY_MS);
  const wasPruned = previous && 'prunedBy' in previous && isDeepStrictEqual(previous.prunedBy, keep);
  if (!wasPruned || !isToday(previous.createdAtUnixMs)) return new Set();
  const old = there.filter(({ createdAtUnixMs }) => createdAtUnixMs < nowUnixMs - DAY_MS);
  const expired = expiredBackups(there, keep, nowUnixMs);
  return new Set(old.map(({ name }) => name).filter((name) => expired.has(name)));
}
