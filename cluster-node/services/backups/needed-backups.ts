/**
 * Finds the backups that point-in-time restores need, whatever their age. A restore replays segments on a backup of the
 * same history, its *base*. So a backup may go only if the archived log leads past it from an earlier base.
 */
import type { BackupMetadata } from '../../shared/contract/services/backups.ts';
import {
  type ArchiveFiles,
  beginsHistory,
  segmentContradictsPoint,
  withPreForkFiles,
} from '../../shared/contract/services/histories.ts';
import { segmentChainAfter } from '../../shared/contract/services/periods.ts';
import { type ChecksummedSegment, isUnverifiedSegment } from '../../shared/contract/services/segments.ts';

interface Expiry {
  /** The names of the backups that the retention policy does not keep. */
  readonly expired: ReadonlySet<string>;
  /** The time of the oldest backup that it keeps. No earlier point needs to stay restorable. */
  readonly sinceUnixMs: number;
}

/** A backup, and the chain of segments that continues it. */
interface Base {
  readonly backup: BackupMetadata;
  readonly end: ChecksummedSegment | undefined;
  /** The chain's segments whose checksums are known. */
  readonly linked: readonly ChecksummedSegment[];
}

/** Returns the names of the backups that must stay. Pure. */
export function neededBackups(files: ArchiveFiles<BackupMetadata, ChecksummedSegment>, expiry: Expiry): Set<string> {
  const { backups, pieces } = withPreForkFiles(files);
  const segmentsOf = Map.groupBy(pieces, ({ generationId }) => generationId);
  const needed = [...Map.groupBy(backups, ({ generationId }) => generationId)].flatMap(([historyId, own]) =>
    historyId === undefined ? [] : neededInHistory({ backups: own, pieces: segmentsOf.get(historyId) ?? [] }, expiry),
  );
  return new Set(needed.map(({ name }) => name));
}

function neededInHistory(
  { backups, pieces }: ArchiveFiles<BackupMetadata, ChecksummedSegment>,
  { expired, sinceUnixMs }: Expiry,
): BackupMetadata[] {
  const baseOf = (backup: BackupMetadata): Base => {
    const chain = segmentChainAfter(backup, pieces);
    return { backup, end: chain.at(-1), linked: chain.filter(({ link }) => link !== undefined) };
  };
  const sorted = backups.toSorted((a, b) => a.createdAtUnixMs - b.createdAtUnixMs);
  const bases: Base[] = [];
  // Histories can overlap, so the oldest retained backup may belong to another history than the log of its time.
  const earlier = sorted.findLast(({ createdAtUnixMs }) => createdAtUnixMs <= sinceUnixMs);
  const first = earlier && baseOf(earlier);
  if (first && (first.end?.untilUnixMs ?? 0) > sinceUnixMs) bases.push(first);
  for (const [at, backup] of sorted.entries()) {
    if (backup.createdAtUnixMs < sinceUnixMs || backup === bases.at(-1)?.backup) continue;
    const [base, next] = [bases.at(-1), sorted[at + 1]];
    const mayGo = base !== undefined && expired.has(backup.name) && !beginsHistory(backup);
    if (mayGo && leadsPast(base, backup)) continue;
    const own = baseOf(backup);
    // A backup without a log around it is an ordinary backup, which expires.
    if (!mayGo || own.end !== undefined || endsPeriod(backup, { base, next })) bases.push(own);
  }
  return bases.map(({ backup }) => backup);
}

/** Whether a restore from the base reaches all that one from the backup does, with the same key and as reliably. */
function leadsPast({ backup: start, end, linked }: Base, backup: BackupMetadata): boolean {
  const { slot = Infinity, createdAtUnixMs, keyId, isRepair } = backup;
  if (end === undefined || end.lastSlot < slot || end.untilUnixMs < createdAtUnixMs) return false;
  const isInDoubt = (segment: ChecksummedSegment) =>
    segmentContradictsPoint(segment, backup) ||
    (isUnverifiedSegment(segment) && segment.firstSlot > (start.slot ?? 0) && segment.firstSlot <= slot);
  return keyId === start.keyId && !isRepair && !linked.some(isInDoubt);
}

/** Whether the backup is the last of its history, or the last proof that nothing was written after the log's end. */
function endsPeriod(
  { slot }: BackupMetadata,
  { base, next }: { base: Base; next: BackupMetadata | undefined },
): boolean {
  return next === undefined || (slot === base.end?.lastSlot && slot !== next.slot);
}
