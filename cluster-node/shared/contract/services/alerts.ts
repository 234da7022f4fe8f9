/** What a node says about its alerts. */
import * as z from 'zod';
import { outboundFailureCauses } from './outbound.ts';

/** A problem is reported once it has lasted this long, unless the operator chooses otherwise. */
export const DEFAULT_ALERT_AFTER_MS = 10_000;
export const alertDelayBounds = { min: 1000, max: 600_000 };
/** Time to connect to a receiver, and for one call that waits for a test. */
export const ALERT_SEND_TIMEOUT_MS = 8000;

/** `waiting`: the attempt is still running. `token`: the receiver requires a token, or a different token. */
export const deliveryFailureCauseSchema = z
  .enum([...outboundFailureCauses, 'waiting', 'token', 'wrongUrl', 'wrongFormat', 'mailLogin', 'mailAddresses'])
  .catch('unknown');
export type DeliveryFailureCause = z.infer<typeof deliveryFailureCauseSchema>;

export const firingAlertSchema = z.object({
  key: z.string(),
  level: z.enum(['warn', 'bad']),
  title: z.string(),
  sinceUnixMs: z.number(),
  isSilenced: z.boolean(),
  /** The alert's problem is intermittent, so it may be absent right now. */
  isRecurring: z.boolean().optional(),
});

export const alertStatusSchema = z.object({
  firing: z.array(firingAlertSchema),
  /** Receivers to which this node cannot deliver a pending message, or whose last test failed. */
  failures: z.array(
    z.object({
      receiver: z.string(),
      sinceUnixMs: z.number(),
      reason: z.string(),
      cause: deliveryFailureCauseSchema.optional(),
    }),
  ),
});
export type AlertStatus = z.infer<typeof alertStatusSchema>;

/** `failure` null: the receiver took the message. */
export const alertTestOutcomeSchema = z.object({
  receiver: z.string(),
  failure: z.string().nullable(),
  cause: deliveryFailureCauseSchema.optional(),
});
export type AlertTestOutcome = z.infer<typeof alertTestOutcomeSchema>;
