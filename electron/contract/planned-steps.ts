/** The preview of the changes that have nothing to show but their steps. */
import * as z from 'zod';
import { alertChangeSchema } from './alerts.ts';
import { call } from './call.ts';
import { rotateOrderSchema } from './certificates.ts';
import { enterSchema, exitSchema, rebootSchema } from './maintenance.ts';
import { clusterIdSchema } from './model.ts';
import { previewSchema } from './preview.ts';
import { backupChangeSchema } from './scheduled-backups.ts';

const clusterId = clusterIdSchema;

const orderSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('restart'), clusterId }),
  z.object({ kind: z.literal('deleteSetAside'), clusterId }),
  z.object({ kind: z.literal('alertSettings'), clusterId, changes: z.array(alertChangeSchema).min(1).max(64) }),
  backupChangeSchema.extend({ kind: z.literal('backupSettings'), clusterId }),
  rotateOrderSchema.omit({ why: true }).extend({ kind: z.literal('rotation'), clusterId }),
  enterSchema.extend({ kind: z.literal('enterMaintenance') }),
  exitSchema.extend({ kind: z.literal('endMaintenance') }),
  rebootSchema.extend({ kind: z.literal('reboot') }),
]);
export type StepsOrder = z.input<typeof orderSchema>;

export const planCalls = {
  /** Changes nothing. Only the change's own call judges conflicts with running operations, which pass. */
  steps: call
    .input(orderSchema)
    .output(
      previewSchema.pick({ runs: true }).extend(previewSchema.pick({ refusals: true, warnings: true }).partial().shape),
    ),
};
