/**
 * Decides whether the destination holds this cluster's history (contract/services/histories.ts). The shipper, the sender of
 * backups and the verifier all ask here. A node stores nothing about it, because its disk may be returned to an earlier state.
 */
import type { Archived, JobOf } from '../../shared/contract/services/backup-jobs.ts';
import type { BackupNote } from '../../shared/contract/services/backups.ts';
import {
  type Comparison,
  comparePoints,
  compareWithLog,
  type Fork,
  historyIdOf,
  historyStartOf,
  type OwnLog,
} from '../../shared/contract/services/histories.ts';
import type { LogPoint, StoreEnds } from '../../shared/contract/services/shipping.ts';

export type Search = Pick<JobOf<'findEnds'>, 'sinceUnixMs' | 'skipsUnreadable' | 'sharedUpTo'>;

export interface HistoryPort {
  readonly generationId: string;
  log(): OwnLog;
  /** Resolves when this node has applied all that a quorum had decided. Rejects while its log is in doubt. */
  catchUp(): Promise<void>;
  /** Rejects with a reason for the operator. */
  find(search: Search): Promise<Archived>;
}

export function pointOfBackup({ slot = 0, revision, createdAtUnixMs, checksum, generationId }: BackupNote): LogPoint {
  return { slot, revision, untilUnixMs: createdAtUnixMs, checksum, historyId: generationId };
}

/** A busy node forgets its checksums within seconds. The last point that these nodes have written is on their log too. */
export function withWritten(log: OwnLog, written: LogPoint | undefined): OwnLog {
  const ofWritten = (slot: number) => (slot === written?.slot ? written.checksum : undefined);
  return { appliedUpTo: log.appliedUpTo, checksumAt: (slot) => log.checksumAt(slot) ?? ofWritten(slot) ?? null };
}

/** Rejects if the points seem to differ, and no quorum confirms this node's log. */
export async function compareArchive(
  port: Pick<HistoryPort, 'log' | 'catchUp'>,
  points: readonly LogPoint[],
): Promise<Comparison> {
  const comparison = compareWithLog(points, port.log());
  if (comparison !== 'differs') return comparison;
  await port.catchUp().catch((cause: unknown) => {
    throw new Error('it needs a quorum to compare its log with the archive', { cause });
  });
  return compareWithLog(points, port.log());
}

/** Where this node may continue the archive. After a fork that is nowhere, until a backup has begun the new history. */
export async function endsToContinue(port: HistoryPort, sinceUnixMs: number): Promise<StoreEnds> {
  const { backup, log, points } = await port.find({ sinceUnixMs });
  const comparison = await compareArchive(port, points);
  if (comparison === 'differs') return { backup: null, log: null };
  // Without a checksum to start from, the next segment is not joined to them, and the verifier asks for a backup.
  const vouched = (point: LogPoint | null) =>
    point && {
      ...point,
      historyId: point.historyId ?? port.generationId,
      checksum: comparison === 'same' ? point.checksum : undefined,
    };
  return { backup: vouched(backup), log: vouched(log) };
}

/**
 * The node's backups, newest first, as the destination should get them: each in its history. After a fork, a backup that is
 * newer than all at the destination begins a new history.
 */
export async function placeBackups(port: HistoryPort, notes: readonly BackupNote[]): Promise<BackupNote[]> {
  const [newest] = notes;
  if (newest === undefined) return [];
  const { backup, fork, points } = await port.find({ sinceUnixMs: newest.createdAtUnixMs, skipsUnreadable: true });
  if ((await compareArchive(port, points)) !== 'differs') {
    const generationId = backup?.historyId;
    if (fork === undefined || generationId === undefined) return [...notes];
    const own = notes.filter(({ createdAtUnixMs }) => createdAtUnixMs >= historyStartOf(generationId));
    return own.map((note) => ({ ...note, generationId, fork }));
  }
  const isOwn = compareWithLog([pointOfBackup(newest)], port.log()) !== 'differs';
  if (!isOwn || newest.createdAtUnixMs <= (backup?.untilUnixMs ?? 0)) return [];
  const begun: Fork = {
    generationId: port.generationId,
    shared: await sharedPoint(port, { notes, upTo: newest.slot ?? 0 }),
    discarded: points.reduce((a, b) => (comparePoints(a, b) > 0 ? a : b)),
  };
  return [{ ...newest, generationId: historyIdOf(port.generationId, newest.createdAtUnixMs), fork: begun }];
}

/** A backup that is in the node's own data directory is part of its history, even if it is too old for a comparison. */
async function sharedPoint(
  port: HistoryPort,
  { notes, upTo }: { notes: readonly BackupNote[]; upTo: number },
): Promise<LogPoint | null> {
  const { points } = await port.find({ sinceUnixMs: 0, skipsUnreadable: true, sharedUpTo: upTo });
  const isHeld = ({ slot, untilUnixMs }: LogPoint) =>
    notes.some((note) => note.slot === slot && note.createdAtUnixMs === untilUnixMs);
  const isShared = (point: LogPoint) => {
    const comparison = compareWithLog([point], port.log());
    return comparison === 'same' || (comparison === 'unknown' && isHeld(point));
  };
  return points.findLast(isShared) ?? null;
}
