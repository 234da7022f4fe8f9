/** Reads where the archive ends, and the running checksums by which a node can compare it with its own log. */

import { parseGenerationId } from '../../shared/contract/cluster/generation.ts';
import type { ArchiveExtent, BackupJobOf } from '../../shared/contract/services/backup-jobs.ts';
import type { BackupMetadata } from '../../shared/contract/services/backups.ts';
import {
  compareLogPoints,
  conflictingSegments,
  segmentContradictsPoint,
  generationOfBackup,
} from '../../shared/contract/services/histories.ts';
import { segmentChainAfter } from '../../shared/contract/services/periods.ts';
import {
  type NamedArchivedSegment,
  archivedSegmentFolderOf,
  segmentNamePrefix,
  parseArchivedSegmentName,
} from '../../shared/contract/services/segments.ts';
import type { LogPoint } from '../../shared/contract/services/archiving.ts';
import { SegmentFormatError, ArchivedSegmentReader } from '../../shared/formats/segment-format.ts';
import { withSegmentChecksums } from '../../shared/formats/receipt-name.ts';
import { mayLackHistoryId, withHistoryIds } from '../../shared/migrations/backup-files.ts';
import { logPointOfBackup } from './archive-history.ts';
import { segmentOfFileName, MAX_ARCHIVE_CLOCK_SKEW_MS } from './segment-jobs.ts';
import { listSegmentReceipts } from './receipts.ts';
import { backupsNewestFirst } from './retention.ts';
import {
  isPermanentReadError,
  backupsWithMetadata,
  listValidBackups,
  type BackupStorage,
  readBackupMetadata,
} from './store.ts';

type Order = Omit<BackupJobOf<'findEnds'>, 'kind' | 'store'>;
/** Receives the error of a file that is skipped. */
type OnError = (error: unknown) => void;

/** How many of the newest backups are searched for this generation's. Nodes of an earlier generation may still send backups. */
const NOTES_TRIED = 3;
/** Several points are compared: nodes resumed from memory may have added segments before they noticed a fork. */
export const MAX_COMPARED_LOG_POINTS = 32;
const MAX_SEARCHED_POINTS = 2000;
/** Without a receipt, a segment's checksum is only inside the file, so reading it costs a request. */
const MAX_READ_HEADS = 32;

export function logPointOfSegment(segment: NamedArchivedSegment, checksum: number | undefined): LogPoint {
  const { lastSlot: slot, revision, untilUnixMs, generationId: historyId } = segment;
  return { slot, revision, untilUnixMs, checksum, historyId };
}

/** Lists only segments since the given time or the newest backup. Deletes interrupted jobs' leftovers among them. */
export async function findArchiveExtent(store: BackupStorage, order: Order): Promise<ArchiveExtent> {
  const { generationId, sinceUnixMs, sharedUpTo } = order;
  const { clusterId } = parseGenerationId(generationId);
  let readError: string | undefined;
  const onError: OnError = (error) => {
    if (!isPermanentReadError(error)) readError ??= (error as Error).message;
  };
  const note = await newestNoteOf(store, order, onError);
  const unixMs = Math.max(0, Math.min(sinceUnixMs, note?.createdAtUnixMs ?? Infinity) - MAX_ARCHIVE_CLOCK_SKEW_MS);
  const names = await store.namesIn(archivedSegmentFolderOf(clusterId), {
    after: segmentNamePrefix(clusterId, unixMs),
  });
  const named = names
    .flatMap((name) => parseArchivedSegmentName(name) ?? [])
    .sort((a, b) => a.lastSlot - b.lastSlot || a.untilUnixMs - b.untilUnixMs);
  const linked = withSegmentChecksums(named, await listSegmentReceipts(store, clusterId, unixMs));
  const all = withHistoryIds({ backups: note ? [note] : [], pieces: linked }).pieces;
  const segments = all.filter((one) => one.generationId === (note?.generationId ?? generationId));
  const { slot = Infinity, fork } = note ?? {};
  const last =
    (note && segmentChainAfter(note, segments).at(-1)) ?? segments.findLast(({ lastSlot }) => lastSlot <= slot);
  for (const name of names.filter((one) => parseArchivedSegmentName(one) === null))
    if ((segmentOfFileName(name)?.untilUnixMs ?? Infinity) < (last?.untilUnixMs ?? 0))
      await store.remove(name).catch(() => undefined);
  const checksums = new Map(all.flatMap(({ name, link }) => (link ? [[name, link.after] as const] : [])));
  const pointOf = (segment: NamedArchivedSegment) => logPointOfSegment(segment, checksums.get(segment.name));
  const [backups, compared] =
    sharedUpTo === undefined
      ? [note ? [note] : [], segments.slice(-MAX_COMPARED_LOG_POINTS)]
      : await filesUpTo(store, { generationId, sharedUpTo, pieces: all }, onError);
  for (const segment of compared.slice(sharedUpTo === undefined ? -1 : -MAX_READ_HEADS)) {
    const checksum = checksums.get(segment.name) ?? (await checksumInside(store, segment.name, onError));
    if (checksum !== undefined) checksums.set(segment.name, checksum);
  }
  // A new history's log begins where it left the old history.
  const start = fork?.shared ? { ...fork.shared, historyId: note?.generationId } : null;
  const points = [...backups.map(logPointOfBackup), ...compared.map(pointOf)];
  const [contradiction] = conflictingSegments(segments);
  const ofBackup =
    note && segments.some((segment) => segmentContradictsPoint(segment, note)) ? logPointOfBackup(note) : undefined;
  return {
    abandoned: contradiction ? pointOf(contradiction.ended) : ofBackup,
    readError,
    backup: note && logPointOfBackup(note),
    log: last ? pointOf(last) : start,
    earlier: note && !last && !start ? await pointsBefore(store, note) : undefined,
    fork,
    points: points.sort((a, b) => a.slot - b.slot || compareLogPoints(a, b)),
  };
}

