/** The steps of a plan for hosts. */
import * as z from 'zod';

export const planStepSchema = z.object({
  /** The operation shows all steps of a phase as one step. */
  phase: z.string(),
  kind: z.string(),
  /** A path, a user or a node. */
  target: z.string(),
  change: z.enum(['create', 'update', 'remove', 'start', 'restart', 'stop']),
  /** Lines that begin with `- ` and `+ `. Secrets appear as digests only. null: no difference to show. */
  diff: z.string().nullable(),
  why: z.string(),
  /** The step only writes the plan's `settingChanges` into a node's configuration. */
  isOfSettings: z.literal(true).optional(),
});

export const hostPlanSchema = z.object({
  hostId: z.string(),
  host: z.string(),
  /** In the order in which they run. Empty: nothing to do. */
  steps: z.array(planStepSchema),
  /** What the operator may have to do on the host, such as firewall rules, which Synod does not change. */
  hints: z.array(z.string()),
});
export type HostPlan = z.infer<typeof hostPlanSchema>;

export function hasRestarts({ hosts }: { readonly hosts: readonly HostPlan[] }): boolean {
  return hosts.some(({ steps }) => steps.some(({ change }) => change === 'restart'));
}
