/** Whether a cluster's clients are served, judged by the probes of its client ports and by the calls that nodes count. */
import * as z from 'zod';
import { type ProbedPath, probePathStates, probeFailures } from './probes.ts';
import { lockoutFailures, clientRefusalReasons } from './serving.ts';

/** Stands for the console where a member slot says who made a probe. */
export const CONSOLE_MEMBER_SLOT = 0;

export type ConsoleProbePath = ProbedPath & { readonly isThroughSsh?: boolean };

export const clientFindingSchema = z.object({
  /** How probes fail, why clients are refused, an alarm or the quota refuses puts, or the leader decides nothing. */
  kind: z.enum([...probeFailures, ...clientRefusalReasons, 'putsRefused', 'stalled']),
  /** The nodes at which it happens. */
  memberSlots: z.array(z.number().int()),
  /** Whose probes fail. Empty for the other kinds. */
  seenBy: z.array(z.number().int()),
  /** The name of a client that was served before, and how it is refused. Missing: it is about clients in general. */
  client: z.string().optional(),
  failure: z.enum(lockoutFailures).optional().catch(undefined),
});
export type ClientFinding = z.infer<typeof clientFindingSchema>;

/** The history holds a state by its position. */
export const clientStates = ['stopped', 'impaired', 'served'] as const;

export const clientServiceStatusSchema = z.object({
  /**
   * About the nodes that have a leader; the quorum is judged separately. `served`: there is no finding. `impaired`:
   * some clients, calls or paths fail. `stopped`: no client can write.
   */
  state: z.enum(clientStates),
  /** The most serious first. */
  findings: z.array(clientFindingSchema),
});
export type ClientServiceStatus = z.infer<typeof clientServiceStatusSchema>;

export const clientsViewSchema = clientServiceStatusSchema.extend({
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
      /** The console has no direct way, so its probe starts on the node's own host. */
      isThroughSsh: z.boolean().optional(),
    }),
  ),
});
export type ClientsView = z.infer<typeof clientsViewSchema>;