/** The last backups of the history before this one, oldest first. An unreadable one is left out. */
async function pointsBefore(store: BackupStorage, note: BackupMetadata): Promise<LogPoint[]> {
  const there = backupsWithMetadata(await store.names(), note.clusterId).filter(
    ({ isThere, createdAtUnixMs }) => isThere && createdAtUnixMs < note.createdAtUnixMs,
  );
  const points: LogPoint[] = [];
  for (const { name } of backupsNewestFirst(there, Infinity).slice(0, NOTES_TRIED)) {
    const earlier = await readBackupMetadata(store, name).catch(() => null);
    if (earlier && earlier.generationId === note.generationId) points.unshift(logPointOfBackup(earlier));
  }
  return points;
}

/** The backups and segments of all the generation's histories, up to a slot. */
async function filesUpTo(
  store: BackupStorage,
  {
    generationId,
    sharedUpTo,
    pieces,
  }: { generationId: string; sharedUpTo: number; pieces: readonly NamedArchivedSegment[] },
  onError: OnError,
): Promise<[BackupMetadata[], NamedArchivedSegment[]]> {
  const notes = await readNotes(store, parseGenerationId(generationId).clusterId, onError);
  const own = notes.filter((one) => generationOfBackup(one) === generationId);
  const histories = new Set(own.map((one) => one.generationId));
  return [
    own.filter(({ slot = Infinity }) => slot <= sharedUpTo),
    pieces.filter((one) => histories.has(one.generationId) && one.lastSlot <= sharedUpTo).slice(-MAX_SEARCHED_POINTS),
  ];
}

/** undefined: the segment is encrypted, damaged or unreadable. */
async function checksumInside(store: BackupStorage, name: string, onError: OnError): Promise<number | undefined> {
  const segment = parseArchivedSegmentName(name);
  if (segment === null || segment.isEncrypted) return undefined;
  const reader = new ArchivedSegmentReader(segment);
  try {
    for await (const chunk of store.read(segment.name)) {
      reader.add(chunk);
      if (reader.head !== null) break;
    }
  } catch (error) {
    // The verifier reports a damaged file.
    if (!(error instanceof SegmentFormatError)) onError(error);
  }
  return reader.head?.checksum;
}

/** The intact metadata of the cluster's backups, each assigned to its history. */
async function readNotes(
  store: BackupStorage,
  clusterId: string,
  onError: OnError,
): Promise<readonly BackupMetadata[]> {
  const failures = new Map<string, Error>();
  const backups = await listValidBackups(store, clusterId, { failures });
  for (const error of failures.values()) onError(error);
  return withHistoryIds({ backups, pieces: [] }).backups;
}

/** Reads the other backups' metadata only if it is needed. */
export async function withHistoryId(
  store: BackupStorage,
  note: BackupMetadata,
  onError: OnError = () => undefined,
): Promise<BackupMetadata> {
  if (!mayLackHistoryId(note)) return note;
  return (await readNotes(store, note.clusterId, onError)).find(({ name }) => name === note.name) ?? note;
}

async function newestNoteOf(
  store: BackupStorage,
  { generationId, skipsUnreadable }: Order,
  onError: OnError,
): Promise<BackupMetadata | null> {
  const there = backupsWithMetadata(await store.names(), parseGenerationId(generationId).clusterId).filter(
    ({ isThere }) => isThere,
  );
  for (const [age, { name }] of backupsNewestFirst(there, Date.now()).slice(0, NOTES_TRIED).entries()) {
    const note = await readBackupMetadata(store, name).catch((error: unknown) => {
      // An older backup may be unreadable because it was moved to archival storage.
      if (age === 0 && !skipsUnreadable) throw error;
      onError(error);
    });
    if (note && generationOfBackup(note) === generationId && note.slot !== undefined)
      return withHistoryId(store, note, onError);
  }
  return null;
}
