/** Connects the archiver to a running node: its log, its disk, the other members and the sender. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { PaxosEntry } from '../../shared/contract/cluster/peer.ts';
import type { BackupJobOf, DestinationWithLogin } from '../../shared/contract/services/backup-jobs.ts';
import { comparePointsWithLog } from '../../shared/contract/services/histories.ts';
import type { LogPoint, ArchiverState } from '../../shared/contract/services/archiving.ts';
import { type ArchivedSegmentHeader, ArchivedSegmentWriter } from '../../shared/formats/segment-format.ts';
import { EntryDamagedError } from '../../storage/errors.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import { findArchiveResumePoints, type ArchiveHistoryDeps } from './archive-history.ts';
import { type BackupJobLimits, backupJobTimeoutError } from './run-job.ts';
import { sendToBackupDestination } from './sender.ts';
import { type SegmentBoundary, LogArchiver, type LogArchiverDeps } from './archiver.ts';

/** The archiver's access to the running node's log. */
export interface ArchiverLogSource extends Pick<LogArchiverDeps, 'nowUnixMs' | 'tell' | 'cut'> {
  /** What this node has applied, without asking a quorum. */
  readonly applied: () => Promise<Omit<SegmentBoundary, 'untilUnixMs'>>;
  /** A majority has confirmed this node's log. */
  readonly isAgreed: () => boolean;
  readonly log: Pick<NodeStorage, 'firstSlot' | 'bytesBetween' | 'readEntries'>;
  readonly standing: () => Pick<ArchiverState, 'leads' | 'isAble'> & { readonly appliedUpTo: number };
  /** Requests that the log be kept from `fromSlot` on, up to `mostBytes`. null: nothing is needed. */
  readonly keep: (retention: { readonly fromSlot: number; readonly mostBytes: number } | null) => void;
  /** The bytes of log that are kept only for archiving. */
  readonly keptBytes: () => number;
}

export interface ArchiverDeps
  extends ArchiverLogSource,
    Pick<LogArchiverDeps, 'self' | 'duties' | 'peers' | 'onFailure'> {
  readonly history: ArchiveHistoryDeps;
  readonly sentUnixMs: () => number;
  /** Free disk space beyond what the log and a new backup need. */
  readonly spareBytes: () => Promise<number>;
  /** Builds a job's settings from the current duties. The signal aborts the job when the duties change. */
  readonly prepare: (bytes: number) => Promise<{
    readonly job: Pick<BackupJobOf<'sendPiece'>, 'folder' | 'keepFreeBytes' | 'recipients'> & {
      readonly store: DestinationWithLogin;
    };
    readonly limits: BackupJobLimits;
    readonly onWritten: (point: LogPoint) => void;
  }>;
}

export const MAX_UNARCHIVED_BYTES = 2 ** 30;
const MEASURE_INTERVAL_MS = 5000;
/** Reading this many bytes takes the node about a millisecond. */
const READ_BYTES = 256 * 1024;
/** The log records a slot as decided shortly after the slot is applied. */
const DECIDED = { lookEveryMs: 50, withinMs: 10_000 };

/** The whole stop must fit into the ten seconds that a service manager waits, and into half of `NODE_STOP_LOCK_TTL_MS`. */
const TAIL_MS = 5000;
const CONFIRM_MS = 200;
/** A peer reports within a second of connecting. */
const NEWCOMER = { lookEveryMs: 50, withinMs: 2000 };

/**
 * Call this when a node begins to stop, and the returned function when it has answered its last client. That archives every
 * write that the node has acknowledged, or rejects with the reason.
 */
export function prepareFinalSegment(log: ArchiverLogSource, archiver: LogArchiver): () => Promise<void> {
  // Check the log and confirm a cut now. That may be impossible later, because the other nodes may be stopping too.
  const wasAgreed = log.isAgreed();
  const confirmed = log.cut().then(
    ({ untilUnixMs }) => untilUnixMs,
    () => 0,
  );
  const send = async () => {
    const untilUnixMs = await Promise.race([confirmed, sleep(CONFIRM_MS, 0)]);
    for (let ms = 0; archiver.awaitsNewcomer && ms < NEWCOMER.withinMs; ms += NEWCOMER.lookEveryMs)
      await sleep(NEWCOMER.lookEveryMs);
    if (wasAgreed || log.isAgreed()) await archiver.sendTail({ ...(await log.applied()), untilUnixMs });
  };
  const giveUp = () => sleep(TAIL_MS, null, { ref: false }).then(() => Promise.reject(backupJobTimeoutError(TAIL_MS)));
  return () => Promise.race([send(), giveUp()]);
}

