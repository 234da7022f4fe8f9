/** The jobs that write and prune archived segments at a backup destination. */
import { crc32 } from 'node:zlib';
import { parseGenerationId } from '../../shared/contract/cluster/generation.ts';
import type { BackupMetadata, ParsedBackupName } from '../../shared/contract/services/backups.ts';
import { conflictingSegments, generationOfBackup } from '../../shared/contract/services/histories.ts';
import {
  isUnverifiedSegment,
  type NamedArchivedSegment,
  archivedSegmentFolderOf,
  segmentNamePrefix,
  parseArchivedSegmentName,
} from '../../shared/contract/services/segments.ts';
import { type SegmentReceipt, segmentReceiptName, withSegmentChecksums } from '../../shared/formats/receipt-name.ts';
import { withHistoryIds } from '../../shared/migrations/backup-files.ts';
import { finalFileNameOf } from './folder-store.ts';
import { neededBackups } from './needed-backups.ts';
import { listSegmentReceipts } from './receipts.ts';
import { backupsNewestFirst } from './retention.ts';
import { type ByteChunks, type BackupStorage, readBackupMetadata } from './store.ts';

/** Segments and backups are dated by different clocks. */
export const MAX_ARCHIVE_CLOCK_SKEW_MS = 600_000;
const REMOVED_AT_ONCE = 16;
/** Segments that remain after this time are pruned after the next backup. */
export const MAX_SEGMENT_PRUNING_MS = 120_000;

interface SegmentOrder {
  readonly name: string;
  readonly sender: Pick<SegmentReceipt, 'sentBy' | 'keyId' | 'link'>;
}

/** Writes a segment and reads it back. It compares a CRC-32, because SHA-256 would be half of the job's work. */
export async function putArchivedSegment(
  store: BackupStorage,
  { name, sender }: SegmentOrder,
  bytes: ByteChunks,
): Promise<void> {
  const [sent, read] = [new StreamChecksum(), new StreamChecksum()];
  async function* tallied() {
    for await (const chunk of bytes) yield sent.add(chunk);
    // Write the receipt first, so that a crash leaves no segment without a receipt.
    await store.write(segmentReceiptName({ name, ...sender, bytes: sent.bytes, crc: sent.crc }), []);
  }
  await store.write(name, tallied());
  for await (const chunk of store.read(name)) read.add(chunk);
  if (read.bytes === sent.bytes && read.crc === sent.crc) return;
  if (await matchesReceipt(store, name, read)) return;
  // A failure to delete the file must not hide the original error.
  await store.remove(name).catch(() => undefined);
  throw new Error(`${store.location} returned an archived segment that differs from the data written`);
}

/** Nodes that stop together may each write the same segment under one name, and encryption makes their bytes differ. */
async function matchesReceipt(store: BackupStorage, name: string, { bytes, crc }: StreamChecksum): Promise<boolean> {
  const segment = parseArchivedSegmentName(name);
  if (segment === null) return false;
  const { clusterId } = parseGenerationId(segment.generationId);
  const receipts = await listSegmentReceipts(store, clusterId, segment.untilUnixMs);
  return receipts.some((one) => one.name === name && one.bytes === bytes && one.crc === crc);
}

export class StreamChecksum {
  bytes = 0;
  crc = 0;

  add(chunk: Uint8Array): Uint8Array {
    // zlib may answer an empty buffer with its initial value.
    if (chunk.length > 0) this.crc = crc32(chunk, this.crc);
    this.bytes += chunk.length;
    return chunk;
  }
}

/** Also accepts the name of an unfinished file. */
export function segmentOfFileName(name: string): NamedArchivedSegment | null {
  return parseArchivedSegmentName(finalFileNameOf(name));
}

/**
 * Removes from `expired` the backups that keep a point since the oldest retained backup restorable. `backups` has all of
 * one cluster's backups at the destination, with their metadata if it could be read.
 */
