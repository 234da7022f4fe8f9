/**
 * `synod-node history` replays archived segments like `synod-node replay`, but keeps what compactions have removed. It
 * reads one line of JSON with the job, then one for each request, and answers them in order until its input ends.
 */
import * as z from 'zod';
import { leaseIdSchema, tailedKeyChangeSchema } from '../clients/inspection.ts';
import { keySelectionSchema } from '../clients/key-selection.ts';
import { replayJobSchema, unusableReplayFileSchema } from './replay.ts';

export const archivedHistoryJobSchema = replayJobSchema.pick({ snapshot: true, files: true, identity: true }).extend({
  /** The history of `keys` is needed from the revision `from` on. More history is kept while there is room for it. */
  keys: keySelectionSchema,
  from: z.number(),
  /** Above `narrowAtBytes`, the compacted history of other keys is dropped. */
  memory: z.object({ narrowAtBytes: z.number(), maxBytes: z.number() }),
});
export type ArchivedHistoryJob = z.infer<typeof archivedHistoryJobSchema>;

export const archivedHistoryRequestSchema = z.discriminatedUnion('kind', [
  /** A read of the client API. `message` is in base64. */
  z.object({ kind: z.literal('call'), path: z.string(), message: z.string() }),
  /** Appends whole revisions from the running cluster. `leases`, unless null, lists the cluster's leases. */
  z.object({
    kind: z.literal('append'),
    changes: z.array(tailedKeyChangeSchema),
    leases: z.array(leaseIdSchema).nullable(),
  }),
]);
export type ArchivedHistoryRequest = z.infer<typeof archivedHistoryRequestSchema>;

const loadedSchema = z.object({
  kind: z.literal('loaded'),
  /** The revisions that can be read, both inclusive, and the first time among them. */
  from: z.number(),
  upTo: z.number(),
  fromUnixMs: z.number().nullable(),
  /** The first revision that the backup itself can be read at. */
  backupFrom: z.number(),
  /** Only the job's keys have their history. */
  isNarrowed: z.boolean(),
});
export type LoadedArchivedHistory = z.infer<typeof loadedSchema>;

export const archivedHistoryOutcomeSchema = z.discriminatedUnion('kind', [
  loadedSchema,
  z.object({ kind: z.literal('tooLarge') }),
  ...unusableReplayFileSchema.options,
]);
export type ArchivedHistoryOutcome = z.infer<typeof archivedHistoryOutcomeSchema>;

/** `code` is gRPC's. With 0, `message` is the response in base64. `upTo`: the last revision that can be read. */
export const archivedHistoryAnswerSchema = z.object({ code: z.number(), message: z.string(), upTo: z.number() });
export type ArchivedHistoryAnswer = z.infer<typeof archivedHistoryAnswerSchema>;
