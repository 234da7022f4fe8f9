/** How a standby's nodes reach their source, and the call that promotes them. */
import * as z from 'zod';
import { stringOf } from '../common/string-kinds.ts';

export const STANDBY_KEY_SECRET_NAME = 'standby/key';
export const STANDBY_PASSWORD_SECRET_NAME = 'standby/password';

export const standbySourceSchema = z.object({
  /** For people: a cluster's name, or etcd's first endpoint. */
  name: stringOf('name'),
  /** Set if the source is a cluster of the console that has created the standby. */
  clusterId: stringOf('safe').optional(),
  /** The id in the headers of the source's responses. The nodes follow and freeze no other cluster. */
  etcdClusterId: stringOf('safe').regex(/^\d{1,20}$/),
  /** "https://host:port" or "http://host:port". */
  endpoints: z.array(stringOf('address')).min(1),
  /** Those of the endpoints that are no member's own, and may be a load balancer. */
  indirectEndpoints: z.array(stringOf('address')).optional(),
  /** The source's certificates still name these addresses, which a standby does not need. */
  formerAddresses: z.array(stringOf('address')).optional(),
  /** PEM. Missing: Node.js's CAs verify the source. */
  ca: z.string().optional(),
  cert: z.string().optional(),
  /** The serial numbers of the certificates that consoles issued before `cert`. They are revoked with it. */
  formerSerials: z.array(stringOf('safe')).optional(),
  user: z.string().optional(),
  /** The number of the source's record when a console last copied from it. A console with an older record copies nothing. */
  recordSequence: z.number().optional(),
});
export type StandbySource = z.infer<typeof standbySourceSchema>;

/** The size of a request. */
export const requestSizeSchema = z.object({ requestBytes: z.number(), txnOps: z.number() });
export type RequestSize = z.infer<typeof requestSizeSchema>;

export const promotionOrderSchema = z.object({
  /** Calls with the same id ask about the same attempt. */
  requestId: z.string().max(100),
  /** Opens the standby even if it cannot get the source's last writes, and then skips this many revisions. null: no loss. */
  bumpIfLossy: z.number().int().min(1).nullable(),
  /** The standby stays closed if its data shows a larger request. */
  limits: requestSizeSchema.optional(),
  /** The standby stays closed if it lacks changes to its source's service. */
  mustBeUpToDate: z.boolean().optional(),
});
export type PromotionOrder = z.infer<typeof promotionOrderSchema>;

export const promotionResultSchema = z.discriminatedUnion('state', [
  /** Repeat the call, at the leader. */
  z.object({ state: z.literal('running') }),
  /** `frozenMs`: from the freeze until the standby opened. null: unknown. */
  z.object({ state: z.literal('promoted'), isComplete: z.boolean(), frozenMs: z.number().nullable() }),
  z.object({
    state: z.literal('failed'),
    reason: z.string(),
    /** Another standby has frozen the source, so even accepting a loss does not help. */
    hasRival: z.boolean(),
    /** The data shows a request above the order's limits. */
    exceedsLimits: z.boolean().optional(),
    /** The standby lacks changes to its source's service. */
    isOutdated: z.boolean().optional(),
    /** The source may be frozen until the standby reaches it again. */
    mayBeFrozen: z.boolean(),
  }),
]);
export type PromotionResult = z.infer<typeof promotionResultSchema>;
