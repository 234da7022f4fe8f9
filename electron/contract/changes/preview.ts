/** What all previews share. Each adds the facts of its own change. */
import * as z from 'zod';
import { consentSchema } from './consent.ts';
import { riskSchema } from './risks.ts';
import { failureSchema } from '../model/model.ts';
import { remediesSchema } from '../model/remedies.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

export const objectionsSchema = z.object({
  /** Why the change is refused. Empty: it is allowed. */
  refusals: z.array(stringOf('text')),
  warnings: z.array(stringOf('text')),
  /** What the operator must accept. The warnings repeat their texts, except for deletions and possible risks. */
  risks: z.array(riskSchema).optional(),
  remedies: remediesSchema,
  /** How the call would fail, if not as `refused`. */
  failure: failureSchema.optional(),
});

export const changePreviewSchema = z.object({
  title: stringOf('text'),
  /** What the plan's steps do, in their order. */
  runs: z.array(stringOf('text')),
  ...objectionsSchema.shape,
  /** The facts that the preview rests on. Pass them back with the accepted risks. */
  consent: consentSchema.optional(),
});
export type ChangePreview = z.infer<typeof changePreviewSchema>;
