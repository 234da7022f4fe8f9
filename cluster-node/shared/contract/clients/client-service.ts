/** Whether a cluster's clients are served, judged by the probes of its client ports and by the calls that nodes count. */
import * as z from 'zod';
import { type ProbedPath, probePathStates, probeFailures } from './probes.ts';
import { clientLockoutFailures, clientRefusalReasons, rejectionReasonSchema } from './serving.ts';

/** The member slot that identifies the console as the source of a probe. */
export const CONSOLE_MEMBER_SLOT = 0;

export type ConsoleProbePath = ProbedPath & { readonly isThroughSsh?: boolean };

export const clientFindingSchema = z.object({
  /**
   * A probe failure, a reason for refusing clients, puts refused by a node, a stalled leader, invalid writes, a closed
   * cluster, clients whose hosts do not reply, or a client that misses deleted keys.
   */
  kind: z.enum([
    ...probeFailures,
    ...clientRefusalReasons,
    'putsRefused',
    'stalled',
    'invalid',
    'turnedAway',
    'unreachable',
    'keysMissing',
  ]),
  /** The affected nodes. */
  memberSlots: z.array(z.number().int()),
  /** The members whose probes fail. Empty for the other kinds. */
  seenBy: z.array(z.number().int()),
  /**
   * `client` names a client that keeps failing, and `failure` says how it is refused. Missing: the finding is about
   * all clients.
   */
  client: z.string().optional(),
  /** Some of the clients that a finding without `client` is about. */
  clients: z.array(z.string()).optional(),
  failure: z.enum(clientLockoutFailures).optional().catch(undefined),
  rejection: rejectionReasonSchema,
  /** The other requests of `client` succeed. */
  isPartial: z.boolean().optional(),
  /** It is unknown whether `client` was served before, or still is in part. */
  mayBeNew: z.boolean().optional(),
  lastError: z.string().optional(),
});
export type ClientFinding = z.infer<typeof clientFindingSchema>;

/** The history stores a state as its index in this list. */
export const clientServiceStates = ['stopped', 'impaired', 'served'] as const;

export const clientServiceStatusSchema = z.object({
  /**
   * Says nothing while no node has a leader; the quorum is judged separately. `served`: there is no finding.
   * `impaired`: some clients, calls or paths fail. `stopped`: no client can write.
   */
  state: z.enum(clientServiceStates),
  /** The most serious first. */
  findings: z.array(clientFindingSchema),
});
export type ClientServiceStatus = z.infer<typeof clientServiceStatusSchema>;

export const clientServiceViewSchema = clientServiceStatusSchema.extend({
  /** Such as "Clients cannot connect." null: there is no finding. */
  headline: z.string().nullable(),
  /** One sentence for each finding. */
  reasons: z.array(z.string()),
  /** Every path to a client port, by member slots. */
  paths: z.array(
    z.object({
      from: z.number().int(),
      to: z.number().int(),
      state: z.enum(probePathStates),
      /** The console has no direct route, so its probe starts on the node's own host. */
      isThroughSsh: z.boolean().optional(),
    }),
  ),
});
export type ClientServiceView = z.infer<typeof clientServiceViewSchema>;
