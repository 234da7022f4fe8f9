/** A symptom as the fleet file holds it. */
import * as z from 'zod';
import { isCauseName, type CauseName } from '../../../../../cluster-node/shared/judgement/causes/catalog.ts';
import { healthConditionNames } from '../../../../../cluster-node/shared/judgement/judge.ts';
import { incidentSchema } from '../../../../contract/incidents/incidents.ts';

const sightingSchema = z.object({
  name: z.custom<CauseName>((name) => typeof name === 'string' && isCauseName(name)),
  nodes: z.array(z.string()).readonly(),
  fromUnixMs: z.number(),
  toUnixMs: z.number(),
  isFromRecords: z.boolean().optional(),
});
export type TrackedCause = z.infer<typeof sightingSchema>;

/** `incidentId` numbers the symptoms here. */
export const trackedSymptomSchema = incidentSchema
  .omit({ symptoms: true, lead: true, cause: true, servedAgainAtUnixMs: true })
  .extend({
    /** The number of the symptom's incident. Missing: it has none yet. */
    partOf: z.number().int().optional(),
    /** The symptom's worst condition so far, which `past` describes. Missing: unknown. */
    condition: z.enum(healthConditionNames).optional().catch(undefined),
    /** The causes that were named for the symptom, and the one that it holds. */
    causes: z.array(sightingSchema).optional().catch([]),
    causeName: z.string().optional(),
    /** Only for a series of crashes: how the node's runs ended. Missing: unknown. */
    exit: z.string().optional(),
    /** The symptom stays in its incident, whose post-mortem may not be possible to write again. */
    isSettled: z.boolean().optional(),
    /** The symptom stands for several short episodes. */
    isRecurring: z.boolean().optional(),
    past: incidentSchema.pick({ title: true, text: true }).optional(),
  });
export type TrackedSymptom = z.infer<typeof trackedSymptomSchema>;
