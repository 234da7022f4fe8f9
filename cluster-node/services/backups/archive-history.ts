/**
 * Decides whether the destination holds this cluster's history (contract/services/histories.ts). The archiver, the
 * sender of backups and the verifier all ask here. A node stores nothing about it, because its disk may be returned to
 * an earlier state.
 */
import type { ArchiveExtent, BackupJobOf } from '../../shared/contract/services/backup-jobs.ts';
import type { BackupMetadata } from '../../shared/contract/services/backups.ts';
import {
  type ChecksumComparison,
  compareLogPoints,
  comparePointsWithLog,
  type HistoryFork,
  historyIdOf,
  historyStartUnixMs,
  type LocalLogChecksums,
} from '../../shared/contract/services/histories.ts';
import type { LogPoint, ArchiveHeads } from '../../shared/contract/services/archiving.ts';

export type ArchiveSearch = Pick<BackupJobOf<'findEnds'>, 'sinceUnixMs' | 'skipsUnreadable' | 'sharedUpTo'>;

export interface ArchiveHistoryDeps {
  readonly generationId: string;
  log(): LocalLogChecksums;
  /** Resolves when this node has applied all that a quorum had decided. Rejects while its log is in doubt. */
  catchUp(): Promise<void>;
  /** Rejects with a reason for the operator. */
  find(search: ArchiveSearch): Promise<ArchiveExtent>;
}

export function logPointOfBackup({
  slot = 0,
  revision,
  createdAtUnixMs,
  checksum,
  generationId,
}: BackupMetadata): LogPoint {
  return { slot, revision, untilUnixMs: createdAtUnixMs, checksum, historyId: generationId };
}

/** Extends `log` with the checksums of points known to be in it, because a busy node forgets its checksums within seconds. */
export function withLogPointChecksums(
  log: LocalLogChecksums,
  points: readonly (LogPoint | null | undefined)[],
): LocalLogChecksums {
  const ofPoints = (slot: number) => points.find((one) => one?.slot === slot && one.checksum !== undefined)?.checksum;
  return { appliedUpTo: log.appliedUpTo, checksumAt: (slot) => log.checksumAt(slot) ?? ofPoints(slot) ?? null };
}

/** A file counts as damaged after this many consecutive failed searches of one kind. */
const MAX_FAILED_SEARCHES = 3;

/**
 * Makes a search fail if it has skipped an unreadable file, because it may name the wrong history. After
 * `MAX_FAILED_SEARCHES` failures the result is accepted, so that one bad file cannot stop backups.
 */
export function strictArchiveSearch(find: ArchiveHistoryDeps['find']): ArchiveHistoryDeps['find'] {
  const failures = new Map<string, number>();
  return async (search) => {
    const found = await find(search);
    const kind = Object.keys(search).sort().join();
    const count = found.readError === undefined ? 0 : (failures.get(kind) ?? 0) + 1;
    failures.set(kind, count);
    if (count > 0 && count <= MAX_FAILED_SEARCHES) throw new Error(found.readError);
    return found;
  };
}

/** Rejects if the points seem to differ, and no quorum confirms this node's log. */
export async function compareArchiveWithLog(
  port: Pick<ArchiveHistoryDeps, 'log' | 'catchUp'>,
  points: readonly LogPoint[],
): Promise<ChecksumComparison> {
  const comparison = comparePointsWithLog(points, port.log());
  if (comparison !== 'differs') return comparison;
  await port.catchUp().catch((cause: unknown) => {
    throw new Error('it needs a quorum to compare its log with the archive', { cause });
  });
  return comparePointsWithLog(points, port.log());
}

/** An archive that contradicts itself has forked, even if this node has forgotten all its checksums. */
async function hasForked(port: ArchiveHistoryDeps, { points, abandoned }: ArchiveExtent): Promise<boolean> {
  return (await compareArchiveWithLog(port, points)) === 'differs' || abandoned !== undefined;
}

/** The points at which this node may continue the archive; none after a fork, until a backup begins the new history. */
export async function findArchiveResumePoints(port: ArchiveHistoryDeps, sinceUnixMs: number): Promise<ArchiveHeads> {
  const archived = await port.find({ sinceUnixMs });
  if (await hasForked(port, archived)) return { backup: null, log: null };
  const log = withLogPointChecksums(port.log(), [archived.fork?.shared]);
  // Drop a checksum that this node's log does not confirm. The next segment is then marked as unverified, and the verifier
  // asks for a backup.
  const withChecksumIfOwn = (point: LogPoint | null) =>
    point && {
      ...point,
      historyId: point.historyId ?? port.generationId,
      checksum: comparePointsWithLog([point], log) === 'same' ? point.checksum : undefined,
    };
  const earlier = archived.earlier?.filter((point) => comparePointsWithLog([point], log) === 'same');
  return { backup: withChecksumIfOwn(archived.backup), log: withChecksumIfOwn(archived.log), earlier };
}

/**
 * Returns the node's backups to send to the destination, newest first, each assigned to its history. After a fork, a
 * backup that is newer than every backup at the destination begins a new history.
 */
export async function assignBackupHistories(
  port: ArchiveHistoryDeps,
  notes: readonly BackupMetadata[],
): Promise<BackupMetadata[]> {
  const [newest] = notes;
  if (newest === undefined) return [];
  const archived = await port.find({ sinceUnixMs: newest.createdAtUnixMs, skipsUnreadable: true });
  const { backup, fork, points, abandoned } = archived;
  if (!(await hasForked(port, archived))) {
    const generationId = backup?.historyId;
    if (fork === undefined || generationId === undefined) return [...notes];
    const own = notes.filter(({ createdAtUnixMs }) => createdAtUnixMs >= historyStartUnixMs(generationId));
    return own.map((note) => ({ ...note, generationId, fork }));
  }
  const isOwn = comparePointsWithLog([logPointOfBackup(newest)], port.log()) !== 'differs';
  if (!isOwn || newest.createdAtUnixMs <= (backup?.untilUnixMs ?? 0)) return [];
  // The segments after an abandoned point are not part of the discarded history, and not shared with it.
  const left = abandoned && comparePointsWithLog([abandoned], port.log()) !== 'same' ? abandoned : undefined;
  const begun: HistoryFork = {
    generationId: port.generationId,
    shared: await sharedPoint(port, { notes, upTo: Math.min(newest.slot ?? 0, left?.slot ?? Infinity) }),
    discarded: left ?? points.reduce((a, b) => (compareLogPoints(a, b) > 0 ? a : b)),
  };
  return [{ ...newest, generationId: historyIdOf(port.generationId, newest.createdAtUnixMs), fork: begun }];
}

/** A backup that is in the node's own data directory is part of its history, even if it is too old for a comparison. */
async function sharedPoint(
  port: ArchiveHistoryDeps,
  { notes, upTo }: { notes: readonly BackupMetadata[]; upTo: number },
): Promise<LogPoint | null> {
  const { points } = await port.find({ sinceUnixMs: 0, skipsUnreadable: true, sharedUpTo: upTo });
  const isHeld = ({ slot, untilUnixMs }: LogPoint) =>
    notes.some((note) => note.slot === slot && note.createdAtUnixMs === untilUnixMs);
  const isShared = (point: LogPoint) => {
    const comparison = comparePointsWithLog([point], port.log());
    return comparison === 'same' || (comparison === 'unknown' && isHeld(point));
  };
  return points.findLast(isShared) ?? null;
}
