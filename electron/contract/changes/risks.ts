/** What a change may cost, and what an operator has accepted. Only the engine's runner compares the two. */
import * as z from 'zod';
import type { Role } from '../model/person.ts';
import { consentSchema } from './consent.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

export const riskKinds = [
  /** Writes stop, and that is what the operator has asked for, as with a fault. */
  'interruption',
  /** Another cost of what the operator has asked for, such as the history that a lower limit deletes. */
  'consequence',
  /** Data is deleted or replaced. The operator types the `subject`, which is the name of its cluster or node. */
  'deletion',
  /** Writes stop, although that is not the change's purpose. */
  'outage',
  /** Clients lose their access. */
  'lockout',
  /** Authentication is turned off, although that is not the change's purpose. */
  'exposure',
  /** Writes or last copies are lost beyond the change's purpose. */
  'loss',
  /** The nodes are downgraded. The `subject` is the present release. */
  'downgrade',
] as const;

export const riskSchema = z.object({
  kind: z.enum(riskKinds),
  /** What is affected, and how, in complete sentences. */
  text: stringOf('text'),
  /** Accepting a risk with another subject does not cover this one. */
  subject: z.string().max(200).optional(),
  /** Only the run can tell whether the risk arises. If it does and was not accepted, the change stops before it. */
  isPossible: z.literal(true).optional(),
});
export type Risk = z.infer<typeof riskSchema>;

/** The command line accepts these with `--yes`. Each of the others has an option of its own. */
const ORDINARY_RISKS: ReadonlySet<Risk['kind']> = new Set(['interruption', 'consequence', 'deletion']);

/** The least role that may accept all these risks. */
export function roleForRisks(risks: readonly Pick<Risk, 'kind'>[] = []): Role {
  return risks.every(({ kind }) => ORDINARY_RISKS.has(kind)) ? 'operator' : 'admin';
}

export const acceptedSchema = z.object({
  risks: z
    .array(riskSchema.pick({ kind: true, subject: true }))
    .max(1000)
    .default([]),
  /** The preview's facts. Missing: the cluster's state at the time of the call is accepted. */
  consent: consentSchema.optional(),
});
export type Accepted = z.infer<typeof acceptedSchema>;
