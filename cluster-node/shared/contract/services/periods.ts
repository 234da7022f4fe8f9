/** What a destination can restore: a backup, and every later point that an unbroken chain of segments reaches. */
import * as z from 'zod';
import { parseGenerationId } from '../cluster/generation.ts';
import type { BackupMetadata } from './backups.ts';
import {
  segmentContradictsPoint,
  discardedHistories,
  type HistoryFork,
  historyForksIn,
  generationOfHistory,
  withPreForkFiles,
} from './histories.ts';
import { isUnverifiedSegment, type ChecksummedSegment } from './segments.ts';
import type { LogPoint } from './archiving.ts';

const restorePointSchema = z.object({ atUnixMs: z.number(), revision: z.number() });
export type RestorePoint = z.infer<typeof restorePointSchema>;

/** The first whole second of a period that begins at this restore point. Earlier seconds cannot be restored. */
export const firstRestorableUnixMs = ({ atUnixMs }: RestorePoint) => Math.ceil(atUnixMs / 1000) * 1000;

const restorablePeriodSchema = z.object({
  clusterId: z.string(),
  generation: z.number(),
  generationId: z.string(),
  from: restorePointSchema,
  to: restorePointSchema,
  /** The cluster has discarded these revisions in a fork. They can be selected by time, but not always by number. */
  isDiscarded: z.literal(true).optional(),
  /** No checksum proves that this period's log continues the previous period. A restore fails if it does not. */
  isUnverified: z.literal(true).optional(),
});
export type RestorablePeriod = z.infer<typeof restorablePeriodSchema>;

const restoreGapSchema = z.object({
  clusterId: z.string(),
  /** `newGeneration`: a restore in place or a recovery happened during the gap. */
  cause: z.enum(['logMissing', 'newGeneration']),
  /** The last restore point before the gap. */
  from: restorePointSchema,
  /** null: no period follows. */
  to: restorePointSchema.nullable(),
});
export type RestoreGap = z.infer<typeof restoreGapSchema>;

/** Both are oldest first. A backup that no segment follows is in no period, but can still be restored. */
export const restorableRangesSchema = z.object({
  periods: z.array(restorablePeriodSchema),
  gaps: z.array(restoreGapSchema),
});
export type RestorableRanges = z.infer<typeof restorableRangesSchema>;

type Base = Pick<BackupMetadata, 'createdAtUnixMs' | 'revision' | 'slot' | 'checksum' | 'generationId' | 'fork'>;

/**
 * The unbroken chain of segments that continues a backup, in replay order. A segment may begin with slots that are
 * already applied. Consecutive files must match by checksum if both have one. Empty if the backup's slot is not
 * recorded.
 */
export function segmentChainAfter<T extends ChecksummedSegment>(backup: Base, segments: readonly T[]): T[] {
  return rowAfter(backup, inOrder(segments.filter(({ generationId }) => generationId === backup.generationId)));
}

function inOrder<T extends ChecksummedSegment>(segments: readonly T[]): T[] {
  return segments.toSorted((a, b) => a.lastSlot - b.lastSlot || a.untilUnixMs - b.untilUnixMs);
}

function isFurther(
  { lastSlot, untilUnixMs }: ChecksummedSegment,
  { slot, unixMs }: { slot: number; unixMs: number },
): boolean {
  return (lastSlot - slot || untilUnixMs - unixMs) > 0;
}

function rowAfter<T extends ChecksummedSegment>({ slot, createdAtUnixMs, checksum }: Base, ordered: readonly T[]): T[] {
  if (slot === undefined) return [];
  const row: T[] = [];
  let reached = { slot, unixMs: createdAtUnixMs, checksum };
  for (const segment of ordered) {
    if (
      !isFurther(segment, reached) ||
      segment.firstSlot > reached.slot + 1 ||
      segmentContradictsPoint(segment, reached)
    )
      continue;
    row.push(segment);
    reached = { slot: segment.lastSlot, unixMs: segment.untilUnixMs, checksum: segment.link?.after };
  }
  return row;
}

/** A damaged segment continues no period, but shows that the log went on. */
type FoundSegment = ChecksummedSegment & { readonly flaw?: string };

type Span = Pick<RestorablePeriod, 'from' | 'to'>;

interface FoundPeriod extends RestorablePeriod {
  /** The destination has segments of later slots, which the period does not reach. */
  readonly isOpen: boolean;
  readonly lastSlot: number;
  readonly unverified: readonly Span[];
}

