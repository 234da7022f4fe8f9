/** Maintenance and reboots of hosts. A cluster's view says who is in maintenance. */
import * as z from 'zod';
import {
  DEFAULT_MAINTENANCE_TTL_MS,
  maintenanceTtlBounds,
  lockWaitBounds,
} from '../../../cluster-node/shared/contract/services/maintenance.ts';
import { hostIdSchema } from '../model/model.ts';

export const REBOOT_WAIT_MS = 15 * 60_000;
export const MAINTENANCE_EXIT_WAIT_MS = 60_000;
export const rebootWaitBounds = { ...lockWaitBounds, min: 10_000 };

const within = ({ min, max }: typeof maintenanceTtlBounds) => z.number().int().min(min).max(max);
const forMs = within(maintenanceTtlBounds).default(DEFAULT_MAINTENANCE_TTL_MS);

export const rebootRequestSchema = z.object({
  hostIds: z.array(hostIdSchema).min(1).max(1000),
  /** For `/bin/sh`, as root, before each reboot. */
  command: z
    .string()
    .trim()
    .min(1)
    .max(8000)
    .refine((text) => !text.includes('\0'), 'a command cannot contain a NUL character')
    .nullable()
    .default(null),
  /** The duration of each host's maintenance, which is also the command's timeout. */
  forMs,
  /** The timeout of each wait: for the maintenance lock, for the boot, and for the nodes. */
  waitMs: within(rebootWaitBounds).default(REBOOT_WAIT_MS),
  allowsDegraded: z.boolean().default(false),
});
export type RebootRequest = z.infer<typeof rebootRequestSchema>;

export const enterMaintenanceSchema = z.object({
  hostId: hostIdSchema,
  forMs,
  waitMs: within(lockWaitBounds).default(0),
});
export const exitMaintenanceSchema = z.object({
  hostId: hostIdSchema,
  /** Does not wait until the host's nodes have caught up. */
  isForced: z.boolean().default(false),
  waitMs: within(lockWaitBounds).default(MAINTENANCE_EXIT_WAIT_MS),
});