export function createArchiver(deps: ArchiverDeps): LogArchiver {
  const { log, history } = deps;
  let damagedSlot = 0;
  let mostBytes = MAX_UNARCHIVED_BYTES;
  let measureAtMs = 0;
  const firstSlot = () => Math.max(log.firstSlot, damagedSlot + 1);
  const measure = async () => {
    measureAtMs = Number.POSITIVE_INFINITY;
    // Use half of the space, so that the backups on this host keep room too.
    const roomBytes = ((await deps.spareBytes().catch(() => 0)) + deps.keptBytes()) / 2;
    mostBytes = Math.min(MAX_UNARCHIVED_BYTES, roomBytes);
    measureAtMs = performance.now() + MEASURE_INTERVAL_MS;
  };
  async function* bytesOf(head: ArchivedSegmentHeader) {
    try {
      yield* encodeArchivedSegment(head, log);
    } catch (error) {
      // Remember the damaged slot. Another node sends that part of the log, or a backup covers it.
      if (error instanceof EntryDamagedError) damagedSlot = error.slot;
      throw error;
    }
  }
  const send = async (after: LogPoint, cut: SegmentBoundary, isFirst: boolean) => {
    const { slot: lastSlot, ...rest } = cut;
    const [from, historyId] = [after.slot + 1, after.historyId ?? history.generationId];
    const head = { ...rest, generationId: historyId, firstSlot: from, lastSlot };
    // `after` may come from another node's listing of the archive, and that node's log may differ from this node's.
    if (lastSlot < after.slot || comparePointsWithLog([after], history.log()) === 'differs')
      throw new Error(`the archive ends at slot ${after.slot} of a history that this cluster does not have`);
    const link = { before: after.checksum, after: cut.checksum };
    const { job, limits, onWritten } = await deps.prepare(log.bytesBetween(from, lastSlot));
    await sendToBackupDestination(
      { ...job, kind: 'sendPiece', piece: head, isFirst, link, sentBy: deps.self.memberSlot },
      limits,
      bytesOf(head),
    );
    onWritten({ ...cut, historyId });
  };
  // Until the duties are read, the whole log may be needed.
  deps.keep({ fromSlot: 1, mostBytes });
  return new LogArchiver({
    ...deps,
    nowMs: () => performance.now(),
    standing: () => ({ ...deps.standing(), firstSlot: firstSlot(), sentUnixMs: deps.sentUnixMs() }),
    bytesAfter: (slot) => log.bytesBetween(Math.max(slot + 1, log.firstSlot), deps.standing().appliedUpTo),
    // A stopping node may have no quorum left, so it skips the catch-up. If the archive seems to differ, the node leaves it
    // alone.
    list: (sinceUnixMs, options) =>
      findArchiveResumePoints(
        options?.isStopping ? { ...history, catchUp: async () => undefined } : history,
        sinceUnixMs,
      ),
    send,
    keepFrom: (fromSlot) => {
      if (fromSlot !== null && performance.now() >= measureAtMs) void measure();
      deps.keep(fromSlot === null ? null : { fromSlot, mostBytes });
    },
  });
}

/** A chunk is valid until the next is requested. Throws what reading the log throws. */
export async function* encodeArchivedSegment(
  head: ArchivedSegmentHeader,
  log: Pick<NodeStorage, 'readEntries'>,
): AsyncIterable<Uint8Array> {
  const writer = new ArchivedSegmentWriter(head);
  const memory = Buffer.allocUnsafeSlow(READ_BYTES);
  const read = async (slot: number): Promise<PaxosEntry[]> => {
    for (let waitedMs = 0; waitedMs < DECIDED.withinMs; waitedMs += DECIDED.lookEveryMs) {
      const entries = await log.readEntries(slot, READ_BYTES, memory);
      if (entries.length > 0) return entries.slice(0, head.lastSlot + 1 - slot);
      await sleep(DECIDED.lookEveryMs);
    }
    throw new Error(`its disk does not have slot ${slot} yet`);
  };
  yield writer.start;
  for (let slot = head.firstSlot; slot <= head.lastSlot;) {
    const entries = await read(slot);
    slot += entries.length;
    yield writer.add(entries);
  }
}
