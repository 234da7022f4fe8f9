/** The replicated state of a cluster that is or was a standby. */
import * as z from 'zod';
import { leaseIdSchema } from '../../shared/contract/clients/inspection.ts';
import { standbyStageSchema, standbyStopSchema } from '../../shared/contract/clients/standby.ts';

export const standbyStateSchema = z.object({
  /** Counts the changes of this state. */
  version: z.number().int(),
  stage: standbyStageSchema,
  /** The id of the cluster that the first leader has followed. A duty that names another source is ignored. */
  sourceId: z.string().nullable(),
  /** Counts the promotions that were begun. */
  attempt: z.number().int(),
  /** The standby has every write that its source had acknowledged by this time. */
  syncedAtUnixMs: z.number().nullable(),
  verifiedAtUnixMs: z.number().nullable(),
  stop: standbyStopSchema.nullable(),
  /** The slot of the promotion; 0 before it. */
  openedAt: z.number().int(),
  /** The promotion has lost writes, so the leases from before it are not renewed. */
  isLossy: z.boolean(),
  isSourceFrozen: z.boolean(),
});
export type StandbyState = z.infer<typeof standbyStateSchema>;

export const NEW_STANDBY: StandbyState = {
  version: 0,
  stage: 'following',
  sourceId: null,
  attempt: 0,
  syncedAtUnixMs: null,
  verifiedAtUnixMs: null,
  stop: null,
  openedAt: 0,
  isLossy: false,
  isSourceFrozen: false,
};

/** What a change of the state may also do. `admin-change.ts` adds the users. */
export const standbyEditSchema = z.object({
  /**
   * The change applies only to this version. A leader reads the version before it asks the source, so a deposed leader's
   * late change can neither bring back old leases or users nor open a standby whose source was thawed.
   */
  after: z.number().int(),
  set: standbyStateSchema.omit({ version: true, openedAt: true }).partial().optional(),
  /** Leases with their time to live in seconds. */
  leases: z.array(z.tuple([leaseIdSchema, z.number().int().min(0)])).optional(),
  /** A lease that still has keys stays until their deletion has arrived. */
  endedLeases: z.array(leaseIdSchema).optional(),
  compactTo: z.number().int().optional(),
  /** Skips this many revisions, and compacts the history. */
  revisionBump: z.number().int().min(1).optional(),
});
