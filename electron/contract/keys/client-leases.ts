/** Revokes all leases that one client has granted. */
import * as z from 'zod';
import { revokeClientLeasesCall } from '../../../cluster-node/shared/contract/clients/console-writes.ts';
import { leaseGrantorFilterSchema, inspectionCalls } from '../../../cluster-node/shared/contract/clients/inspection.ts';
import { call, fromHosts } from '../model/call.ts';
import { keyWriteRequestSchema } from './kv.ts';
import { clusterIdSchema } from '../model/model.ts';
import { changePreviewSchema } from '../changes/preview.ts';

const count = z.number().int().min(0);

const questionSchema = leaseGrantorFilterSchema.extend({ clusterId: clusterIdSchema });
export type LeaseRevocationRequest = z.infer<typeof questionSchema>;

/** The consent: what the preview covered, and how many leases had an unknown grantor. */
const planSchema = revokeClientLeasesCall.request;

const revocationPreviewSchema = changePreviewSchema.extend({
  plan: planSchema,
  ...inspectionCalls.GrantedLeases.answer.pick({ grantors: true, keyCount: true, keys: true }).shape,
});
export type LeaseRevocationPreview = z.infer<typeof revocationPreviewSchema>;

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
export type LeaseRevocationProgress = z.infer<typeof progressSchema>;

/** `before`: the answer to the previous step, or null. */
const stepSchema = keyWriteRequestSchema
  .omit({ key: true })
  .extend({ plan: planSchema, before: progressSchema.nullable() });
export type LeaseRevocationStep = z.infer<typeof stepSchema>;

export const clientLeaseCalls = {
  previewRevokeBy: call({ role: 'admin', ...fromHosts })
    .input(questionSchema)
    .output(revocationPreviewSchema),
  /**
   * Revokes one batch. It is safe to repeat. The last step fails with `consentOutdated` if previewed leases were kept.
   */
  revokeBy: call({ role: 'admin', ...fromHosts })
    .input(stepSchema)
    .output(progressSchema),
};

/** Revokes batch after batch. A caller that stops iterating stops the revocation between two batches. */
export async function* runLeaseRevocation(
  step: (order: LeaseRevocationStep) => Promise<LeaseRevocationProgress>,
  order: Omit<LeaseRevocationStep, 'before'>,
): AsyncGenerator<LeaseRevocationProgress> {
  for (let before: LeaseRevocationProgress | null = null; !before?.isComplete;) {
    before = await step({ ...order, before });
    yield before;
  }
}
