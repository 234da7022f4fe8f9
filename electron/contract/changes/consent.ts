/** What an operator accepts: the facts that a preview showed. Each step that stops a node checks them again. */
import * as z from 'zod';
import { activeClientLimitSchema } from '../../../cluster-node/shared/contract/clients/client-limits.ts';
import { clusterIdSchema, nodeIdSchema } from '../model/model.ts';

const count = z.number().int().min(0);

export const consentSchema = z.object({
  clusterId: clusterIdSchema,
  generation: z.number().int(),
  members: z.array(nodeIdSchema).max(100),
  /** The voters that the preview counted on to keep serving. Empty: any quorum will do. */
  serving: z.array(nodeIdSchema).max(100),
  /** The preview said that writes stop, or may. */
  outage: z.boolean(),
  /** The node in maintenance of which the preview warned. */
  maintenance: nodeIdSchema.optional(),
  /** Identifies the unfinished change that the `abandon` action discards. */
  abandons: z.string().max(4000).optional(),
  /** The limit on a client that the change replaces or removes. null: there was none. */
  replacesLimit: activeClientLimitSchema.nullable().optional(),
  /** Only for a restore or recovery, which stops all nodes. */
  data: z
    .object({
      /** The hosts that do not answer: their names for a restore, and the ids of their nodes for a recovery. */
      away: z.array(z.string()),
      /** The change only finishes an interrupted one, and keeps what was written since. */
      continues: z.boolean(),
      /** The digest of the snapshot to restore, or the number of the generation to go back to. */
      source: z.string().optional(),
      /** What a recovery keeps. */
      kept: z
        .object({
          keptUpTo: count,
          lostSlots: count,
          /** The values that were read and are not kept, summed over all sources. */
          droppedSlots: count.default(0),
          isComplete: z.boolean(),
          /** The member slots whose disks are not used, because logs differ. Missing: none. */
          unused: z.array(count).optional(),
        })
        .optional(),
    })
    .optional(),
});
export type Consent = z.infer<typeof consentSchema>;
export type DataLossConsent = Consent & { data: NonNullable<Consent['data']> };

export function consentToDataLoss(
  about: Pick<DataLossConsent, 'clusterId' | 'generation' | 'members' | 'data'>,
): DataLossConsent {
  return { ...about, serving: [], outage: true };
}
