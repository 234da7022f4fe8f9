/** Restoring in place: a cluster keeps its name, nodes and certificates, and gets other data. */
import * as z from 'zod';
import { backupContentSchema, localPathSchema, revisionBumpSchema, USUAL_REVISION_BUMP } from './backup.ts';
import { call } from './call.ts';
import { restoreConsentSchema } from './consent.ts';
import { clusterIdSchema } from './model.ts';
import { startedSchema } from './operations.ts';
import { previewSchema } from './preview.ts';

const generationSchema = z.number().int().min(1).max(1_000_000);

const sourceSchema = z.discriminatedUnion('kind', [
  /** `name`: where the file came from, if it was fetched or decrypted to `path`. */
  z.object({ kind: z.literal('backup'), path: localPathSchema, name: z.string().max(4096).optional() }),
  /** Data that an earlier restore or recovery has set aside. null: the newest generation that has served. */
  z.object({ kind: z.literal('setAside'), generation: generationSchema.nullable() }),
]);
export type RestoreSource = z.infer<typeof sourceSchema>;

const restoreInPlaceSchema = z.object({
  clusterId: clusterIdSchema,
  source: sourceSchema,
  /** The distance from the highest known revision. It covers writes that the console has not seen, so it has a minimum. */
  revisionBump: revisionBumpSchema.min(USUAL_REVISION_BUMP).default(USUAL_REVISION_BUMP),
});
export type RestoreInPlace = z.infer<typeof restoreInPlaceSchema>;

const count = z.number().int().min(0);
/** Numbers of keys, by what the restore does to them. */
const keyChangesSchema = z.object({ added: count, changed: count, removed: count, unchanged: count });
export type KeyChanges = z.infer<typeof keyChangesSchema>;

const restorePreviewSchema = previewSchema.extend({
  /** What is restored and what that changes, as sentences. */
  facts: z.array(z.string()),
  /** null: the source is no file. */
  backup: backupContentSchema.nullable(),
  /** The age of the data. A file without a date counts from its last change. null: unknown. */
  ageMs: z.number().nullable(),
  /** null: unknown, because no node answers or the source is no file. */
  keys: keyChangesSchema.nullable(),
  /** Missing: the engine is of an earlier release. */
  consent: restoreConsentSchema.optional(),
});
export type RestorePreview = z.infer<typeof restorePreviewSchema>;

const setAsideSchema = z.object({
  /** Newest first. */
  generations: z.array(
    z.object({
      generation: generationSchema,
      /** When the next generation began. null: unknown. */
      untilUnixMs: z.number().nullable(),
      /** false: the restore that began it was interrupted. */
      hasServed: z.boolean(),
      copies: z.array(
        z.object({
          node: z.string(),
          host: z.string(),
          path: z.string(),
          bytes: count,
          /** It is with a former member, and is deleted only with that node. */
          isFormer: z.literal(true).optional(),
        }),
      ),
    }),
  ),
  /** Hosts that do not answer. They may have further copies. */
  unknownOn: z.array(z.string()),
});
export type SetAside = z.infer<typeof setAsideSchema>;

const confirmed = { confirmName: z.string().max(100), why: z.string().max(500).nullable() };

export const restoreCalls = {
  /** Reads the source and the cluster's present keys. Changes nothing. */
  preview: call.input(restoreInPlaceSchema).output(restorePreviewSchema),
  /**
   * Stops the nodes, sets their data aside, and starts them with the source's. `confirmName` is the cluster's name.
   * `consent`: the preview's. Without it, the facts at the time of the call count.
   */
  run: call
    .input(restoreInPlaceSchema.extend({ ...confirmed, consent: restoreConsentSchema.optional() }))
    .output(startedSchema),
  /** Asks the hosts which data of earlier generations they keep. */
  setAside: call.input(z.object({ clusterId: clusterIdSchema })).output(setAsideSchema),
  /** Deletes all that members keep. `generations`: those that the operator saw. It is refused if there are others. */
  deleteSetAside: call
    .input(z.object({ clusterId: clusterIdSchema, ...confirmed, generations: z.array(generationSchema).optional() }))
    .output(startedSchema),
};
