/** Undoes key changes with new writes. The console and the command line share these calls, steps and texts. */
import * as z from 'zod';
import {
  inspectionCalls,
  MAX_INSPECTION_PAGE_BYTES,
} from '../../../cluster-node/shared/contract/clients/inspection.ts';
import {
  type KeyChangeFilter,
  keyChangeFilterSchema,
  type UndoOutcome,
  skippedUndoOutcomes,
  listedKeyChangeSchema,
  type UndoCounts,
  undoCountsSchema,
  writtenUndoOutcomes,
} from '../../../cluster-node/shared/contract/clients/key-changes.ts';
import { revisionSpansSchema } from '../../../cluster-node/shared/contract/clients/revision-spans.ts';
import { call, fromHosts } from '../model/call.ts';
import { formatKeyCount } from './change-list.ts';
import {
  archiveAccessSchema,
  keyWriteRequestSchema,
  keyPatternsSchema,
  keyPrefixSchema,
  revisionSchema,
} from './kv.ts';
import { clusterIdSchema } from '../model/model.ts';
import { changePreviewSchema } from '../changes/preview.ts';

const count = z.number().int().min(0);

const undoPreviewRequestSchema = z.object({
  clusterId: clusterIdSchema,
  /** Only keys with this prefix are touched. */
  prefix: keyPrefixSchema,
  /** Globs. If there are any, only keys that match one of them are touched. */
  match: keyPatternsSchema.optional(),
  archive: archiveAccessSchema.optional(),
  target: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('revisions'), spans: revisionSpansSchema.min(1) }),
    /** The matching changes after this time, up to the revision `seen`. */
    keyChangeFilterSchema.pick({ by: true, onlyDeletions: true }).extend({
      kind: z.literal('since'),
      atUnixMs: z.number().min(0).max(8e15),
      /** The end of the period, inclusive. Later changes are kept. Missing or null: now. */
      untilUnixMs: z.number().min(0).max(8e15).nullish(),
    }),
  ]),
  /** The revision of an earlier preview, to go on with that undo. null: now. */
  seen: revisionSchema.nullable(),
});
export type KeyUndoPreviewRequest = z.infer<typeof undoPreviewRequestSchema>;

/** Selects exactly the changes that a list with this filter shows. */
export function undoOfListedChanges(
  filter: KeyChangeFilter & { fromUnixMs: number },
): Pick<KeyUndoPreviewRequest, 'prefix' | 'match' | 'target'> {
  const { fromUnixMs, toUnixMs, by, onlyDeletions, prefix, match } = filter;
  // A list includes the changes at its start time, but an undo goes back to the state at its time.
  const atUnixMs = Math.max(fromUnixMs - 1, 0);
  return { prefix, match, target: { kind: 'since', atUnixMs, untilUnixMs: toUnixMs, by, onlyDeletions } };
}

/**
 * The plan that the operator confirms. A key is skipped if it was modified after its changes in `spans`. No span ends
 * after `seen`.
 */
const undoPlanSchema = z.object({
  title: z.string().max(10_000),
  prefix: keyPrefixSchema,
  match: keyPatternsSchema.optional(),
  hidesTestKeys: z.boolean().optional(),
  spans: revisionSpansSchema,
  seen: revisionSchema,
  /** The number of keys that the preview found to write. */
  total: count,
});
export type KeyUndoPlan = z.infer<typeof undoPlanSchema>;

const undoPreviewSchema = changePreviewSchema.extend({
  plan: undoPlanSchema,
  /** Keys are in the form of `keyText`. */
  tallies: undoCountsSchema,
  /** What is undone, if it is one revision. */
  change: listedKeyChangeSchema.nullable(),
  /** This console ran an earlier undo after the target time, so this undo may revert that one too. */
  coversUndo: z.boolean(),
  /** The authors of the changes that were selected by author or as deletions. */
  authors: z.array(z.object({ name: z.string(), changes: count })).optional(),
  /** Sentences on what was selected, and where it was read. */
  notes: z.array(z.string()).optional(),
});
export type KeyUndoPreview = z.infer<typeof undoPreviewSchema>;

