/** What the nodes tell each other, and the console, about the log that follows the backups to their store. */
import * as z from 'zod';

/** A place in the log. Every write that was acknowledged before its time is at or below its slot. */
export const logPointSchema = z.object({
  slot: z.number().int(),
  revision: z.number().int(),
  untilUnixMs: z.number(),
  /** The running checksum after the slot. Missing: unknown. */
  checksum: z.number().optional(),
  /** See histories.ts. Missing before 0.6.0. */
  historyId: z.string().optional(),
});
export type LogPoint = z.infer<typeof logPointSchema>;

/** What a store has of one history: its newest backup, and the end of the pieces that lead to it or continue it. */
export const archiveEndsSchema = z.object({ backup: logPointSchema.nullable(), log: logPointSchema.nullable() });
export type ArchiveEnds = z.infer<typeof archiveEndsSchema>;

const archivingProgressSchema = archiveEndsSchema.extend({
  location: z.string(),
  /** The higher one is newer. The ends cannot tell, because a store may lose files. */
  version: z.number(),
  /** When the store was last listed, and the time of the newest backup that had been sent by then. */
  listed: z.object({ atUnixMs: z.number(), sentUnixMs: z.number() }),
  /** 1 once it has no backup that the nodes' logs can continue, and one more for each backup until the log has caught up. */
  misses: z.number().int(),
});
export type ArchivingProgress = z.infer<typeof archivingProgressSchema>;

export const archiverStateSchema = z.object({
  /** The revision of the duties that it follows. */
  revision: z.number(),
  progress: archivingProgressSchema.nullable(),
  /** The time of the newest backup that it knows to be in the store. */
  sentUnixMs: z.number(),
  /** It can read its log from this slot on. */
  firstSlot: z.number().int(),
  leads: z.boolean(),
  /** It is a voter with a quorum, and nothing speaks against its log. */
  isAble: z.boolean(),
  isBusy: z.boolean(),
  /** `version`: that of the progress at that time. */
  failure: z.object({ text: z.string(), atUnixMs: z.number(), version: z.number() }).nullable(),
});
export type ArchiverState = z.infer<typeof archiverStateSchema>;
