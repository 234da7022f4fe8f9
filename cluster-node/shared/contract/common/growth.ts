/** What a node predicts from its flight record. */
import * as z from 'zod';
import { formatBytes, formatDuration, roundDuration } from './wording.ts';

/** Steady growth gets a warning if it reaches its limit within this time. */
export const STORAGE_GROWTH_HORIZON_MS = 14 * 86_400_000;

const growthForecastSchema = z.object({
  bytesPerDay: z.number().min(0),
  limitBytes: z.number().min(0),
  fullInMs: z.number().min(0),
  /** The period over which the rate was measured. */
  observedMs: z.number().min(0),
});
export type GrowthForecast = z.infer<typeof growthForecastSchema>;

/** A field is present only while it deserves a warning. */
export const storageGrowthSchema = z.object({
  quota: growthForecastSchema.optional(),
  disk: growthForecastSchema.optional(),
});
export type StorageGrowth = z.infer<typeof storageGrowthSchema>;

/** "40 MiB per day for at least 3 d". */
export function describeGrowthRate({ bytesPerDay, observedMs }: GrowthForecast): string {
  return `${formatBytes(bytesPerDay)} per day for at least ${formatDuration(observedMs)}`;
}

/** "full in about 9 d". */
export function describeTimeUntilFull({ fullInMs }: GrowthForecast): string {
  return `full in about ${formatDuration(roundDuration(Math.max(3_600_000, fullInMs)))}`;
}

export function describeGrowthForecast(what: keyof StorageGrowth, filling: GrowthForecast): string {
  const subject = what === 'quota' ? 'The database' : 'The used space';
  const limit = `the ${what} of ${formatBytes(filling.limitBytes)}`;
  return `${subject} has grown by ${describeGrowthRate(filling)}. At this rate, ${limit} will be ${describeTimeUntilFull(filling)}.`;
}
