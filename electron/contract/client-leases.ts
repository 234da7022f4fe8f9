/** Revokes all leases that one client has granted. */
import * as z from 'zod';
import { revokeGrantedCall } from '../../cluster-node/shared/contract/clients/console-writes.ts';
import { grantorFilterSchema, inspections } from '../../cluster-node/shared/contract/clients/inspection.ts';
import { call } from './call.ts';
import { changeSchema } from './kv.ts';
import { clusterIdSchema } from './model.ts';
import { previewSchema } from './preview.ts';

const count = z.number().int().min(0);

const questionSchema = grantorFilterSchema.extend({ clusterId: clusterIdSchema });
export type RevocationQuestion = z.infer<typeof questionSchema>;

/** The consent: what the preview covered, and how many leases had an unknown grantor. */
const planSchema = revokeGrantedCall.request.extend({ unattributed: count.optional() });

const revocationPreviewSchema = previewSchema.extend({
  plan: planSchema,
  ...inspections.GrantedLeases.answer.pick({ grantors: true, keyCount: true, keys: true }).shape,
});
export type RevocationPreview = z.infer<typeof revocationPreviewSchema>;

const progressSchema = z.object({
  revocationId: z.string().regex(/^a-[a-z0-9]{1,32}$/),
  revoked: count,
  /** The response to a batch was lost, so `revoked` may not include that batch. */
  isLowerBound: z.boolean().default(false),
  /** The client's leases that still exist, including those granted after the preview. */
  remaining: count,
  isComplete: z.boolean(),
  outcome: z.string(),
});
export type RevocationProgress = z.infer<typeof progressSchema>;

/** `before`: the answer to the previous step, or null. */
const stepSchema = changeSchema.omit({ key: true }).extend({ plan: planSchema, before: progressSchema.nullable() });
export type RevocationStep = z.infer<typeof stepSchema>;

export const clientLeaseCalls = {
  previewRevokeBy: call.input(questionSchema).output(revocationPreviewSchema),
  /** Revokes one batch. It is safe to repeat. The last step fails with `consentOutdated` if previewed leases had to stay. */
  revokeBy: call.input(stepSchema).output(progressSchema),
};

/** Revokes batch after batch. A caller that stops iterating stops the revocation between two batches. */
export async function* runRevocation(
  step: (order: RevocationStep) => Promise<RevocationProgress>,
  order: Omit<RevocationStep, 'before'>,
): AsyncGenerator<RevocationProgress> {
  for (let before: RevocationProgress | null = null; !before?.isComplete; ) {
    before = await step({ ...order, before });
    yield before;
  }
}