/** The backups and segments may belong to several clusters, and may contain duplicates. */
export function restorableRangesOf(notes: readonly Base[], found: readonly FoundSegment[]): RestorableRanges {
  const { backups, pieces } = withPreForkFiles({ backups: notes, pieces: found });
  const discarded = discardedHistories(backups);
  const segmentsOf = Map.groupBy(pieces, ({ generationId }) => generationId);
  const ofAllHistories = [...Map.groupBy(backups, ({ generationId }) => generationId)]
    .flatMap(([id, own]) => (id === undefined ? [] : periodsOf(id, own, inOrder(segmentsOf.get(id) ?? []))))
    .sort(oldestFirst);
  const all = ofAllHistories.filter(({ generationId }) => !discarded.has(generationId));
  const forks = historyForksIn(backups);
  const lost = ofAllHistories
    .filter(({ generationId }) => discarded.has(generationId))
    .flatMap((period) => discardedPartOf(period, discarded.get(period.generationId), forks.get(period.generationId)));
  const gaps = [...Map.groupBy(all, ({ clusterId }) => clusterId).values()].flatMap((periods) =>
    periods.flatMap(({ clusterId, generationId, to: from, isOpen }, at): RestoreGap[] => {
      const next = periods[at + 1];
      if (next === undefined) return isOpen ? [{ clusterId, cause: 'logMissing', from, to: null }] : [];
      const cause = next.generationId === generationId ? 'logMissing' : 'newGeneration';
      return [{ clusterId, cause, from, to: next.from }];
    }),
  );
  const periods = [...all, ...lost]
    .flatMap(splitAtUnverified)
    .sort(oldestFirst)
    .map((period) => ({
      ...restorablePeriodSchema.parse(period),
      generationId: generationOfHistory(period.generationId, notes),
    }));
  return { periods, gaps };
}

const oldestFirst = (a: RestorablePeriod, b: RestorablePeriod) =>
  a.generation - b.generation || a.from.revision - b.from.revision || a.from.atUnixMs - b.from.atUnixMs;

/**
 * The discarded part of a period. It excludes what the period shares with the current history, or with the history from
 * which its own `fork` branched.
 */
function discardedPartOf(
  period: FoundPeriod,
  sharedWithCurrent: LogPoint | null | undefined,
  fork: HistoryFork | undefined,
): FoundPeriod[] {
  const shared = sharedWithCurrent ?? fork?.shared;
  if (shared && period.lastSlot <= shared.slot) return [];
  if (!shared || shared.untilUnixMs <= period.from.atUnixMs) return [{ ...period, isDiscarded: true }];
  // Start no earlier than the end of the previous history, because an earlier time selects that history.
  const atUnixMs = Math.max(shared.untilUnixMs, fork?.discarded.untilUnixMs ?? 0);
  return [{ ...period, from: { atUnixMs, revision: shared.revision }, isDiscarded: true }];
}

/** The ranges whose restore must cross the start of an unverified segment, because no backup lies in between. */
function unverifiedIn(
  row: readonly FoundSegment[],
  { backups, whole }: { backups: readonly Base[]; whole: Span },
): Span[] {
  return row.flatMap((segment, at) => {
    if (!isUnverifiedSegment(segment)) return [];
    const previous = row[at - 1];
    const from = previous ? { atUnixMs: previous.untilUnixMs, revision: previous.revision } : whole.from;
    const next = backups.find(
      ({ slot = 0, createdAtUnixMs }) => !isFurther(segment, { slot, unixMs: createdAtUnixMs }),
    );
    const isInside = next !== undefined && next.createdAtUnixMs < whole.to.atUnixMs;
    return { from, to: isInside ? { atUnixMs: next.createdAtUnixMs, revision: next.revision } : whole.to };
  });
}

function splitAtUnverified(period: FoundPeriod): RestorablePeriod[] {
  const parts: RestorablePeriod[] = [];
  let reached = period.from;
  const extend = (to: RestorePoint, label: Pick<RestorablePeriod, 'isUnverified'>) => {
    if (to.atUnixMs <= reached.atUnixMs) return;
    parts.push({ ...period, ...label, from: reached, to });
    reached = to;
  };
  for (const { from, to } of period.unverified) {
    extend(from, {});
    extend(to, { isUnverified: true });
  }
  extend(period.to, {});
  return parts.length === 0 ? [period] : parts;
}

function periodsOf(generationId: string, backups: readonly Base[], ordered: readonly FoundSegment[]) {
  const { clusterId, number: generation } = parseGenerationId(generationId);
  const periods: FoundPeriod[] = [];
  const intact = ordered.filter(({ flaw }) => flaw === undefined);
  let reachedSlot = -1;
  const sorted = backups.toSorted((a, b) => (a.slot ?? 0) - (b.slot ?? 0) || a.createdAtUnixMs - b.createdAtUnixMs);
  for (const backup of sorted) {
    const { slot = 0, createdAtUnixMs, revision } = backup;
    const from = { atUnixMs: createdAtUnixMs, revision };
    const current = periods.at(-1);
    if (current !== undefined && slot <= reachedSlot) {
      if (slot === reachedSlot && createdAtUnixMs > current.to.atUnixMs) current.to = from;
      continue;
    }
    if (rowAfter(backup, ordered).length === 0) continue;
    const row = rowAfter(backup, intact);
    const last = row.at(-1) ?? { lastSlot: slot, untilUnixMs: createdAtUnixMs, revision };
    reachedSlot = last.lastSlot;
    const to = { atUnixMs: Math.max(last.untilUnixMs, createdAtUnixMs), revision: last.revision };
    const isOpen = reachedSlot < (ordered.at(-1)?.lastSlot ?? 0);
    const unverified = unverifiedIn(row, { backups: sorted, whole: { from, to } });
    periods.push({ clusterId, generation, generationId, from, to, isOpen, lastSlot: reachedSlot, unverified });
  }
  return periods;
}
