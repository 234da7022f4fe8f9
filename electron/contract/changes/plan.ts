/** The steps of a plan for hosts. */
import * as z from 'zod';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

export const planStepSchema = z.object({
  /** The operation shows all steps of a phase as one step. */
  phase: stringOf('text'),
  kind: stringOf('safe'),
  /** A path, a user or a node. */
  target: stringOf('name'),
  change: z.enum(['create', 'update', 'remove', 'start', 'restart', 'stop']),
  /** Lines that begin with `- ` and `+ `. Secrets appear as digests only. null: no difference to show. */
  diff: z.string().nullable(),
  why: stringOf('text'),
  /** The step only writes the plan's `settingChanges` into a node's configuration. */
  isOfSettings: z.literal(true).optional(),
});

export const hostPlanSchema = z.object({
  hostId: stringOf('safe'),
  host: stringOf('name'),
  /** In the order in which they run. Empty: nothing to do. */
  steps: z.array(planStepSchema),
  /** What the operator may have to do on the host, such as firewall rules, which Synod does not change. */
  hints: z.array(stringOf('text')),
});
export type HostPlan = z.infer<typeof hostPlanSchema>;

export function hasRestarts({ hosts }: { readonly hosts: readonly HostPlan[] }): boolean {
  return hosts.some(({ steps }) => steps.some(({ change }) => change === 'restart'));
}
