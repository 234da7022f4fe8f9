/** What a cluster is to the other clusters of its service. */
import * as z from 'zod';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

/** `frozen`: it was replaced, whether or not its nodes have heard of that. `successor`: it keeps a former source frozen. */
const pairRoleSchema = z.enum(['source', 'standby', 'successor', 'frozen']);
export type PairRole = z.infer<typeof pairRoleSchema>;

/** etcd has no `clusterId`. A cluster with one may be unknown to this console. */
const sideSchema = z.object({ name: z.string(), clusterId: stringOf('safe').optional() });

export const pairViewSchema = z.object({
  /** A successor that has a standby is a `source`. */
  role: pairRoleSchema,
  /** Names the other sides, in sentences. */
  text: z.string(),
  source: sideSchema.optional(),
  standbys: z.array(sideSchema),
  formerSource: sideSchema.optional(),
  /** The cluster that serves in place of this one, or of its source. */
  successor: sideSchema.optional(),
});
export type PairView = z.infer<typeof pairViewSchema>;
