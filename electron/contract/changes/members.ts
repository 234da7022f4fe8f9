/** Changes of a cluster's members and their previews. */
import * as z from 'zod';
import { consentSchema } from './consent.ts';
import { clusterIdSchema, folderSchema, hostIdSchema, nodeIdSchema } from '../model/model.ts';
import { changePreviewSchema } from './preview.ts';
import { domainToleranceSchema } from '../model/survival.ts';

const portSchema = z.number().int().min(1).max(65535).nullable();
const dataPlace = {
  dataFolder: folderSchema.nullable(),
  /** Accepts a data folder in memory or on the network. */
  allowUnsafeDisk: z.boolean().optional(),
};
/** A new node. null: the engine chooses. */
const newNode = {
  hostId: hostIdSchema,
  ...dataPlace,
  peerPort: portSchema,
  clientPort: portSchema,
};
const ofCluster = { clusterId: clusterIdSchema };

export const membershipChangeSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('add'), ...ofCluster, ...newNode }),
  z.object({ kind: z.literal('remove'), ...ofCluster, nodeId: nodeIdSchema }),
  /** Removes `nodeId`, even if its host does not answer, and adds a node on `hostId`. */
  z.object({
    kind: z.literal('replace'),
    ...ofCluster,
    nodeId: nodeIdSchema,
    ...newNode,
    /** If the node stays on its host and `dataFolder` is null, reuse an earlier attempt's folder, or else the old node's. */
    keepsDisk: z.boolean().optional(),
  }),
  /** Moves the node's data to another folder. null: the default one. */
  z.object({ kind: z.literal('move'), ...ofCluster, nodeId: nodeIdSchema, ...dataPlace }),
]);
export type MembershipChange = z.infer<typeof membershipChangeSchema>;

const quorumAtStageSchema = z.object({
  when: z.enum(['now', 'during', 'after']),
  voters: z.number().int(),
  /** Voters needed for writes. */
  size: z.number().int(),
  /** Voters expected to work at that time. */
  working: z.number().int(),
  /** How many more may fail. Below 0: writes stop. */
  tolerates: z.number().int(),
});
export type QuorumAtStage = z.infer<typeof quorumAtStageSchema>;

export const membershipPreviewSchema = changePreviewSchema.extend({
  quorums: z.array(quorumAtStageSchema),
  /** Fault tolerance after the change. Its risks also appear in `warnings`. Missing: the hosts have no labels. */
  survival: z.array(domainToleranceSchema).optional(),
  /** Writes stop while the change is made. */
  stopsWrites: z.boolean(),
  consent: consentSchema,
});
export type MembershipPreview = z.infer<typeof membershipPreviewSchema>;

/** The warnings that no longer apply once the change is complete. `node`: the name of the node that it affects. */
export function warningsDuringChange(quorums: readonly QuorumAtStage[], node: string | undefined): string[] {
  const during = quorums.find(({ when }) => when === 'during');
  if (during === undefined || during.tolerates > 0) return [];
  if (during.tolerates === 0) return ['During the change, no failure is tolerated.'];
  return [`Writes stop while ${node} is down: ${during.working} of ${during.voters} voters would work.`];
}
