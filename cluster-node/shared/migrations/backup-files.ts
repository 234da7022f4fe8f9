/** Backups and archived segments whose metadata lacks what later releases have added. */
import type { BackupMetadata } from '../contract/services/backups.ts';
import {
  type ArchiveFiles,
  type BackupLineage,
  historyForksIn,
  historyStartUnixMs,
} from '../contract/services/histories.ts';
import type { ArchivedSegment } from '../contract/services/segments.ts';

/**
 * Assigns each file to its history. Nodes before 0.6.0 know no histories. After a downgrade they wrote the generation's
 * ID again, so such a file belongs to the history that was current when it was written.
 */
export function withHistoryIds<B extends BackupLineage, P extends ArchivedSegment>(
  files: ArchiveFiles<B, P>,
): ArchiveFiles<B, P> {
  const forks = [...historyForksIn(files.backups)];
  const forkBefore = (writtenId: string | undefined, unixMs: number) =>
    forks.findLast(
      ([historyId, { generationId, discarded }]) =>
        generationId === writtenId && unixMs > Math.max(historyStartUnixMs(historyId), discarded.untilUnixMs),
    );
  return {
    backups: files.backups.map((one) => {
      const found = forkBefore(one.generationId, one.createdAtUnixMs);
      return found ? { ...one, generationId: found[0], fork: found[1] } : one;
    }),
    pieces: files.pieces.map((one) => {
      const found = forkBefore(one.generationId, one.untilUnixMs);
      return found ? { ...one, generationId: found[0] } : one;
    }),
  };
}

/** Whether `withHistoryIds` needs the other backups to place this one. Checksums and histories both came with 0.6.0. */
export const mayLackHistoryId = ({ checksum }: BackupMetadata): boolean => checksum === undefined;

/**
 * Metadata before 0.5.0 may record neither keys nor generation. The current ones are assumed, except that a plain backup
 * has no keys. The verifier requests a replacement for such a backup at the destination.
 */
export function backupOriginOf(
  note: BackupMetadata,
  current: { readonly keyId: string; readonly generationId: string | undefined },
): typeof current {
  return {
    keyId: note.keyId ?? (note.isEncrypted ? current.keyId : 'none'),
    generationId: note.generationId ?? current.generationId,
  };
}
