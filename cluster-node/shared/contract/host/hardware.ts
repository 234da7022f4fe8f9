/**
 * What a host's hardware reports: sensors, memory, arrays, drives. Anything that cannot be read has a reason and never
 * counts as healthy.
 */
import * as z from 'zod';

const section = <T extends z.ZodType>(item: T) =>
  z.object({
    found: z.array(item),
    /** Why some or all of the values could not be read; null: everything was read. */
    unknown: z.string().nullable(),
  });

export const temperatureSchema = z.object({
  /** "coretemp Core 0". */
  sensor: z.string(),
  celsius: z.number(),
  /** The temperature that the hardware calls critical; null: it reports none. */
  criticalCelsius: z.number().nullable(),
});

export const memoryControllerSchema = z.object({
  name: z.string(),
  /** Since boot. */
  corrected: z.number().int().min(0),
  uncorrected: z.number().int().min(0),
  /** Modules with errors, by their label. */
  modules: z.array(z.object({ label: z.string(), corrected: z.number().int(), uncorrected: z.number().int() })),
});

export const raidSchema = z.object({
  name: z.string(),
  /** "raid1"; null: it has none while it is inactive. */
  level: z.string().nullable(),
  isActive: z.boolean(),
  /** Number of disks that the array should have; null: an array without redundancy does not count them. */
  disks: z.number().int().nullable(),
  working: z.number().int().nullable(),
  /** "recovery", "resync", "check", "repair", "reshape"; null: nothing is being done. */
  action: z.string().nullable(),
  /** Progress of the action, in [0, 1]; null: it waits, or there is none. */
  progressRatio: z.number().min(0).max(1).nullable(),
});
export type Raid = z.infer<typeof raidSchema>;

/** Only a recovery restores redundancy. An array that is checked or resynchronised stays degraded. */
export function raidSeverity({ isActive, disks, working, action }: Raid): 'ok' | 'warn' | 'bad' {
  if (!isActive) return 'bad';
  if (disks === null || working === null || working >= disks) return 'ok';
  return action === 'recovery' ? 'warn' : 'bad';
}

export const hardwareReadingsSchema = z.object({
  temperatures: section(temperatureSchema),
  memory: section(memoryControllerSchema),
  raids: section(raidSchema),
});
export type HardwareReadings = z.infer<typeof hardwareReadingsSchema>;

export const driveAttributeSchema = z.object({
  /** "ata-5", "nvme-media-errors", "scsi-grown-defects": the same on every drive of its kind. */
  key: z.string(),
  /** The drive's own name for the attribute. */
  name: z.string(),
  value: z.number(),
  /** The vendor's own scale, where there is one: failing at or below `threshold`. */
  normalised: z.number().nullable(),
  threshold: z.number().nullable(),
  /**
   * Whether a value below the threshold predicts a failure. false: the drive is then only old or out of bounds. null:
   * unknown.
   */
  isPrefail: z.boolean().nullable().default(null),
});

export const driveSchema = z.object({
  /** The device argument for smartctl. */
  device: z.string(),
  type: z.string(),
  protocol: z.string().nullable(),
  model: z.string().nullable(),
  serial: z.string().nullable(),
  capacityBytes: z.number().nullable(),
  powerOnHours: z.number().nullable(),
  celsius: z.number().nullable(),
  /** The drive is solid-state; null: unknown. */
  isFlash: z.boolean().nullable().default(null),
  /** The drive's own verdict; null: it gives none. */
  passed: z.boolean().nullable(),
  attributes: z.array(driveAttributeSchema).max(64),
  /** Why nothing is known about the drive; null: something is known. */
  unknown: z.string().nullable(),
  /** The drive is there, but could not be asked. */
  obstacle: z.enum(['needsRoot', 'asleep']).optional().catch(undefined),
  /** The drive is attached through iSCSI, Fibre Channel, NVMe over Fabrics or USB. */
  isExternal: z.boolean().optional(),
});
export type Drive = z.infer<typeof driveSchema>;

export const drivesSchema = section(driveSchema);
export type Drives = z.infer<typeof drivesSchema>;

/** A drive's values when they were first read or last accepted, by attribute key. */
export const driveBaselineSchema = z.object({ atUnixMs: z.number(), values: z.record(z.string(), z.number()) });
export type DriveBaseline = z.infer<typeof driveBaselineSchema>;

export const driveHealthSchema = driveSchema.extend({
  level: z.enum(['ok', 'warn', 'bad', 'unknown']),
  /** null: never read. */
  baseline: driveBaselineSchema.nullable(),
  /** Significant changes since the baseline. */
  changes: z.array(
    z.object({
      key: z.string(),
      name: z.string(),
      was: z.number(),
      now: z.number(),
      sinceUnixMs: z.number(),
      meaning: z.string(),
      level: z.enum(['ok', 'warn', 'bad']),
    }),
  ),
});
export type DriveHealth = z.infer<typeof driveHealthSchema>;
