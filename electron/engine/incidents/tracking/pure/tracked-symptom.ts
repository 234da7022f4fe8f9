/** A symptom as the fleet file holds it. */
import * as z from 'zod';
import { healthConditionNames } from '../../../../../cluster-node/shared/judgement/judge.ts';
import { incidentSchema } from '../../../../contract/incidents/incidents.ts';

/** `incidentId` numbers the symptoms here. */
export const trackedSymptomSchema = incidentSchema.omit({ symptoms: true }).extend({
  /** The number of the symptom's incident. Missing: it has none yet. */
  partOf: z.number().int().optional(),
  /** The symptom's worst condition so far, which `past` describes. Missing: unknown. */
  condition: z.enum(healthConditionNames).optional().catch(undefined),
  /** The symptom stands for several short episodes. */
  isRecurring: z.boolean().optional(),
  past: incidentSchema.pick({ title: true, text: true }).optional(),
});
export type TrackedSymptom = z.infer<typeof trackedSymptomSchema>;
