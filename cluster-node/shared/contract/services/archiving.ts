/** What the nodes tell each other, and the console, about log archiving. */
import * as z from 'zod';

/** A position in the log. Every write that was acknowledged before its time is at or below its slot. */
export const logPointSchema = z.object({
  slot: z.number().int(),
  revision: z.number().int(),
  untilUnixMs: z.number(),
  /** The running checksum after the slot. Missing: unknown. */
  checksum: z.number().optional(),
  /** See histories.ts. Missing: not recorded. */
  historyId: z.string().optional(),
});
export type LogPoint = z.infer<typeof logPointSchema>;

/**
 * One history at a destination: its newest backup, and the end of the segments that lead to or continue that backup.
 */
export const archiveHeadsSchema = z.object({
  backup: logPointSchema.nullable(),
  log: logPointSchema.nullable(),
  /** While there is no segment: the backups before the newest, oldest first. The archived log may begin at one of them. */
  earlier: z.array(logPointSchema).optional(),
});
export type ArchiveHeads = z.infer<typeof archiveHeadsSchema>;

const archivingProgressSchema = archiveHeadsSchema.extend({
  location: z.string(),
  /** A higher version is newer. The archive's ends cannot order two reports, because a destination may lose files. */
  version: z.number(),
  /** When the destination was last listed, and the time of the newest backup that had been sent by then. */
  listed: z.object({ atUnixMs: z.number(), sentUnixMs: z.number() }),
  /**
   * Becomes 1 when the destination has no backup that the nodes' logs can continue, and increases with each backup
   * until archiving has caught up.
   */
  misses: z.number().int(),
});
export type ArchivingProgress = z.infer<typeof archivingProgressSchema>;

export const archiverStateSchema = z.object({
  /** The revision of the duties that the node follows. */
  revision: z.number(),
  progress: archivingProgressSchema.nullable(),
  /** The time of the newest backup that the node knows to be at the destination. */
  sentUnixMs: z.number(),
  /** The node can read its log from this slot on. */
  firstSlot: z.number().int(),
  leads: z.boolean(),
  /** The node is a voter with a quorum, and has no reason to doubt its log. */
  isAble: z.boolean(),
  isBusy: z.boolean(),
  /** `version`: the version of the archiving progress at the time of the failure. */
  failure: z.object({ text: z.string(), atUnixMs: z.number(), version: z.number() }).nullable(),
});
export type ArchiverState = z.infer<typeof archiverStateSchema>;
