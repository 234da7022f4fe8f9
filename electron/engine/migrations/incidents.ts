/** Converts the stored symptoms, and the progress of the search for incidents. */
import * as z from 'zod';
import { isCauseName } from '../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { TrackedSymptom } from '../incidents/tracking/pure/tracked-symptom.ts';

/**
 * Releases up to 0.7.0 store the kind `growth` as an alarm with a flag. The first releases stored no condition, and each
 * symptom was an incident of its own. Symptoms without `causes` were grouped by other rules, and keep their incidents.
 * They have only the name of their cause, without its nodes.
 */
export function migrateSymptom({ isGrowth, ...symptom }: TrackedSymptom & { isGrowth?: unknown }): TrackedSymptom {
  const isOwnIncident = symptom.condition === undefined && symptom.partOf === undefined;
  const { causeName: name, beganAtUnixMs: fromUnixMs, seenAtUnixMs: toUnixMs } = symptom;
  return {
    ...symptom,
    ...(isGrowth === true && { kind: 'growth' }),
    ...(symptom.causes === undefined && isCauseName(name) && { causes: [{ name, nodes: [], fromUnixMs, toUnixMs }] }),
    ...(isOwnIncident && { partOf: symptom.incidentId }),
    ...(symptom.causes === undefined &&
      symptom.endedAtUnixMs !== null &&
      symptom.partOf !== undefined && { isSettled: true }),
  };
}

const SEARCHED_BACK_MS = 24 * 3_600_000;
const withoutGapsSchema = z.looseObject({ upToUnixMs: z.number(), gaps: z.undefined().optional() });

/** Release 0.4.0 searched only one day back, and did not store which periods it skipped. */
export function migrateSearchProgress(doc: unknown, clusterCreatedAtUnixMs: number | undefined): unknown {
  const progress = withoutGapsSchema.safeParse(doc).data;
  if (progress === undefined) return doc;
  const { upToUnixMs: notedAtUnixMs } = progress;
  const [fromUnixMs, toUnixMs] = [clusterCreatedAtUnixMs ?? notedAtUnixMs, notedAtUnixMs - SEARCHED_BACK_MS];
  const text = 'An earlier release may have skipped parts of this period. The search has not finished yet.';
  return {
    ...progress,
    gaps: fromUnixMs < toUnixMs ? [{ fromUnixMs, toUnixMs, reason: 'pending', text, notedAtUnixMs }] : [],
  };
}
