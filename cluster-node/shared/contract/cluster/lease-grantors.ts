/** Who granted which leases, as nodes store it and tell each other. Snapshots do not have it. */
import * as z from 'zod';

export const MAX_GRANTOR_PAGE_LEASES = 2000;

const slot = z.number().int().min(0);
const decimalId = z.string().regex(/^-?\d{1,19}$/);

export const leaseGrantorPageSchema = z.object({
  /** All these leases existed at this slot. */
  existedAt: slot,
  /** Each lease has its id and the slot of its grant. */
  grantors: z.array(z.object({ author: z.string(), leases: z.array(z.tuple([decimalId, slot])) })),
});
export type LeaseGrantorPage = z.infer<typeof leaseGrantorPageSchema>;

/** A question with the ids of leases, or its answer. */
export const leaseGrantorCallSchema = z.union([
  z.array(decimalId).max(MAX_GRANTOR_PAGE_LEASES),
  leaseGrantorPageSchema,
]);
export type LeaseGrantorCall = z.infer<typeof leaseGrantorCallSchema>;
