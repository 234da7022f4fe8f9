/** A symptom as the fleet file holds it. Earlier releases kept each as an incident, without the optional fields. */
import * as z from 'zod';
import { healthConditionNames } from '../../../../../cluster-node/shared/judgement/judge.ts';
import { incidentSchema } from '../../../../contract/incidents/incidents.ts';

/** `incidentId` numbers the symptoms here. */
export const trackedSymptomSchema = incidentSchema.omit({ symptoms: true }).extend({
  /** The number of the symptom's incident. */
  partOf: z.number().int().optional(),
  /** The symptom's worst condition so far, which `past` describes. */
  condition: z.enum(healthConditionNames).optional().catch(undefined),
  /** The symptom stands for several short episodes. */
  isRecurring: z.boolean().optional(),
  past: incidentSchema.pick({ title: true, text: true }).optional(),
});
export type TrackedSymptom = z.infer<typeof trackedSymptomSchema>;

/** Release 0.4.0 reports the whole fleet file as corrupt if it finds the kind `growth`, so that kind is stored as a flag. */
export function toStoredSymptom(symptom: TrackedSymptom): z.input<typeof storedSymptomSchema> {
  return symptom.kind === 'growth' ? { ...symptom, kind: 'alarm', isGrowth: true } : symptom;
}

export const storedSymptomSchema = trackedSymptomSchema
  .extend({ isGrowth: z.boolean().optional() })
  .transform(({ isGrowth, ...symptom }): TrackedSymptom => (isGrowth ? { ...symptom, kind: 'growth' } : symptom));

/** The number of the symptom's incident. null: it has none yet. */
export function incidentNumberOf({ partOf, condition, incidentId }: TrackedSymptom): number | null {
  return partOf ?? (condition === undefined ? incidentId : null);
}
