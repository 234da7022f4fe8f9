/** Dates an outage by the flight records. */
import { isCoarseSample } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import { isOutage } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import type { IncidentFacts } from '../../../../contract/incidents/causes.ts';
import { effectEndOf, type Incident } from '../../../../contract/incidents/incidents.ts';
import { periodsOverlap } from '../../../../shared/periods.ts';
import { analyzePeriod, SAME_TIME_MS } from '../../causes/explain.ts';

/** Two readings of a record may differ by this much. */
const SAME_READING_MS = 250;

/** null: the records agree with the incident, or cannot date it better. An end of null stays as it is. */
export function recordedTimesOf(incident: Incident, given: IncidentFacts) {
  if (!isOutage(incident)) return null;
  const { facts, notable } = analyzePeriod({ ...given, incidents: [incident] }, 'UTC');
  const endUnixMs = effectEndOf(incident);
  const seen = { fromUnixMs: incident.beganAtUnixMs, toUnixMs: endUnixMs ?? Infinity };
  const effect = notable.effects.find((one) => one.reach === 'everyone' && periodsOverlap(one, seen));
  if (effect === undefined || facts.samples.some(isCoarseSample)) return null;
  const isOff = (edge: keyof typeof seen) => {
    const offMs = Math.abs(effect[edge] - seen[edge]);
    return offMs > SAME_READING_MS && offMs <= SAME_TIME_MS;
  };
  const toUnixMs = isOff('toUnixMs') && !facts.goesOn(effect) ? effect.toUnixMs : null;
  if (!isOff('fromUnixMs') && toUnixMs === null) return null;
  return { fromUnixMs: (isOff('fromUnixMs') ? effect : seen).fromUnixMs, toUnixMs };
}
