/** What is wrong with a cluster now, where, and what to do about it. */
import * as z from 'zod';
import { remediesSchema } from './remedies.ts';

export const diagnosisSchema = z.object({
  kind: z
    .enum([
      'certificatesExpired',
      'frozen',
      'failed',
      'stopped',
      'notReporting',
      'diskFull',
      'diskHangs',
      'cutOff',
      'quotaReached',
      'alarmActivated',
      'portBlocked',
      'clientsFail',
      'injectedFault',
      'alarm',
      'diskSlow',
      'certificatesExpiring',
    ])
    .catch('alarm'),
  level: z.enum(['warn', 'bad']),
  /** The nodes that have it. Empty: it is no node's fault. */
  nodeIds: z.array(z.string()),
  /** One sentence that names the nodes and their hosts. */
  cause: z.string(),
  nextStep: z.string(),
  remedies: remediesSchema,
});
export type Diagnosis = z.infer<typeof diagnosisSchema>;

/** Nothing is wrong now, so the health does not count it. A kind of a later release is read as the milder one. */
export const cautionSchema = diagnosisSchema.omit({ level: true }).extend({
  kind: z
    .enum([
      'endsAtLogout',
      'downAfterReboot',
      'alertsFail',
      'alertsSilenced',
      'dutiesMissing',
      'maintenance',
      'drivesUnread',
      'backupFolder',
    ])
    .catch('downAfterReboot'),
});
export type Caution = z.infer<typeof cautionSchema>;

/** The most serious first. */
export const diagnosisKinds = diagnosisSchema.shape.kind.unwrap().options;
