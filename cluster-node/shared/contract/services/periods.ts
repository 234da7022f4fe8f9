/** What a store can restore: a backup, and every moment after it that an unbroken row of pieces reaches. */
import * as z from 'zod';
import { parseGenerationId } from '../cluster/generation.ts';
import type { BackupNote } from './backups.ts';
import { contradicts, discardedIn, type Fork, forksIn, generationOfHistory, withSharedFiles } from './histories.ts';
import { isUnverified, type LinkedPiece } from './pieces.ts';
import type { LogPoint } from './shipping.ts';

const momentSchema = z.object({ atUnixMs: z.number(), revision: z.number() });
export type Moment = z.infer<typeof momentSchema>;

/** The first whole second of a period that begins at this moment. An earlier one cannot be restored. */
export const firstSecondOf = ({ atUnixMs }: Moment) => Math.ceil(atUnixMs / 1000) * 1000;

const periodSchema = z.object({
  clusterId: z.string(),
  generation: z.number(),
  generationId: z.string(),
  from: momentSchema,
  to: momentSchema,
  /** The cluster has discarded these revisions in a fork. Their times lead to them, but their numbers may not. */
  isDiscarded: z.literal(true).optional(),
  /** No checksum shows that its log continues the period before it. A restore checks that, and fails if it does not. */
  isUnverified: z.literal(true).optional(),
});
export type Period = z.infer<typeof periodSchema>;

const gapSchema = z.object({
  clusterId: z.string(),
  /** `newGeneration`: a restore in place or a recovery lies in it. */
  cause: z.enum(['logMissing', 'newGeneration']),
  /** The last good moment before it. */
  from: momentSchema,
  /** null: no period follows. */
  to: momentSchema.nullable(),
});
export type Gap = z.infer<typeof gapSchema>;

/** Both are oldest first. A backup that no piece follows is in no period, but can still be restored. */
export const restorableSchema = z.object({ periods: z.array(periodSchema), gaps: z.array(gapSchema) });
export type Restorable = z.infer<typeof restorableSchema>;

type Base = Pick<BackupNote, 'createdAtUnixMs' | 'revision' | 'slot' | 'checksum' | 'generationId' | 'fork'>;

/**
 * The unbroken row of pieces that continues a backup, in the order of a replay. A piece may begin with slots that are
 * applied already. Files join by checksum wherever both have one. Empty for the backup of an earlier release, whose note has
 * no slot.
 */
export function piecesAfter<T extends LinkedPiece>(backup: Base, pieces: readonly T[]): T[] {
  return rowAfter(backup, inOrder(pieces.filter(({ generationId }) => generationId === backup.generationId)));
}

function inOrder<T extends LinkedPiece>(pieces: readonly T[]): T[] {
  return pieces.toSorted((a, b) => a.lastSlot - b.lastSlot || a.untilUnixMs - b.untilUnixMs);
}

function isFurther(
  { lastSlot, untilUnixMs }: LinkedPiece,
  { slot, unixMs }: { slot: number; unixMs: number },
): boolean {
  return (lastSlot - slot || untilUnixMs - unixMs) > 0;
}

function rowAfter<T extends LinkedPiece>({ slot, createdAtUnixMs, checksum }: Base, ordered: readonly T[]): T[] {
  if (slot === undefined) return [];
  const row: T[] = [];
  let reached = { slot, unixMs: createdAtUnixMs, checksum };
  for (const piece of ordered) {
    if (!isFurther(piece, reached) || piece.firstSlot > reached.slot + 1 || contradicts(piece, reached)) continue;
    row.push(piece);
    reached = { slot: piece.lastSlot, unixMs: piece.untilUnixMs, checksum: piece.link?.after };
  }
  return row;
}

/** A piece with a flaw continues no period, but shows that the log went on. */
type FoundPiece = LinkedPiece & { readonly flaw?: string };

type Span = Pick<Period, 'from' | 'to'>;

interface FoundPeriod extends Period {
  /** The store has pieces of later slots, which the period does not reach. */
  readonly isOpen: boolean;
  readonly lastSlot: number;
  readonly unverified: readonly Span[];
}

/** The backups and pieces may be of several clusters, and may be given twice. */
export function restorableOf(notes: readonly Base[], found: readonly FoundPiece[]): Restorable {
  const { backups, pieces } = withSharedFiles({ backups: notes, pieces: found });
  const discarded = discardedIn(backups);
  const piecesOf = Map.groupBy(pieces, ({ generationId }) => generationId);
  const ofAllHistories = [...Map.groupBy(backups, ({ generationId }) => generationId)]
    .flatMap(([id, own]) => (id === undefined ? [] : periodsOf(id, own, inOrder(piecesOf.get(id) ?? []))))
    .sort(oldestFirst);
  const all = ofAllHistories.filter(({ generationId }) => !discarded.has(generationId));
  const forks = forksIn(backups);
  const lost = ofAllHistories
    .filter(({ generationId }) => discarded.has(generationId))
    .flatMap((period) => discardedPartOf(period, discarded.get(period.generationId), forks.get(period.generationId)));
  const gaps = [...Map.groupBy(all, ({ clusterId }) => clusterId).values()].flatMap((periods) =>
    periods.flatMap(({ clusterId, generationId, to: from, isOpen }, at): Gap[] => {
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
      ...periodSchema.parse(period),
      generationId: generationOfHistory(period.generationId, notes),
    }));
  return { periods, gaps };
}

const oldestFirst = (a: Period, b: Period) =>
  a.generation - b.generation || a.from.revision - b.from.revision || a.from.atUnixMs - b.from.atUnixMs;

/** Leaves out what the period shares with the current history, or with the history that its own `fork` has left. */
function discardedPartOf(
  period: FoundPeriod,
  sharedWithCurrent: LogPoint | null | undefined,
  fork: Fork | undefined,
): FoundPeriod[] {
  const shared = sharedWithCurrent ?? fork?.shared;
  if (shared && period.lastSlot <= shared.slot) return [];
  if (!shared || shared.untilUnixMs <= period.from.atUnixMs) return [{ ...period, isDiscarded: true }];
  // An earlier time means the history that served before this one.
  const atUnixMs = Math.max(shared.untilUnixMs, fork?.discarded.untilUnixMs ?? 0);
  return [{ ...period, from: { atUnixMs, revision: shared.revision }, isDiscarded: true }];
}

/** A restore of these moments has to cross the start of an unverified piece, because no backup lies in between. */
function unverifiedIn(
  row: readonly FoundPiece[],
  { backups, whole }: { backups: readonly Base[]; whole: Span },
): Span[] {
  return row.flatMap((piece, at) => {
    if (!isUnverified(piece)) return [];
    const previous = row[at - 1];
    const from = previous ? { atUnixMs: previous.untilUnixMs, revision: previous.revision } : whole.from;
    const next = backups.find(({ slot = 0, createdAtUnixMs }) => !isFurther(piece, { slot, unixMs: createdAtUnixMs }));
    const isInside = next !== undefined && next.createdAtUnixMs < whole.to.atUnixMs;
    return { from, to: isInside ? { atUnixMs: next.createdAtUnixMs, revision: next.revision } : whole.to };
  });
}

function splitAtUnverified(period: FoundPeriod): Period[] {
  const parts: Period[] = [];
  let reached = period.from;
  const extend = (to: Moment, label: Pick<Period, 'isUnverified'>) => {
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

function periodsOf(generationId: string, backups: readonly Base[], ordered: readonly FoundPiece[]) {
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
