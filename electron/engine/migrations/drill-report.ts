/** Converts a stored drill report of any release to today's form. */
import * as z from 'zod';
import { drillReportSchema } from '../../contract/drills/drills.ts';

/** An empty list or null: the release did not record it. */
const figuresSchema = z.looseObject({ writeGaps: z.unknown().default([]), lateWrites: z.unknown().default(null) });

const anyReleaseSchema = z.looseObject({
  figures: figuresSchema,
  clientWays: z.unknown().default([]),
  prediction: z.union([z.string(), z.looseObject({ figures: figuresSchema, isWhole: z.unknown().default(null) })]),
  previous: z.looseObject({ figures: figuresSchema }).nullable(),
});

export const storedDrillReportSchema = z.preprocess(
  (stored) => anyReleaseSchema.safeParse(stored).data ?? stored,
  drillReportSchema,
);
