/** History in the form that charts read. */
import * as z from 'zod';
import type { MetricName } from './metrics.ts';

/** `series[key][i]` is the value at `atUnixMs[i]`. null: unknown at that time. */
const columnsSchema = z.object({
  atUnixMs: z.array(z.number()),
  /** Keys are made by `seriesKey`. */
  series: z.record(z.string(), z.array(z.number().nullable())),
});

export const seriesBatchSchema = z.discriminatedUnion('reset', [
  /** Replaces everything before it. `notice`: what is missing, and why. null: nothing. */
  columnsSchema.extend({ reset: z.literal(true), notice: z.string().nullable() }),
  /** Adds to the batches before it. */
  columnsSchema.extend({ reset: z.literal(false) }),
]);
export type SeriesBatch = z.infer<typeof seriesBatchSchema>;

/** Such as "n-ab12cd34/commitP99Ms", "h-…/cpuRatio" or "c-…/writesPerSecond". */
export function seriesKey(id: string, metric: MetricName): string {
  return `${id}/${metric}`;
}
