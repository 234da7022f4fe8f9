/**
 * A generation's log *forks* when its nodes return to an earlier state of their disks, and then decide other values for slots
 * that are archived already. The destination keeps each *history* apart, as PostgreSQL does with timelines. A history's ID
 * takes the place of the generation's ID in its files.
 * The first history of a generation has the generation's ID.
 */
import * as z from 'zod';
import { generationIdSchema, parseGenerationId } from '../cluster/generation.ts';
import type { ChecksummedSegment, ArchivedSegment } from './segments.ts';
import { type LogPoint, logPointSchema } from './archiving.ts';

/** Every backup of a later history has this in its metadata at the destination. */
export const historyForkSchema = z.object({
  generationId: generationIdSchema,
  /** The last archived point that is known to be part of this history too. null: none was found. */
  shared: logPointSchema.nullable(),
  /** The end of the history that this one has replaced. */
  discarded: logPointSchema,
});
export type HistoryFork = z.infer<typeof historyForkSchema>;

export interface BackupLineage {
  readonly createdAtUnixMs: number;
  readonly slot?: number | undefined;
  readonly generationId?: string | undefined;
  readonly fork?: HistoryFork | undefined;
}

/** A later history is named after the time of its first backup. */
export function historyIdOf(generationId: string, firstBackupUnixMs: number): string {
  const { clusterId, number } = parseGenerationId(generationId);
  return `${clusterId}/${number}/${firstBackupUnixMs}`;
}

/** The time of the first backup of a later history. */
export const historyStartUnixMs = (historyId: string): number => parseGenerationId(historyId).startedAtUnixMs;

export function beginsHistory({ fork, generationId = '', createdAtUnixMs }: BackupLineage): boolean {
  return fork !== undefined && historyStartUnixMs(generationId) === createdAtUnixMs;
}

export const generationOfBackup = ({ generationId, fork }: BackupLineage) => fork?.generationId ?? generationId;

export function generationOfHistory(historyId: string, backups: readonly BackupLineage[]): string {
  return historyForksIn(backups).get(historyId)?.generationId ?? historyId;
}

export interface LocalLogChecksums {
  readonly appliedUpTo: number;
  /** null: the slot is not applied, or was applied too long ago. */
  checksumAt(slot: number): number | null;
}

export type ChecksumComparison = 'same' | 'differs' | 'unknown';

/**
 * Whether archived points are part of a node's log. A checksum covers all earlier slots, so a match at the furthest
 * point proves the other points. A node that is merely behind also gets `differs`.
 */
export function comparePointsWithLog(points: readonly LogPoint[], log: LocalLogChecksums): ChecksumComparison {
  const compare = ({ slot, checksum }: LogPoint): ChecksumComparison => {
    if (slot > log.appliedUpTo) return 'differs';
    const own = log.checksumAt(slot);
    if (own === null || checksum === undefined) return 'unknown';
    return own === checksum ? 'same' : 'differs';
  };
  if (points.some((point) => compare(point) === 'differs')) return 'differs';
  const furthest = points.toSorted(compareLogPoints).at(-1);
  return furthest === undefined ? 'same' : compare(furthest);
}

/** Orders two points. Slot numbers cannot be compared between different histories. */
export function compareLogPoints(a: LogPoint, b: LogPoint): number {
  const isSameHistory = a.historyId === undefined || b.historyId === undefined || a.historyId === b.historyId;
  return (isSameHistory ? a.slot - b.slot : 0) || a.untilUnixMs - b.untilUnixMs;
}

/** The keys are history IDs, oldest first. */
export function historyForksIn(backups: readonly BackupLineage[]): Map<string, HistoryFork> {
  const forks = backups.flatMap(({ generationId, fork }) =>
    generationId && fork ? [[generationId, fork] as const] : [],
  );
  return new Map(forks.sort(([a], [b]) => historyStartUnixMs(a) - historyStartUnixMs(b)));
}

