/** What the inspections `Changes`, `Activity` and `Undo` share with the engine and its shells. */
import * as z from 'zod';
import { keySelectionSchema } from './key-selection.ts';
import { revisionStampSchema } from './stamp.ts';

const count = z.number().int().min(0);

/** Selects changes. A change without a stamp matches no time and no author. */
export const keyChangeFilterSchema = keySelectionSchema.extend({
  /** Both ends are inclusive. null: open. */
  fromUnixMs: z.number().nullable(),
  toUnixMs: z.number().nullable(),
  /** One of the author's names, as `isAuthorNamed` compares them. Empty: anybody. */
  by: z.string().max(500),
  onlyDeletions: z.boolean(),
});
export type KeyChangeFilter = z.infer<typeof keyChangeFilterSchema>;

/** What one revision did to the keys below the filter's prefix. */
export const listedKeyChangeSchema = z.object({
  revision: count,
  /** null: not recorded. */
  stamp: revisionStampSchema.nullable(),
  puts: count,
  deletes: count,
  /** The common prefix of the changed keys. With `isOneKey` it is the whole key. */
  prefix: z.string(),
  isOneKey: z.boolean(),
});
export type ListedKeyChange = z.infer<typeof listedKeyChangeSchema>;

/** The keys that were put and deleted in the period that begins at `atUnixMs`. */
export const writeActivityBucketSchema = z.object({ atUnixMs: z.number(), puts: count, deletes: count });
export type WriteActivityBucket = z.infer<typeof writeActivityBucketSchema>;

/** What an undo does to a key. */
export const writtenUndoOutcomes = ['returns', 'changes', 'goes'] as const;
/** Why an undo skips a key that differs from its earlier state. */
export const skippedUndoOutcomes = ['writtenSince', 'lock', 'liveLease', 'deadLease', 'tooLarge'] as const;
export const undoOutcomes = [...writtenUndoOutcomes, 'same', ...skippedUndoOutcomes] as const;
export type UndoOutcome = (typeof undoOutcomes)[number];

/** How many example keys are listed for this outcome. */
export const maxUndoExampleKeys = (fate: UndoOutcome): number => (fate === 'liveLease' ? 50 : 5);
/** For each outcome, the number of keys and the first few keys. */
export const undoCountsSchema = z.record(z.enum(undoOutcomes), z.object({ count, keys: z.array(z.string()) }));
export type UndoCounts = z.infer<typeof undoCountsSchema>;

export function buildUndoCounts(tallyOf: (fate: UndoOutcome) => UndoCounts[UndoOutcome]): UndoCounts {
  return Object.fromEntries(undoOutcomes.map((fate) => [fate, tallyOf(fate)])) as UndoCounts;
}

export const emptyUndoCounts = (): UndoCounts => buildUndoCounts(() => ({ count: 0, keys: [] }));

/**
 * An undo's transaction has up to this many groups, each with up to this many keys. The two sizes add up to etcd's
 * limit of 128 operations.
 */
export const UNDO_GROUP_SIZE = 64;

export function groupUndoWrites<Write>(writes: readonly Write[]): Write[][] {
  const length = Math.ceil(writes.length / UNDO_GROUP_SIZE);
  return Array.from({ length }, (_, at) => writes.slice(at * UNDO_GROUP_SIZE, (at + 1) * UNDO_GROUP_SIZE));
}

/** The longest common prefix of two strings. Returns `other` if `one` is null. */
export function commonPrefix(one: string | null, other: string): string {
  if (one === null) return other;
  if (other.startsWith(one)) return one;
  let length = 0;
  while (one[length] === other[length]) length++;
  return one.slice(0, length);
}
