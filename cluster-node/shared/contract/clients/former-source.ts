/** What a successor knows of the data of its former source, which it judges by the revision. */
import * as z from 'zod';

export const formerSourceSchema = z.object({
  /** The writes that are counted below come after this revision. */
  copiedUpTo: z.number().int().min(0),
  /** The revision at which the source was last found. */
  foundAt: z.number().int().min(0),
  /** The source has this many writes that the successor lacks. */
  lackedWrites: z.number().int().min(0),
  /** The source may have further such writes, which nobody could count. */
  mayLackMore: z.boolean(),
  /** An etcd without the source's data answers in its place. */
  isWiped: z.boolean(),
});
export type FormerSource = z.infer<typeof formerSourceSchema>;

/** As a successor's nodes store it, and tell it to each other. */
export const formerSourceNoteSchema = z.object({
  /** The slot of the promotion. */
  openedAt: z.number().int(),
  /** The note with the highest version counts. */
  version: z.number().int(),
  found: formerSourceSchema,
});
export type FormerSourceNote = z.infer<typeof formerSourceNoteSchema>;

/** Far more revisions than a source writes unnoticed. A restore or a recovery skips ten times as many. */
const MIN_SKIPPED_REVISIONS = 100_000_000;

/** A source at this revision, of whose writes none was counted. */
export function uncountedSourceAt(revision: number, { mayLackMore }: Pick<FormerSource, 'mayLackMore'>): FormerSource {
  return { copiedUpTo: revision, foundAt: revision, lackedWrites: 0, mayLackMore, isWiped: false };
}

/** `wasFrozen`: the source's freeze has held since it was last found, as far as its alarms show. */
export function formerSourceAt(
  known: FormerSource,
  revision: number,
  { wasFrozen }: { readonly wasFrozen: boolean },
): FormerSource {
  const newRevisions = revision - known.foundAt;
  // The source was restored, and may have been written to since.
  if (newRevisions < 0) return uncountedSourceAt(revision, { mayLackMore: true });
  const found = { ...known, foundAt: revision, isWiped: false };
  if (newRevisions < MIN_SKIPPED_REVISIONS) return { ...found, lackedWrites: known.lackedWrites + newRevisions };
  return { ...found, mayLackMore: known.mayLackMore || !wasFrozen };
}
