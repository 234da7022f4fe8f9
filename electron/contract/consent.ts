/** What an operator accepts: the facts that a preview showed. Each step that stops a node checks them again. */
import * as z from 'zod';
import { type ClusterView, clusterIdSchema, nodeIdSchema } from './model.ts';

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
  /** Identifies what an abandonment gives up. */
  abandons: z.string().max(4000).optional(),
});
export type Consent = z.infer<typeof consentSchema>;

/** For a restart of the nodes one by one, which stops writes only where the quorum needs every voter. */
export function consentToRestarts(cluster: ClusterView): Consent | undefined {
  const { clusterId, generationNumber: generation, nodes, quorum } = cluster;
  if (generation === undefined) return undefined;
  const members = nodes.map(({ nodeId }) => nodeId);
  return { clusterId, generation, members, serving: [], outage: quorum.voters - 1 < quorum.size };
}