export async function withoutNeededBackups(
  store: BackupStorage,
  { expired, backups }: { expired: ReadonlySet<string>; backups: readonly (BackupMetadata | ParsedBackupName)[] },
): Promise<Set<string>> {
  const sorted = backupsNewestFirst(backups, Infinity);
  const oldest = sorted.findLast(({ name }) => !expired.has(name));
  if (oldest === undefined || expired.size === 0) return new Set(expired);
  const { clusterId, createdAtUnixMs: sinceUnixMs } = oldest;
  const notes = sorted.filter((one) => 'revision' in one);
  // The archive may have years of segments, so list only those that can lead to an expired backup.
  const starts = [...Map.groupBy(notes, generationOfBackup).values()].flatMap((own) => {
    const at = own.findLastIndex(({ name }) => expired.has(name));
    return at === -1 ? [] : ((own[at + 1] ?? own[at])?.createdAtUnixMs ?? []);
  });
  const fromUnixMs = Math.max(0, Math.min(...starts) - MAX_ARCHIVE_CLOCK_SKEW_MS);
  const pieces = starts.length === 0 ? [] : await listSegmentsAfter(store, clusterId, fromUnixMs);
  const needed = neededBackups(withHistoryIds({ backups: notes, pieces }), { expired, sinceUnixMs });
  // Without its metadata, any backup may be a base.
  for (const one of sorted) if (!('revision' in one) && one.createdAtUnixMs > sinceUnixMs) needed.add(one.name);
  return new Set([...expired].filter((name) => !needed.has(name)));
}

async function listSegmentsAfter(store: BackupStorage, clusterId: string, unixMs: number) {
  const names = await store.namesIn(archivedSegmentFolderOf(clusterId), {
    after: segmentNamePrefix(clusterId, unixMs),
  });
  const segments = names.flatMap((name) => parseArchivedSegmentName(name) ?? []);
  return withSegmentChecksums(segments, await listSegmentReceipts(store, clusterId, unixMs));
}

/** Deletes the segments that lie entirely before the oldest retained backup. Returns the failure's reason, or null. */
export async function pruneArchivedSegments(store: BackupStorage, oldest: ParsedBackupName): Promise<string | null> {
  const { clusterId, createdAtUnixMs } = oldest;
  const untilMs = performance.now() + MAX_SEGMENT_PRUNING_MS;
  try {
    const names = await store.namesIn(archivedSegmentFolderOf(clusterId), {
      before: segmentNamePrefix(clusterId, createdAtUnixMs),
    });
    const note = names.length === 0 ? null : await readBackupMetadata(store, oldest.name).catch(() => null);
    // Compare slots instead of times where possible, because the clock that dated the backup may have been ahead.
    const isExpired = ({ generationId, lastSlot, untilUnixMs }: NamedArchivedSegment) =>
      generationId === note?.generationId
        ? lastSlot <= (note.slot ?? 0)
        : untilUnixMs < createdAtUnixMs - MAX_ARCHIVE_CLOCK_SKEW_MS;
    const expired = names.filter((name) => {
      const segment = segmentOfFileName(name);
      return segment !== null && isExpired(segment);
    });
    await removeUntil(store, expired, untilMs);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

/**
 * Deletes old receipts, because only the segments after the `previous` backup are still verified. A receipt that shows
 * a doubtful join between files is kept as long as its segment, because the restorable periods depend on it. Returns
 * why the deletion has failed, or null.
 */
export async function pruneSegmentReceipts(
  store: BackupStorage,
  { oldest, previous }: Record<'oldest' | 'previous', ParsedBackupName>,
): Promise<string | null> {
  const untilMs = performance.now() + MAX_SEGMENT_PRUNING_MS;
  try {
    const receipts = await listSegmentReceipts(store, previous.clusterId);
    const segments = withSegmentChecksums(
      receipts.flatMap(({ name }) => parseArchivedSegmentName(name) ?? []),
      receipts,
    );
    const contradicting = conflictingSegments(segments).flatMap(({ ended, next }) => [ended, next]);
    const doubtful = new Set([...segments.filter(isUnverifiedSegment), ...contradicting].map(({ name }) => name));
    const isExpired = ({ name }: SegmentReceipt) =>
      (parseArchivedSegmentName(name)?.untilUnixMs ?? Infinity) <
      (doubtful.has(name) ? oldest : previous).createdAtUnixMs - MAX_ARCHIVE_CLOCK_SKEW_MS;
    await removeUntil(store, receipts.filter(isExpired).map(segmentReceiptName), untilMs);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

async function removeUntil(store: BackupStorage, names: readonly string[], untilMs: number): Promise<void> {
  for (let at = 0; at < names.length && performance.now() < untilMs; at += REMOVED_AT_ONCE)
    await Promise.all(names.slice(at, at + REMOVED_AT_ONCE).map((name) => store.remove(name)));
}
