/** Finds how far the destination alone can restore, as this host sees it and with the current keys. */

import { parseGenerationId } from '../../shared/contract/cluster/generation.ts';
import type { BackupJobOf } from '../../shared/contract/services/backup-jobs.ts';
import { type BackupMetadata, backupCopyMismatch } from '../../shared/contract/services/backups.ts';
import { segmentContradictsPoint, generationOfBackup } from '../../shared/contract/services/histories.ts';
import { segmentChainAfter } from '../../shared/contract/services/periods.ts';
import {
  type NamedArchivedSegment,
  archivedSegmentFolderOf,
  segmentNamePrefix,
  parseArchivedSegmentName,
} from '../../shared/contract/services/segments.ts';
import type { BackupChain, BackupChainCheck } from '../../shared/contract/services/verification.ts';
import type { SegmentReceipt } from '../../shared/formats/receipt-name.ts';
import { withHistoryIds } from '../../shared/migrations/backup-files.ts';
import { logPointOfBackup } from './archive-history.ts';
import { withHistoryId, MAX_COMPARED_LOG_POINTS, logPointOfSegment } from './archive-points.ts';
import { MAX_ARCHIVE_CLOCK_SKEW_MS, StreamChecksum } from './segment-jobs.ts';
import { listSegmentReceipts } from './receipts.ts';
import { backupsNewestFirst } from './retention.ts';
import { backupsWithMetadata, type BackupStorage, sizeAndDigestOf, readBackupMetadata } from './store.ts';

type Order = Pick<BackupJobOf<'checkChain'>, 'generationId' | 'keyId' | 'known'>;

type Intact = Extract<BackupChainCheck, { kind: 'intact' }>;

interface Flaw {
  readonly kind: 'broken' | 'outdated';
  readonly reason: string;
}

const broken = (reason: string): Flaw => ({ kind: 'broken', reason });
const outdated = (reason: string): Flaw => ({ kind: 'outdated', reason });

/** Rejects if the destination or a file in it cannot be read. */
export async function checkBackupChain(store: BackupStorage, order: Order): Promise<BackupChainCheck> {
  const noted = backupsWithMetadata(await store.names(), parseGenerationId(order.generationId).clusterId);
  const [newest] = backupsNewestFirst(noted, Date.now());
  if (newest === undefined) return { kind: 'empty' };
  const note = newest.isThere ? await readBackupMetadata(store, newest.name) : null;
  const known = order.known?.backup === newest.name ? order.known : null;
  const found =
    note?.name === newest.name
      ? await checkBackup(store, await withHistoryId(store, note), { ...order, known })
      : broken(`${newest.name} is missing, or its metadata file is damaged`);
  return found.kind === 'intact' ? found : { ...found, backupAtUnixMs: newest.createdAtUnixMs };
}

async function checkBackup(store: BackupStorage, note: BackupMetadata, order: Order): Promise<Intact | Flaw> {
  const { name, slot, revision, sentBy, fork } = note;
  if (slot === undefined || sentBy === undefined) return outdated('the metadata of the newest backup is incomplete');
  if (generationOfBackup(note) !== order.generationId)
    return outdated('the newest backup is from before the last restore or recovery');
  if (note.keyId !== order.keyId) return outdated('the newest backup was made before the encryption keys changed');
  const start = { backup: name, end: logPointOfBackup(note), lastWriter: sentBy, fork };
  if (order.known === null) {
    // Check sizes and permissions first, so that a persistent problem with them does not cost a download at each retry.
    const all = { ...start, end: { slot: Infinity, revision, untilUnixMs: Infinity } };
    const listed = await checkLog(store, { note, start }, { ...order, known: all });
    if (listed.kind !== 'intact') return listed;
  }
  if (order.known === null || (await store.bytesOf(name)) !== note.fileBytes) {
    const flaw = backupCopyMismatch(await sizeAndDigestOf(store.read(name)), note);
    if (flaw !== null) return broken(`${name} cannot be restored, because ${flaw}`);
  }
  return checkLog(store, { note, start }, order);
}

async function checkLog(
  store: BackupStorage,
  { note, start }: { note: BackupMetadata; start: BackupChain },
  order: Order,
): Promise<Intact | Flaw> {
  const { clusterId } = note;
  const unixMs = Math.max(0, note.createdAtUnixMs - MAX_ARCHIVE_CLOCK_SKEW_MS);
  // List the segments before the receipts, because a receipt is written before its segment.
  const names = await store.namesIn(archivedSegmentFolderOf(clusterId), {
    after: segmentNamePrefix(clusterId, unixMs),
  });
  const receipts = Map.groupBy(await listSegmentReceipts(store, clusterId, unixMs), ({ name }) => name);
  const named = names.flatMap((name) => parseArchivedSegmentName(name) ?? []);
  const segments = withHistoryIds({ backups: [note], pieces: named }).pieces.filter(
    (one) => one.generationId === note.generationId,
  );
  let chain = start;
  let isJoined = start.end.checksum !== undefined;
  const points = [start.end];
  for (const piece of segmentChainAfter(note, segments)) {
    const found = await checkSegment(store, { piece, receipts: receipts.get(piece.name) ?? [] }, order);
    if ('kind' in found) return found;
    const { before, after } = found.link ?? {};
    if (found.link && segmentContradictsPoint({ ...piece, link: found.link }, chain.end))
      return broken(`${piece.name} does not continue the file before it: their running checksums differ`);
    // A sender records `before` only after it has found the previous file's end in its own log.
    isJoined &&= before !== undefined;
    chain = { ...chain, end: logPointOfSegment(piece, after), lastWriter: found.sentBy };
    points.push(chain.end);
  }
  const { slot, revision } = chain.end;
  return segments.some(({ lastSlot }) => lastSlot > slot)
    ? broken(`the archived log has a gap after revision ${revision}`)
    : { kind: 'intact', chain, points: points.slice(-MAX_COMPARED_LOG_POINTS), isJoined };
}

/** A segment that was sent twice has two receipts. Returns the receipt that matches. */
async function checkSegment(
  store: BackupStorage,
  { piece, receipts }: { piece: NamedArchivedSegment; receipts: readonly SegmentReceipt[] },
  { keyId, known }: Order,
): Promise<SegmentReceipt | Flaw> {
  const { name, lastSlot, untilUnixMs } = piece;
  if (receipts.length === 0) return outdated('a segment of the archived log has no receipt');
  const bytes = await store.bytesOf(name);
  let matching = receipts.filter((one) => one.bytes === bytes);
  if (matching.length === 0) return broken(`${name} has ${bytes} bytes instead of ${receipts[0]?.bytes}`);
  const wasRead = known !== null && lastSlot <= known.end.slot && untilUnixMs <= known.end.untilUnixMs;
  if (!wasRead || new Set(matching.map(({ crc }) => crc)).size > 1) {
    const read = new StreamChecksum();
    for await (const chunk of store.read(name)) read.add(chunk);
    matching = matching.filter(({ crc }) => crc === read.crc);
  }
  const receipt =
    matching.find(({ link }) => link?.before !== undefined) ??
    matching.find(({ link }) => link !== undefined) ??
    matching[0];
  if (receipt === undefined) return broken(`${name} is damaged`);
  return receipt.keyId === keyId
    ? receipt
    : outdated('a segment of the archived log was made before the encryption keys changed');
}
