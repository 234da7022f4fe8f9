/** Chooses the backup and the segments that cover some revisions of one generation, or explains why none do. */
import { segmentChainAfter } from '../../../../../cluster-node/shared/contract/services/periods.ts';
import { formatZonedTime } from '../../../../shared/times.ts';
import { FailureError, type FailureFacts } from '../../../state/failures/failure.ts';
import type { StoredArchive } from '../../../changes/generations/restore/point-in-time/find-store.ts';
import {
  type ArchivePosition,
  positionOfBackup,
  positionOfSegment,
  archivePositionsOf,
} from '../../../changes/generations/restore/point-in-time/pure/replay-plan.ts';
import {
  type ArchiveFileDefect,
  describeArchiveFileDefect,
} from '../../../changes/generations/restore/point-in-time/refusals.ts';

/** The keys must be readable at these revisions, both inclusive. */
export interface RevisionRange {
  readonly from: number;
  readonly upTo: number;
  /** Replay all later segments too, so that little is left to read from the nodes. */
  readonly isToEnd?: boolean;
}

/** The files of the cluster's current generation and history. */
export interface ArchivedFiles extends StoredArchive {
  readonly hasEarlierGeneration: boolean;
}

/** The archive lacks some revisions. */
export class ArchiveGap extends FailureError {
  /** The last archived position before the gap. null: the archive has nothing older. */
  readonly before: ArchivePosition | null;

  constructor(facts: Pick<FailureFacts, 'message' | 'nextStep'>, before: ArchivePosition | null) {
    super({ kind: 'noSuchRevision', ...facts, remedies: [{ kind: 'readRunbook', runbook: 'keys-deleted' }] });
    this.before = before;
  }
}

const inOrder = ({ backups }: StoredArchive) => backups.toSorted((a, b) => (a.slot ?? 0) - (b.slot ?? 0));

/**
 * Prefers the last backup at or before `from`. Falls back on later backups, because a backup also contains the history
 * that was not yet compacted when it was taken.
 */
export function replayPlanCovering({ from, upTo, isToEnd }: RevisionRange, usable: StoredArchive) {
  const backups = inOrder(usable);
  const base = backups.findLastIndex(({ revision }) => revision <= from);
  for (const backup of backups.slice(Math.max(base, 0))) {
    const segments = segmentChainAfter(backup, usable.pieces).filter(
      ({ firstSlot, lastSlot }) => firstSlot <= lastSlot,
    );
    const needed = [backup, ...segments].findIndex(({ revision }) => revision >= upTo);
    // Include one more segment, for the writes that were in flight when the last needed segment ended.
    if (needed !== -1) return { backup, pieces: isToEnd ? segments : segments.slice(0, needed + 1) };
  }
  return null;
}

/** `usable` is `all` without the files in `flaws`. */
export function findArchiveGap(
  { from, upTo }: RevisionRange,
  { all, usable, flaws }: { all: ArchivedFiles; usable: StoredArchive; flaws: readonly ArchiveFileDefect[] },
): ArchiveGap {
  const backups = inOrder(usable);
  const base = backups.findLast(({ revision }) => revision <= from);
  const last = base && segmentChainAfter(base, usable.pieces).at(-1);
  const before = last ? positionOfSegment(last) : base ? positionOfBackup(base) : null;
  const next = backups.find(({ revision }) => revision > (before?.revision ?? 0));
  const archive = `The archived log of ${all.clusterName} in ${all.location}`;
  const gap = (message: string, nextStep: string) => {
    const causes = [...flaws.map((flaw) => `Cause: ${describeArchiveFileDefect(flaw)}.`), ...all.unknown];
    return new ArchiveGap({ message: [message, ...causes].join(' '), nextStep }, before);
  };
  if (before === null) {
    const start = next ? `begins with the backup at ${describe(positionOfBackup(next))}` : 'has no usable backup';
    if (!all.hasEarlierGeneration)
      return gap(`${archive} ${start}. Earlier changes are unknown.`, 'Choose a later time or revision.');
    return gap(
      `${archive} ${start} for the current generation. Changes from before the cluster was restored or recovered belong to another generation, and were not read.`,
      'To get keys of that generation, use point-in-time restore to create a new cluster, and export them from it.',
    );
  }
  if (isArchiveBehind(all, upTo) && archivePositionsOf(all).at(-1)?.revision === before.revision)
    return gap(
      `${archive} ends at ${describe(before)}. The changes from there to revision ${upTo} are not archived, so they are unknown.`,
      "Check log archiving in the cluster's status, and try again when it has caught up.",
    );
  const end = next ? ` The next backup is at ${describe(positionOfBackup(next))}.` : '';
  return gap(
    `${archive} has a gap after ${describe(before)}, and the changes in it are unknown.${end}`,
    'Put the missing files back, or choose a time outside the gap. An undo cannot cross a gap: export the keys at a revision before it, and import them.',
  );
}

export const isArchiveBehind = (all: StoredArchive, revision: number): boolean =>
  [...all.backups, ...all.pieces].every((file) => file.revision < revision);

const describe = ({ revision, atUnixMs }: ArchivePosition) => `revision ${revision} (${formatZonedTime(atUnixMs)})`;
