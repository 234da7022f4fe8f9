/**
 * Duties are what a cluster's nodes do by themselves while no console runs. They are in `duties.json` beside a node's
 * configuration, equal on all hosts. A node follows that file while it runs, so a change needs no restart and no quorum.
 */
import * as z from 'zod';
import { alertSettingsSchema } from './alert-settings.ts';
import { caBundleJsonReviver, caBundleJsonReplacer } from '../cluster/authorities.ts';
import { backupSettingsSchema } from './backups.ts';
import { proxySchema } from './outbound.ts';

/** Holds no secret, so it may be shown. */
export const nodeDutiesSchema = z.object({
  /** Grows with each change. */
  revision: z.number().int().min(1),
  alerts: alertSettingsSchema.optional(),
  backups: backupSettingsSchema.optional(),
  proxy: proxySchema.optional(),
});
export type NodeDuties = z.infer<typeof nodeDutiesSchema>;

/** Passwords and tokens, by a name that begins with their duty, such as `alerts/ops`. */
export const dutySecretsSchema = z.record(z.string(), z.string());
export type DutySecrets = z.infer<typeof dutySecretsSchema>;

const dutiesFileSchema = z.object({
  formatVersion: z.literal(1),
  duties: nodeDutiesSchema,
  secrets: dutySecretsSchema,
});
export type DutiesFile = Omit<z.infer<typeof dutiesFileSchema>, 'formatVersion'>;

export function serializeDuties({ duties, secrets }: DutiesFile): string {
  return `${JSON.stringify(dutiesFileSchema.parse({ formatVersion: 1, duties, secrets }), caBundleJsonReplacer, 2)}\n`;
}

/** null: this release cannot use the text. No reason is given, because a parser's message may quote a secret. */
export function parseDuties(text: string): DutiesFile | null {
  try {
    const { duties, secrets } = dutiesFileSchema.parse(JSON.parse(text, caBundleJsonReviver));
    return { duties, secrets };
  } catch {
    return null;
  }
}
