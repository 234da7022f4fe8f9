/** Long work that keeps a node from serving, and its progress. */
import * as z from 'zod';

const nodeWorkProgressSchema = z.object({
  /**
   * `compute`: the node does not answer, and the agent counts its CPU time in seconds. `replay` counts slots. The others
   * count the bytes of a snapshot.
   */
  kind: z.enum(['compute', 'check', 'import', 'fetch', 'load', 'write', 'replay']),
  done: z.number().min(0),
  /** May be an estimate. null: unknown. */
  total: z.number().min(0).nullable(),
  /** The slot of a peer's snapshot. */
  slot: z.number().optional(),
});
export type NodeWorkProgress = z.infer<typeof nodeWorkProgressSchema>;

/** null: there is none. Missing: unknown. */
export const reportedWorkProgressSchema = nodeWorkProgressSchema.nullable().optional().catch(undefined);
