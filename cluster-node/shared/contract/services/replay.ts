/**
 * `synod-node replay` executes archived segments on a backup's snapshot, on the console's computer. The job is on its
 * standard input, because it may hold a secret key. It prints one line of JSON for each event, and the outcome last.
 */
import * as z from 'zod';
import { archivedSegmentNameSchema } from './segments.ts';
import { salvagedSnapshotSchema } from '../cluster/salvage.ts';

/** The point to restore to. */
export const restoreTargetSchema = z.discriminatedUnion('kind', [
  /** The last revision that is not after this time, with the users, roles and leases of that time. */
  z.object({ kind: z.literal('time'), atUnixMs: z.number().int().min(0).max(8e15) }),
  /** Right after this revision was made. */
  z.object({ kind: z.literal('revision'), revision: z.number().int().min(1) }),
  /** Everything that has reached the backup destination. */
  z.object({ kind: z.literal('latest') }),
]);
export type RestoreTarget = z.infer<typeof restoreTargetSchema>;

export const replayJobSchema = z.object({
  snapshot: z.string(),
  /** Each file contains the named segments, in the format of formats/file-stream.ts. */
  files: z.array(z.object({ path: z.string(), names: z.array(archivedSegmentNameSchema) })),
  /** The text of age's file of secret keys. */
  identity: z.string(),
  target: restoreTargetSchema,
  /** The snapshot file to write. */
  to: z.string(),
});
export type ReplayJob = z.infer<typeof replayJobSchema>;

/** A file that cannot be used for the job. */
export const unusableReplayFileSchema = z.discriminatedUnion('kind', [
  /** `index` counts through all files. `reason` completes "it cannot be used: …". */
  z.object({ kind: z.literal('badPiece'), index: z.number(), reason: z.string() }),
  z.object({ kind: z.literal('badSnapshot'), reason: z.string() }),
  /** The snapshot is already past the target: a backup also contains what was written just after it began. */
  z.object({ kind: z.literal('snapshotTooLate') }),
]);
export type UnusableReplayFile = z.infer<typeof unusableReplayFileSchema>;

export const replayOutcomeSchema = z.discriminatedUnion('kind', [
  /** `pieces`: the number of checked segments. `revisionAtUnixMs` null: the revision's time is not recorded. */
  salvagedSnapshotSchema.extend({
    kind: z.literal('reached'),
    pieces: z.number(),
    revisionAtUnixMs: z.number().nullable(),
  }),
  ...unusableReplayFileSchema.options,
  /** The revisions after this one have no time, and may be before or after the target. */
  z.object({ kind: z.literal('notRecorded'), revision: z.number() }),
]);
export type ReplayOutcome = z.infer<typeof replayOutcomeSchema>;

export const replayProgressSchema = z.object({ kind: z.literal('progress'), slot: z.number() });

/** A timestamp comes from a wrong clock if it is this far ahead of a timestamp later in the log. */
export const MAX_REPLAY_CLOCK_SKEW_MS = 60_000;
