/** The preview for changes that show only a list of steps. */
import * as z from 'zod';
import { alertChangeSchema } from './alerts.ts';
import { baseCall } from '../model/call.ts';
import { certificateRotationRequestSchema } from '../model/certificates.ts';
import { enterMaintenanceSchema, exitMaintenanceSchema, rebootRequestSchema } from './maintenance.ts';
import { clusterIdSchema } from '../model/model.ts';
import { changePreviewSchema } from './preview.ts';
import { backupSettingsChangeSchema } from '../model/scheduled-backups.ts';

const clusterId = clusterIdSchema;

const orderSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('restart'), clusterId }),
  z.object({ kind: z.literal('deleteSetAside'), clusterId }),
  z.object({ kind: z.literal('alertSettings'), clusterId, changes: z.array(alertChangeSchema).min(1).max(64) }),
  backupSettingsChangeSchema.extend({ kind: z.literal('backupSettings'), clusterId }),
  certificateRotationRequestSchema.omit({ why: true }).extend({ kind: z.literal('rotation'), clusterId }),
  enterMaintenanceSchema.extend({ kind: z.literal('enterMaintenance') }),
  exitMaintenanceSchema.extend({ kind: z.literal('endMaintenance') }),
  rebootRequestSchema.extend({ kind: z.literal('reboot') }),
]);
export type PlannedStepsRequest = z.input<typeof orderSchema>;

export const plannedStepsCalls = {
  /** Changes nothing. Conflicts with running operations are temporary, so only the change's own call checks them. */
  steps: baseCall
    .input(orderSchema)
    .output(
      changePreviewSchema
        .pick({ runs: true })
        .extend(changePreviewSchema.pick({ refusals: true, warnings: true }).partial().shape),
    ),
};
