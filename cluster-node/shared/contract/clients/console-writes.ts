/** Changes that etcd's API cannot express. These methods need root, answer in JSON, and log only ordinary entries. */
import * as z from 'zod';
import { leaseGrantorFilterSchema, leaseIdSchema } from './inspection.ts';

const count = z.number().int().min(0);

/**
 * Writes those of the given keys that have not changed since a revision. Only the leader accepts it. The request is the
 * revision (big-endian), followed by a TxnRequest whose `success` has the puts and deletions of single keys.
 */
export const writeIfUnchangedCall = {
  path: '/synod.Console/WriteUnchanged',
  revisionBytes: 8,
  answer: z.object({ written: count, revision: count }),
} as const;
export type WriteIfUnchangedResult = z.infer<typeof writeIfUnchangedCall.answer>;

/**
 * Revokes a bounded number of a client's leases, and only what a preview has covered. Only the leader accepts it.
 */
export const revokeClientLeasesCall = {
  path: '/synod.Console/RevokeGranted',
  request: leaseGrantorFilterSchema.extend({
    generation: count,
    /** Leases that were granted after this slot stay. */
    grantedUpTo: count,
    /** Leases that gained a key after this revision stay. */
    attachedUpTo: count,
    /** The maximum number of leases that may match. */
    total: count,
    /** Leases whose grantor was unknown during the preview. */
    unattributed: count,
  }),
  answer: z.object({
    revoked: count,
    isComplete: z.boolean(),
    /** Nothing was revoked, because the generation differs or more than `total` leases match. */
    isOutdated: z.boolean(),
    /** Leases that stay because they gained a key. Exact only if `isComplete`. */
    spared: count,
    /** The client's leases that still exist, including those granted after `grantedUpTo`. */
    remaining: count,
    /** Leases whose grantor this node does not know. */
    unattributed: count,
  }),
} as const;
export type RevokeClientLeasesRequest = z.infer<typeof revokeClientLeasesCall.request>;
export type RevokedLeases = z.infer<typeof revokeClientLeasesCall.answer>;

/** Revokes one lease, unless it has gained a key since a preview. */
export const revokeIfUnchangedCall = {
  path: '/synod.Console/RevokeUnchanged',
  request: z.object({
    lease: leaseIdSchema,
    generation: count,
    /** The lease stays if it gained a key after this revision. */
    attachedUpTo: count,
    /**
     * Lets a follower accept the request. Unlike the leader, a follower cannot detect a key that is attached while it
     * forwards the revocation.
     */
    mayForward: z.boolean(),
  }),
  /** `revision` null: the lease stays, because it has gained a key or the generation differs. */
  answer: z.object({ revision: count.nullable() }),
} as const;
export type RevokeIfUnchangedRequest = z.infer<typeof revokeIfUnchangedCall.request>;
