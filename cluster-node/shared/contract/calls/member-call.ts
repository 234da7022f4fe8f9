/** How a node asks the leader for a membership change, and the answer. These are not Paxos messages. */
import * as z from 'zod';
import { memberChangeRefusalSchema, configurationChangeSchema, memberSchema } from '../cluster/configuration.ts';
import { leaderSiteCallSchema } from '../cluster/leader-site.ts';
import { leaseGrantorCallSchema } from '../cluster/lease-grantors.ts';
import { logChecksumReportSchema } from '../cluster/log-report.ts';
import { memoryRoomSchema } from '../cluster/store-memory.ts';
import { maintenanceLockMessageSchema } from '../services/maintenance.ts';
import { archiverStateSchema } from '../services/archiving.ts';
import { backupVerifierStateSchema } from '../services/verification.ts';
import { clientArrivalNoteSchema } from '../clients/client-arrival.ts';
import { formerSourceNoteSchema } from '../clients/former-source.ts';
import { fairSharingReportSchema } from '../clients/client-limits.ts';

const memberChangeOutcomeSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('changed'), members: z.array(memberSchema) }),
  z.object({ kind: z.literal('refused'), refusal: memberChangeRefusalSchema, reason: z.string() }),
  z.object({ kind: z.literal('notLeader') }),
  /** The change may still be decided. */
  z.object({ kind: z.literal('unknown') }),
]);
export type MemberChangeOutcome = z.infer<typeof memberChangeOutcomeSchema>;

const memberChangeCallSchema = z.union([
  z.object({ id: z.number(), change: configurationChangeSchema }),
  z.object({ id: z.number(), outcome: memberChangeOutcomeSchema }),
]);
export type MemberChangeCall = z.infer<typeof memberChangeCallSchema>;

/** Pairs of a slot that renewed leases and the minimum time, in milliseconds, that has elapsed on those leases. */
const slotAgesSchema = z.array(z.tuple([z.number(), z.number().min(0)]));
export type LeaseRenewalAges = z.infer<typeof slotAgesSchema>;

const leaseCallSchema = z.union([
  z.object({ leaseAges: slotAgesSchema }),
  /** Clients cannot get through to the sender, because it is overloaded. */
  z.object({ leaseGrace: z.literal(true) }),
]);
export type LeaseTimingCall = z.infer<typeof leaseCallSchema>;

/** A node ignores calls that it does not know. */
const memberCallSchema = z.union([
  z.object({ log: logChecksumReportSchema }),
  ...leaseCallSchema.options,
  z.object({ grantors: leaseGrantorCallSchema }),
  /** The sender's time of day. */
  z.object({
    unixMs: z
      .number()
      .int()
      .min(0)
      .max(2 ** 47),
  }),
  ...memberChangeCallSchema.options,
  ...leaderSiteCallSchema.options,
  z.object({ shipping: archiverStateSchema }),
  z.object({ verification: backupVerifierStateSchema }),
  z.object({ maintenance: maintenanceLockMessageSchema }),
  z.object({ sharing: fairSharingReportSchema }),
  z.object({ memory: memoryRoomSchema }),
  z.object({ formerSource: formerSourceNoteSchema }),
  z.object({ clientArrival: clientArrivalNoteSchema }),
  z.object({ hasLocalReaders: z.boolean() }),
  /** The majority that a recovery took for lost has returned. */
  z.object({ formerQuorum: z.literal(true) }),
]);
export type MemberCall = z.infer<typeof memberCallSchema>;

/** Only the thread for alerts reads the text. */
const memberGossipSchema = z.object({ alerts: z.string() });
export type MemberGossip = z.infer<typeof memberGossipSchema>;
/** A call is recognized by its field names, because a union would build an error for each schema that does not match. */
const forms = [...memberCallSchema.options, memberGossipSchema].map((schema) => ({
  schema,
  fields: Object.keys(schema.shape),
}));

/** A `MemberCall` on a connection between nodes. */
export interface MemberCallFrame {
  readonly kind: 'memberCall';
  readonly json: string;
}

/** null: the frame holds no call. */
export function parseMemberCall({ json }: MemberCallFrame): MemberCall | MemberGossip | null {
  try {
    const call: unknown = JSON.parse(json);
    if (typeof call !== 'object' || call === null) return null;
    return forms.find(({ fields }) => fields.every((field) => field in call))?.schema.parse(call) ?? null;
  } catch {
    return null;
  }
}
