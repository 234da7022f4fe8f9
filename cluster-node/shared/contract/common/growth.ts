/** What a node predicts from its flight record. */
import * as z from 'zod';
import { formatBytes, formatDuration, roughly } from './wording.ts';

/** Steady growth gets a warning if it reaches its limit within this time. */
export const GROWTH_HORIZON_MS = 14 * 86_400_000;

const fillingSchema = z.object({
  bytesPerDay: z.number().min(0),
  limitBytes: z.number().min(0),
  fullInMs: z.number().min(0),
  /** The period over which the rate was measured. */
  observedMs: z.number().min(0),
});
export type Filling = z.infer<typeof fillingSchema>;

/** A field is present only while it deserves a warning. */
export const growthSchema = z.object({ quota: fillingSchema.optional(), disk: fillingSchema.optional() });
export type Growth = z.infer<typeof growthSchema>;

/** "40 MiB per day for at least 3 d". */
export function describeRate({ bytesPerDay, observedMs }: Filling): string {
  return `${formatBytes(bytesPerDay)} per day for at least ${formatDuration(observedMs)}`;
}

/** "full in about 9 d". */
export function describeTimeLeft({ fullInMs }: Filling): string {
  return `full in about ${formatDuration(roughly(Math.max(3_600_000, fullInMs)))}`;
}

export function describeFilling(what: keyof Growth, filling: Filling): string {
  const subject = what === 'quota' ? 'The database' : 'The used space';
  const limit = `the ${what} of ${formatBytes(filling.limitBytes)}`;
  return `${subject} has grown by ${describeRate(filling)}. At this rate, ${limit} will be ${describeTimeLeft(filling)}.`;
}
