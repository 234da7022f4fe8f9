/** What the inspections `Changes`, `Activity` and `Undo` share with the engine and its shells. */
import * as z from 'zod';
import { keySelectionSchema } from './key-selection.ts';
import { stampSchema } from './stamp.ts';

const count = z.number().int().min(0);

/** Which changes are meant. One without a stamp matches no time and no author. */
export const changeFilterSchema = keySelectionSchema.extend({
  /** Both ends are inclusive. null: open. */
  fromUnixMs: z.number().nullable(),
  toUnixMs: z.number().nullable(),
  /** One of the author's names, as `isAuthorNamed` compares them. Empty: anybody. */
  by: z.string().max(500),
  onlyDeletions: z.boolean(),
});
export type ChangeFilter = z.infer<typeof changeFilterSchema>;

/** What one revision did to the keys below the filter's prefix. */
export const listedChangeSchema = z.object({
  revision: count,
  /** null: not recorded. */
  stamp: stampSchema.nullable(),
  puts: count,
  deletes: count,
  /** What all these keys start with. With `isOneKey` it is the whole key. */
  prefix: z.string(),
  isOneKey: z.boolean(),
});
export type ListedChange = z.infer<typeof listedChangeSchema>;

/** The keys that were put and deleted in the period that begins at `atUnixMs`. */
export const bucketSchema = z.object({ atUnixMs: z.number(), puts: count, deletes: count });
export type Bucket = z.infer<typeof bucketSchema>;

/** What an undo does to a key. */
export const writtenFates = ['returns', 'changes', 'goes'] as const;
/** Why it leaves a key alone although that differs from what it was. */
export const leftFates = ['writtenSince', 'lock', 'liveLease', 'deadLease', 'tooLarge'] as const;
export const fates = [...writtenFates, 'same', ...leftFates] as const;
export type Fate = (typeof fates)[number];

/** How many keys of this fate are named. */
export const maxExamples = (fate: Fate): number => (fate === 'liveLease' ? 50 : 5);
/** For each fate, the number of keys and the first of them. Release 0.4.0 has no `liveLease`. */
export const undoTalliesSchema = z.record(
  z.enum(fates),
  z.object({ count, keys: z.array(z.string()) }).default(() => ({ count: 0, keys: [] })),
);
export type UndoTallies = z.infer<typeof undoTalliesSchema>;

export function talliesBy(tallyOf: (fate: Fate) => UndoTallies[Fate]): UndoTallies {
  return Object.fromEntries(fates.map((fate) => [fate, tallyOf(fate)])) as UndoTallies;
}

export const noUndoTallies = (): UndoTallies => talliesBy(() => ({ count: 0, keys: [] }));

/** An undo's transaction has this many groups of this many keys. Together that is etcd's limit of 128 operations. */
export const UNDO_GROUP = 64;

export function undoGroups<Write>(writes: readonly Write[]): Write[][] {
  const length = Math.ceil(writes.length / UNDO_GROUP);
  return Array.from({ length }, (_, at) => writes.slice(at * UNDO_GROUP, (at + 1) * UNDO_GROUP));
}

/** The longest text with which both begin. `one` null: there is only the other. */
export function commonStart(one: string | null, other: string): string {
  if (one === null) return other;
  if (other.startsWith(one)) return one;
  let length = 0;
  while (one[length] === other[length]) length++;
  return one.slice(0, length);
}