const undoProgressSchema = z.object({
  undoId: z.string().regex(/^a-[a-z0-9]{1,32}$/),
  /** Where the next step begins. null: the undo is complete. */
  next: z.base64().nullable(),
  /** Counts for the keys before `next`, which were read back. */
  tallies: undoCountsSchema,
  /** The number of keys that this run has written. */
  written: count,
  /** The revisions of this undo, also of earlier runs with the same `seen`. Undoing them reverses the undo. */
  revisions: revisionSpansSchema,
  /** Revisions that count as part of this undo if their remaining keys also turn out to be restored by it. */
  undecided: inspectionCalls.Undo.answer.shape.undoneAt,
  /** The size of the next transaction. */
  pageBytes: count.max(MAX_INSPECTION_PAGE_BYTES),
  /** The undo's progress, in a sentence. */
  outcome: z.string(),
});
export type KeyUndoProgress = z.infer<typeof undoProgressSchema>;

const undoRequestSchema = keyWriteRequestSchema
  .omit({ key: true })
  .extend({ plan: undoPlanSchema, archive: archiveAccessSchema.optional() });
export type KeyUndoRequest = z.infer<typeof undoRequestSchema>;
/** `before`: the answer to the step before. null: this is the first. */
const undoStepSchema = undoRequestSchema.extend({ before: undoProgressSchema.nullable() });
export type KeyUndoStep = z.infer<typeof undoStepSchema>;

export const keyUndoCalls = {
  /** Fails with `noSuchRevision` if the history does not have the state before. */
  previewUndo: call({ role: 'admin', ...fromHosts })
    .input(undoPreviewRequestSchema)
    .output(undoPreviewSchema),
  /** One step, with at most one transaction. It is safe to repeat. A failure says how far the undo got. */
  undo: call({ role: 'admin', ...fromHosts })
    .input(undoStepSchema)
    .output(undoProgressSchema),
};

/** Runs the steps in order. A caller that stops iterating stops the undo between two steps. */
export async function* runKeyUndo(
  step: (order: KeyUndoStep) => Promise<KeyUndoProgress>,
  order: KeyUndoRequest,
): AsyncGenerator<KeyUndoProgress> {
  for (let before: KeyUndoProgress | null = null; before?.next !== null;) {
    before = await step({ ...order, before });
    yield before;
  }
}

const sumOf = (tallies: UndoCounts, some: readonly UndoOutcome[]) =>
  some.reduce((sum, one) => sum + tallies[one].count, 0);
export const undoWriteCount = (tallies: UndoCounts): number => sumOf(tallies, writtenUndoOutcomes);
export const skippedKeyCount = (tallies: UndoCounts): number => sumOf(tallies, skippedUndoOutcomes);

/** Why keys are skipped. Each phrase is printed after a count, such as "3 keys". */
export const undoSkipReasons = {
  writtenSince: 'written or deleted again since then',
  lock: 'used by a lock or an election',
  liveLease: 'with an active lease',
  deadLease: 'whose lease has expired or was revoked',
  tooLarge: 'too large for a request',
} as const satisfies Record<(typeof skippedUndoOutcomes)[number], string>;

/** "Left alone: 7 keys written or deleted again since (a, b, c, d, e and 2 more)." One sentence for each reason. */
export function describeSkippedKeys(tallies: UndoCounts): string[] {
  return skippedUndoOutcomes
    .filter((fate) => tallies[fate].count > 0)
    .map(
      (fate) =>
        `Skipped: ${formatKeyCount(tallies[fate].count)} ${undoSkipReasons[fate]} (${formatExampleKeys(tallies[fate])}).`,
    );
}

const EXAMPLE_LENGTH = 100;

export function formatExampleKeys({ count: all, keys }: UndoCounts[UndoOutcome]): string {
  const shown = keys.map((key) => (key.length > EXAMPLE_LENGTH ? `${key.slice(0, EXAMPLE_LENGTH)}…` : key));
  return shown.join(', ') + (all > keys.length ? ` and ${(all - keys.length).toLocaleString('en-US')} more` : '');
}
