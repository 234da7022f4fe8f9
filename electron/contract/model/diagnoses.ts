/** What is wrong with a cluster now, where, and what to do about it. */
import * as z from 'zod';
import { diagnosisKinds } from '../../../cluster-node/shared/contract/common/conditions.ts';
import { lastErrorsSchema } from '../../../cluster-node/shared/contract/common/last-error.ts';
import { remediesSchema } from './remedies.ts';

export const healthSchema = z.object({
  level: z.enum(['ok', 'warn', 'bad', 'unknown']),
  /** The level to display, if it differs from `level`, which scripts get. `overload` or a growth warning shows as `warn`. */
  shownLevel: z.enum(['warn']).optional(),
  /** Such as "Ready for writes." */
  headline: z.string(),
  /** How many nodes may fail, which are missing, and what else was found. */
  detail: z.string(),
  /** `detail` as a list. */
  points: z.array(z.string()),
  /** For each point, the kind of its diagnosis or incident. */
  pointKinds: z.array(z.string()),
  /** The errors behind the problems, as they were seen. */
  lastErrors: lastErrorsSchema,
  /** Remedies for clients that are not served, and for certificate problems. */
  remedies: remediesSchema,
  /** Hosts that are short of CPU. This affects neither `level` nor the exit code until clients notice it. */
  overload: z.object({ text: z.string(), nextStep: z.string(), hostIds: z.array(z.string()) }).optional(),
});

export const diagnosisSchema = z.object({
  kind: z.enum(diagnosisKinds),
  level: z.enum(['warn', 'bad']),
  /** The affected nodes. Empty: no node is at fault. */
  nodeIds: z.array(z.string()),
  /** One sentence that names the nodes and their hosts. */
  cause: z.string(),
  nextStep: z.string(),
  remedies: remediesSchema,
});
export type Diagnosis = z.infer<typeof diagnosisSchema>;

/** A future risk, which does not affect the health. */
export const healthCautionSchema = diagnosisSchema.omit({ level: true }).extend({
  kind: z.enum([
    'endsAtLogout',
    'downAfterReboot',
    'alertsFail',
    'alertsSilenced',
    'dutiesMissing',
    'maintenance',
    'drivesUnread',
    'backupFolder',
  ]),
});
export type HealthCaution = z.infer<typeof healthCautionSchema>;

/** What Synod itself is doing to a cluster, or has left undone. */
export const managedChangeStatusSchema = z.object({
  /** The change's position in the cluster's list `unfinished`, if it is there. */
  unfinishedAt: z.number().int().optional(),
  state: z.enum(['running', 'blocking', 'interrupted', 'unapplied', 'maintenance']),
  text: z.string(),
  /** The first remedy continues the change, or ends the maintenance. `abandonChange` follows where that is possible. */
  remedies: remediesSchema,
});

/** What to do first. The first remedy does what the first sentence says. */
export const recommendedStepSchema = z.object({
  nextStep: z.string(),
  remedies: remediesSchema,
  /** The step concerns the cluster's `change`. */
  isOfChange: z.boolean(),
});
