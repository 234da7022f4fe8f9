/** Leases, and the locks and elections that are built on them. Keys, names and values are in the form of `keyText`. */
import * as z from 'zod';
import { revokeIfUnchangedCall } from '../../../cluster-node/shared/contract/clients/console-writes.ts';
import {
  leaseIdSchema,
  listedLeaseSchema,
  type ListedLease,
  listedLockSchema,
  MAX_LISTED_LOCK_WAITERS,
} from '../../../cluster-node/shared/contract/clients/inspection.ts';
import { authorName } from '../../../cluster-node/shared/contract/clients/stamp.ts';
import { call, fromHosts } from '../model/call.ts';
import { clientLeaseCalls } from './client-leases.ts';
import { keySearchTextSchema } from './key-search.ts';
import { keyWriteRequestSchema, keyWriteResultSchema, kvReadRequestSchema, kvReadResultSchema } from './kv.ts';

export const MAX_LEASE_ROWS = 200;

const nowSchema = kvReadRequestSchema.omit({ revision: true });
const windowSchema = nowSchema.extend({
  text: keySearchTextSchema,
  offset: z.number().int().min(0),
  limit: z.number().int().min(1).max(MAX_LEASE_ROWS),
});
export type LeasePageRequest = z.infer<typeof windowSchema>;
/** `total`: all that match, also outside the window. */
const countedSchema = kvReadResultSchema.extend({ total: z.number().int() });

const leaseListSchema = countedSchema.extend({ leases: z.array(listedLeaseSchema) });
export type LeaseList = z.infer<typeof leaseListSchema>;

const lockPageRequestSchema = windowSchema.extend({
  /** `text` is the name, and not only a part of it. */
  isWholeName: z.boolean().default(false),
  /** The maximum number of waiters listed for each lock. */
  placesUpTo: z.number().int().min(0).max(MAX_LISTED_LOCK_WAITERS),
});
export type LockPageRequest = z.infer<typeof lockPageRequestSchema>;
const lockListSchema = countedSchema.extend({ locks: z.array(listedLockSchema) });
export type LockList = z.infer<typeof lockListSchema>;

const leaseRequestSchema = nowSchema.extend({ lease: leaseIdSchema });
export type LeaseReadRequest = z.infer<typeof leaseRequestSchema>;
/** The consent to a revocation: the state that its preview showed. */
const planSchema = revokeIfUnchangedCall.request.pick({ generation: true, attachedUpTo: true });
const leaseReadSchema = kvReadResultSchema.extend({
  /** null: there is no such lease. */
  found: listedLeaseSchema.nullable(),
  /** The locks that the lease holds or waits for. */
  locks: z.array(listedLockSchema),
  /** What revoking the lease would do, in sentences. */
  revocation: z.object({ runs: z.array(z.string()), warnings: z.array(z.string()), plan: planSchema }),
});
export type LeaseReadResult = z.infer<typeof leaseReadSchema>;

const leaseRevokeSchema = keyWriteRequestSchema.omit({ key: true }).extend({
  lease: leaseIdSchema,
  /** Must repeat the id. */
  confirmLease: z.string(),
  /** The preview's plan. */
  plan: planSchema,
});
export type RevokeLeaseRequest = z.infer<typeof leaseRevokeSchema>;

export const grantorText = ({ grantedBy }: ListedLease): string => (grantedBy ? authorName(grantedBy) : 'unknown');

export const leaseCalls = {
  /** Lists leases in the order of their grants, each with one of its keys. `text` must occur in the id or a key. */
  list: call({ role: 'operator', ...fromHosts })
    .input(windowSchema)
    .output(leaseListSchema),
  get: call({ role: 'operator', ...fromHosts })
    .input(leaseRequestSchema)
    .output(leaseReadSchema),
  /**
   * Revokes a lease and deletes its keys. Fails with `consentOutdated` if the lease has gained a key since the preview.
   * After `changeUnknown`, it may have been revoked.
   */
  revoke: call({ role: 'admin', ...fromHosts })
    .input(leaseRevokeSchema)
    .output(keyWriteResultSchema),
  ...clientLeaseCalls,
  /** Locks and elections by name. `text` is in the name. */
  locks: call({ role: 'operator', ...fromHosts })
    .input(lockPageRequestSchema)
    .output(lockListSchema),
};