/** A cluster never returns to a history that it has left, so the current one is the one that began last. */
export function currentHistoryIdOf(generationId: string, backups: readonly BackupLineage[]): string {
  return [...historyForksIn(backups)].findLast(([, fork]) => fork.generationId === generationId)?.[0] ?? generationId;
}

export interface ArchiveFiles<B, P> {
  readonly backups: readonly B[];
  readonly pieces: readonly P[];
}

/** Whether the segment has a different checksum at the point's slot. If so, they belong to different histories. */
export function segmentContradictsPoint(
  { firstSlot, lastSlot, link }: ChecksummedSegment,
  { slot, checksum }: { readonly slot?: number | undefined; readonly checksum?: number | undefined },
): boolean {
  const own = slot === firstSlot - 1 ? link?.before : slot === lastSlot ? link?.after : undefined;
  return own !== undefined && checksum !== undefined && own !== checksum;
}

/** Finds the pairs of segments in which one contradicts the final checksum of the other. */
export function conflictingSegments<P extends ChecksummedSegment>(segments: readonly P[]): { ended: P; next: P }[] {
  const linked = segments.filter(({ link }) => link !== undefined);
  const byEnd = Map.groupBy(linked, ({ generationId, lastSlot }) => `${generationId} ${lastSlot}`);
  return linked.flatMap((next) => {
    const ended = byEnd
      .get(`${next.generationId} ${next.firstSlot - 1}`)
      ?.find(({ lastSlot, link }) => segmentContradictsPoint(next, { slot: lastSlot, checksum: link?.after }));
    return ended ? { ended, next } : [];
  });
}

/** The IDs of the discarded histories, each with the last point that the current history is known to share with it. */
export function discardedHistories(backups: readonly BackupLineage[]): Map<string, LogPoint | null> {
  const forks = historyForksIn(backups);
  const discarded = new Map<string, LogPoint | null>();
  for (const [historyId, { generationId }] of forks) discarded.set(generationId, null).set(historyId, null);
  for (const generationId of new Set([...forks.values()].map((fork) => fork.generationId))) {
    const current = currentHistoryIdOf(generationId, backups);
    discarded.delete(current);
    let [shared, earliest] = [forks.get(current)?.shared, null as LogPoint | null];
    while (shared?.historyId !== undefined && discarded.get(shared.historyId) === null) {
      if (earliest === null || shared.slot < earliest.slot) earliest = shared;
      discarded.set(shared.historyId, earliest);
      shared = forks.get(shared.historyId)?.shared;
    }
  }
  return discarded;
}

/** Whether the cluster has discarded this slot of a history. `discarded` is the result of `discardedHistories`. */
export function isSlotDiscarded(
  { generationId = '', slot = 0 }: Pick<BackupLineage, 'generationId' | 'slot'>,
  discarded: ReadonlyMap<string, LogPoint | null>,
): boolean {
  return discarded.has(generationId) && slot > (discarded.get(generationId)?.slot ?? -1);
}

/** Lists the files from before a fork once more, as files of the later history. Each history is then complete by itself. */
export function withPreForkFiles<B extends BackupLineage, P extends ArchivedSegment>(
  files: ArchiveFiles<B, P>,
): ArchiveFiles<B, P> {
  let { backups, pieces } = files;
  for (const [generationId, fork] of historyForksIn(backups)) {
    const { shared } = fork;
    if (shared === null) continue;
    const isShared = (historyId: string | undefined, slot = Infinity) =>
      historyId === shared.historyId && slot <= shared.slot;
    backups = backups.concat(
      backups.filter((one) => isShared(one.generationId, one.slot)).map((one) => ({ ...one, generationId, fork })),
    );
    pieces = pieces.concat(
      pieces.filter((one) => isShared(one.generationId, one.lastSlot)).map((one) => ({ ...one, generationId })),
    );
  }
  return { backups, pieces };
}
