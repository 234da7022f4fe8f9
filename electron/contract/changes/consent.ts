/** What an operator accepts: the facts that a preview showed. Each step that stops a node checks them again. */
import * as z from 'zod';
import { activeClientLimitSchema } from '../../../cluster-node/shared/contract/clients/client-limits.ts';
import { type ClusterView, clusterIdSchema, nodeIdSchema } from '../model/model.ts';

export const consentSchema = z.object({
  clusterId: clusterIdSchema,
  generation: z.number().int().min(1),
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
});

const count = z.number().int().min(0);

/** The facts of a preview that the operator accepts. The restore stops if they no longer hold. */
export const restoreConsentSchema = z.object({
  /** The generation whose data is replaced. */
  generation: count.min(1),
  /** The digest of the backup's snapshot, or the number of the generation to go back to. */
  source: z.string(),
  nodeIds: z.array(nodeIdSchema),
  /** Names of the hosts that do not answer, and whose nodes keep the old data for now. */
  away: z.array(z.string()),
  /** The restore only finishes an interrupted restore, and keeps what was written since. */
  continues: z.boolean(),
});
export type RestoreConsent = z.infer<typeof restoreConsentSchema>;

/** The facts of a preview that the operator accepts. The recovery stops if they no longer hold. */
export const recoveryConsentSchema = z.object({
  /** The generation of the data, and the last slot that is kept of it. */
  generation: z.number().int(),
  keptUpTo: count,
  lostSlots: count,
  /** The values that were read and are not kept, summed over all sources. */
  droppedSlots: count.default(0),
  isComplete: z.boolean(),
  /** The nodes whose hosts do not answer. */
  away: z.array(nodeIdSchema),
  /** The member slots whose disks are not used, because logs differ. Missing: none. */
  unused: z.array(count).optional(),
  /** The call only finishes an interrupted recovery. */
  continues: z.boolean(),
});
export type RecoveryConsent = z.infer<typeof recoveryConsentSchema>;

/** The engine's internal form of consent. Restore and recovery calls convert their own forms to and from it. */
export const engineConsentSchema = consentSchema.extend({
  generation: z.number().int(),
  /** Only for a restore or recovery, which stops all nodes. `away` has names of hosts or ids of nodes. */
  data: z
    .object({
      away: z.array(z.string()),
      continues: z.boolean(),
      /** Identifies the data to restore. */
      source: z.string().optional(),
      /** What a recovery keeps. */
      kept: recoveryConsentSchema
        .pick({ keptUpTo: true, lostSlots: true, droppedSlots: true, isComplete: true, unused: true })
        .optional(),
    })
    .optional(),
});
export type Consent = z.infer<typeof engineConsentSchema>;
export type DataLossConsent = Consent & { data: NonNullable<Consent['data']> };

export function consentToDataLoss(
  about: Pick<DataLossConsent, 'clusterId' | 'generation' | 'members' | 'data'>,
): DataLossConsent {
  return { ...about, serving: [], outage: true };
}

export function fromRestoreConsent(
  clusterId: string,
  { generation, nodeIds, ...data }: RestoreConsent,
): DataLossConsent {
  return consentToDataLoss({ clusterId, generation, members: nodeIds, data });
}

export function asRestoreConsent({ generation, members, data }: DataLossConsent): RestoreConsent {
  return { generation, source: data.source ?? '', nodeIds: members, away: data.away, continues: data.continues };
}

export function fromRecoveryConsent(clusterId: string, given: RecoveryConsent): DataLossConsent {
  const { generation, away, continues, ...kept } = given;
  return consentToDataLoss({ clusterId, generation, members: [], data: { away, continues, kept } });
}

export function asRecoveryConsent({ generation, data: { away, continues, kept } }: DataLossConsent): RecoveryConsent {
  return { generation, keptUpTo: 0, lostSlots: 0, droppedSlots: 0, isComplete: false, ...kept, away, continues };
}

/** The consent to a rolling restart. It accepts an outage only if the quorum needs every voter, or the plan stops writes. */
export function consentToRestarts(
  cluster: ClusterView,
  plan?: { stopsWrites?: boolean | undefined },
): Consent | undefined {
  const { clusterId, generationNumber: generation, nodes, quorum } = cluster;
  if (generation === undefined) return undefined;
  const members = nodes.map(({ nodeId }) => nodeId);
  return { clusterId, generation, members, serving: [], outage: plan?.stopsWrites || quorum.voters - 1 < quorum.size };
}
