/** What all previews share. Each adds the facts of its own change. */
import * as z from 'zod';
import { downgradeSchema } from './downgrade.ts';
import { failureSchema } from '../model/model.ts';
import { remediesSchema } from '../model/remedies.ts';

export const objectionsSchema = z.object({
  /** Why the change is refused. Empty: it is allowed. */
  refusals: z.array(z.string()),
  warnings: z.array(z.string()),
  /** The warnings that describe a loss for clients or data. Missing: none. */
  losses: z.array(z.string()).optional(),
  /** The change is a downgrade. The warnings say so too, and the call must accept it. */
  downgrade: downgradeSchema.optional(),
  remedies: remediesSchema,
  /** How the call would fail, if not as `refused`. */
  failure: failureSchema.optional(),
});

/** The common form of previews. Those with a different title or steps extend `objectionsSchema` instead. */
export const changePreviewSchema = z.object({
  title: z.string(),
  /** What the plan's steps do, in their order. */
  runs: z.array(z.string()),
  ...objectionsSchema.shape,
});
export type ChangePreview = z.infer<typeof changePreviewSchema>;
