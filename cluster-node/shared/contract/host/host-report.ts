/** What a node finds on its own host, whether or not a console is connected. */
import * as z from 'zod';
import { drivesSchema } from './hardware.ts';
import { stringOf } from '../common/string-kinds.ts';

export const DRIVE_POLL_INTERVAL_MS = 600_000;
/** Allows for three missed readings. */
export const MAX_DRIVE_READING_AGE_MS = 35 * 60_000;
/** A finding that lasts is recorded this often. A warning may last for years. */
export const HOST_FINDING_REPEAT_MS = { bad: 60_000, warn: 3_600_000 } as const;

/** In a node's environment: the file in which root's timer leaves a `DriveReading`. */
export const DRIVES_FILE_VARIABLE = 'SYNOD_DRIVES_FILE';

export const driveReadingSchema = drivesSchema.extend({ atUnixMs: z.number() });
export type DriveReading = z.infer<typeof driveReadingSchema>;

export const hostComponents = ['drive', 'array', 'memory', 'temperature', 'space', 'network'] as const;

export const hostFindingSchema = z.object({
  part: z.enum([...hostComponents, 'unknown']).catch('unknown'),
  level: z.enum(['warn', 'bad']),
  /** Such as "array md0". */
  subject: stringOf('text'),
  text: stringOf('text'),
  nextStep: stringOf('text'),
});
export type HostFinding = z.infer<typeof hostFindingSchema>;

export const hostReportSchema = z.object({
  /** One for each subject, the worst first. */
  findings: z.array(hostFindingSchema),
  /** The node waits for a CPU. */
  isBusy: z.boolean().optional(),
  smart: z.object({
    /** On the host's clock. null: there was no reading since the node started. */
    readAtUnixMs: z.number().nullable(),
    /** The number of drives that responded at that reading. */
    drives: z.number().int(),
    /** Why some or all drives are not monitored. */
    unknown: z.string().nullable(),
    /** The timer's readings have stopped. */
    isOverdue: z.boolean(),
  }),
});
export type HostReport = z.infer<typeof hostReportSchema>;
