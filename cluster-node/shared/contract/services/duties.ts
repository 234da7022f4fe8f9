/**
 * Duties are what a cluster's nodes do by themselves while no console runs. They are in `duties.json` beside a node's
 * configuration, equal on all hosts. A node follows that file while it runs, so a change needs no restart and no quorum.
 */
import * as z from 'zod';
import { alertSettingsSchema } from './alert-settings.ts';
import { backupSettingsSchema } from './backups.ts';
import { proxySchema } from './outbound.ts';
import { standbySourceSchema } from './standby.ts';

/** Holds no secret, so it may be shown. */
export const nodeDutiesSchema = z.object({
  /** Grows with each change. */
  revision: z.number().int().min(1),
  alerts: alertSettingsSchema.optional(),
  backups: backupSettingsSchema.optional(),
  proxy: proxySchema.optional(),
  /** The source that a standby follows, and keeps frozen after its promotion. */
  standby: standbySourceSchema.optional(),
});
export type NodeDuties = z.infer<typeof nodeDutiesSchema>;

/** Passwords and tokens, by a name that begins with their duty, such as `alerts/ops`. */
export const dutySecretsSchema = z.record(z.string(), z.string());
export type DutySecrets = z.infer<typeof dutySecretsSchema>;

export const dutiesFileSchema = z.object({
  formatVersion: z.literal(1),
  duties: nodeDutiesSchema,
  secrets: dutySecretsSchema,
});
export type DutiesFile = Omit<z.infer<typeof dutiesFileSchema>, 'formatVersion'>;

export function serializeDuties({ duties, secrets }: DutiesFile): string {
  return `${JSON.stringify(dutiesFileSchema.parse({ formatVersion: 1, duties, secrets }), null, 2)}\n`;
}
