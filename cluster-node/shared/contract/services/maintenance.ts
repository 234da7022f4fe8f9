/** A cluster has one maintenance lock. The host that holds it may go down: docs/operating/members.md. */
import * as z from 'zod';

export const DEFAULT_MAINTENANCE_TTL_MS = 3_600_000;
export const maintenanceTtlBounds = { min: 10_000, max: 7 * 86_400_000 };
export const lockWaitBounds = { min: 0, max: 86_400_000 };
/** The lock for a stop only has to last until the node is down: from then on the others see that it is missing. */
export const NODE_STOP_LOCK_TTL_MS = 15_000;
/** A node answers a call about the maintenance lock within this time. */
export const MAINTENANCE_CALL_TIMEOUT_MS = 20_000;

/** The time is relative, because the clocks of hosts differ. */
export const maintenanceLockSchema = z.object({
  turnId: z.string(),
  nodeId: z.string(),
  remainingMs: z.number().min(0).max(maintenanceTtlBounds.max),
  /** The lock covers one planned stop of the node, not maintenance: it silences no alerts and moves no leader. */
  isStop: z.boolean().optional(),
});
export type MaintenanceLock = z.infer<typeof maintenanceLockSchema>;

const lockRefusalSchema = z.object({
  kind: z.enum(['held', 'wouldLoseQuorum', 'degraded', 'tooFewVoters', 'stillLeads', 'notLevel', 'noAnswer']),
  /** One sentence that names the cluster. */
  reason: z.string(),
  /** For a stop: the only obstacle is that this other node is in maintenance. */
  inMaintenance: z.string().optional(),
  /** For a stop: the node does not serve. */
  isIdle: z.boolean().optional(),
});
export type MaintenanceLockRefusal = z.infer<typeof lockRefusalSchema>;

/** `isChanged` false: the lock was already held, or already free. `turnId` identifies the lock that was acquired. */
export const maintenanceLockResultSchema = z.union([
  z.object({ kind: z.literal('done'), isChanged: z.boolean(), turnId: z.string().optional() }),
  lockRefusalSchema,
]);
export type MaintenanceLockResult = z.infer<typeof maintenanceLockResultSchema>;

/** Any member can ask for `forNodeId`, whose host may be dead. */
const lockRequestSchema = z.object({
  forNodeId: z.string(),
  timeoutMs: z.literal(MAINTENANCE_CALL_TIMEOUT_MS).default(MAINTENANCE_CALL_TIMEOUT_MS),
});
export const acquireMaintenanceLockSchema = lockRequestSchema.extend({
  forMs: z.number().min(maintenanceTtlBounds.min).max(maintenanceTtlBounds.max),
  /** A quorum of the other voters is enough. Otherwise all of them must work. */
  allowsDegraded: z.boolean(),
  isStop: maintenanceLockSchema.shape.isStop,
});
export type MaintenanceLockRequest = Pick<
  z.infer<typeof acquireMaintenanceLockSchema>,
  'forMs' | 'allowsDegraded' | 'isStop'
>;
export const releaseMaintenanceLockSchema = lockRequestSchema.extend({
  /** Releases the lock even if the node has not caught up. */
  isForced: z.boolean(),
  /** Releases only the lock with this id, and not a later extension of it. */
  turnId: z.string().optional(),
});

/** Lock messages between nodes. */
export const maintenanceLockMessageSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('ask'),
    askId: z.string(),
    grant: maintenanceLockSchema.optional(),
    /** Ids of the same node's locks that `grant` replaces. */
    replaces: z.array(z.string()).optional(),
    end: z.string().optional(),
    /** For a stop, a node counts as working if it serves clients, even under an injected fault. */
    isStop: z.boolean().optional(),
  }),
  z.object({
    kind: z.literal('answer'),
    askId: z.string(),
    works: z.boolean(),
    /** Why the node does not count as working; follows its name. Missing: unknown. */
    obstacle: z.string().optional(),
    turn: maintenanceLockSchema.nullable(),
  }),
  z.object({ kind: z.literal('holds'), turn: maintenanceLockSchema }),
  z.object({ kind: z.literal('ended'), turnId: z.string() }),
]);
export type MaintenanceLockMessage = z.infer<typeof maintenanceLockMessageSchema>;
