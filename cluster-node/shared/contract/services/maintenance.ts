/** A cluster has one turn for maintenance. The host that holds it may go down: docs/operating/members.md. */
import * as z from 'zod';

export const DEFAULT_TURN_MS = 3_600_000;
export const turnBounds = { min: 10_000, max: 7 * 86_400_000 };
export const turnWaitBounds = { min: 0, max: 86_400_000 };
/** The turn of a stop only has to last until the node is down: from then on the others see that it is missing. */
export const STOP_TURN_MS = 15_000;
/** A node answers a call about the turn within this time. */
export const TURN_CALL_MS = 20_000;

/** The time is relative, because the clocks of hosts differ. */
export const turnSchema = z.object({
  turnId: z.string(),
  nodeId: z.string(),
  remainingMs: z.number().min(0).max(turnBounds.max),
  /** For one planned stop of the node, not for maintenance: it silences nothing and moves no leader. */
  isStop: z.boolean().optional(),
});
export type Turn = z.infer<typeof turnSchema>;

const turnRefusalSchema = z.object({
  kind: z.enum(['held', 'wouldLoseQuorum', 'degraded', 'tooFewVoters', 'stillLeads', 'notLevel', 'noAnswer', 'tooOld']),
  /** One sentence that names the cluster. */
  reason: z.string(),
  /** For a stop: only the maintenance of this other node is in the way. */
  inMaintenance: z.string().optional(),
  /** For a stop: the node does not serve. */
  isIdle: z.boolean().optional(),
});
export type TurnRefusal = z.infer<typeof turnRefusalSchema>;

/** `isChanged` false: the turn was already held, or already free. `turnId`: what the call has taken. */
export const turnResultSchema = z.union([
  z.object({ kind: z.literal('done'), isChanged: z.boolean(), turnId: z.string().optional() }),
  turnRefusalSchema,
]);
export type TurnResult = z.infer<typeof turnResultSchema>;

/** Any member can ask for `forNodeId`, whose host may be dead. */
const turnRequestSchema = z.object({ forNodeId: z.string(), timeoutMs: z.literal(TURN_CALL_MS).default(TURN_CALL_MS) });
export const takeTurnSchema = turnRequestSchema.extend({
  forMs: z.number().min(turnBounds.min).max(turnBounds.max),
  /** A quorum of the other voters is enough. Otherwise all of them must work. */
  allowsDegraded: z.boolean(),
  isStop: turnSchema.shape.isStop,
});
export type TurnWish = Pick<z.infer<typeof takeTurnSchema>, 'forMs' | 'allowsDegraded' | 'isStop'>;
export const releaseTurnSchema = turnRequestSchema.extend({
  /** Also if the node has not caught up. */
  isForced: z.boolean(),
  /** Ends only this turn, and none that has extended it since. */
  turnId: z.string().optional(),
});

/** Between nodes. Those of earlier releases ignore it. */
export const turnMessageSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('ask'),
    askId: z.string(),
    grant: turnSchema.optional(),
    /** Ids of turns of the same node that `grant` takes the place of. */
    replaces: z.array(z.string()).optional(),
    end: z.string().optional(),
    /** For a stop, a node that serves in spite of an injected fault counts as one that works. */
    isStop: z.boolean().optional(),
  }),
  z.object({ kind: z.literal('answer'), askId: z.string(), works: z.boolean(), turn: turnSchema.nullable() }),
  z.object({ kind: z.literal('holds'), turn: turnSchema }),
  z.object({ kind: z.literal('ended'), turnId: z.string() }),
]);
export type TurnMessage = z.infer<typeof turnMessageSchema>;
