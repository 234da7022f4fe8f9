/** Lists the causes that an explanation rules out, and those that it cannot. */
import { isCoarseSample } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { IncidentExplanation } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { periodsOverlap } from '../../../shared/periods.ts';
import type { NamedCause } from './cause.ts';
import { eventsOf, type IndexedIncidentFacts } from './facts.ts';
import { causeRules } from './registry.ts';
import { isPartlyUnrecorded } from './unknowns.ts';

/**
 * Sorts the causes that were not found into those that a measurement rules out, and those that remain possible.
 * `period`: the time that matters.
 */
export function classifyUndetectedCauses(facts: IndexedIncidentFacts, found: readonly NamedCause[], period: Period) {
  const hasLostLines = facts.nodes.some((node) =>
    eventsOf(node, 'recordLost').some((one) => one.atUnixMs >= period.fromUnixMs),
  );
  const ruledOut: IncidentExplanation['ruledOut'] = [];
  if (hasLostLines || isPartlyUnrecorded(facts, period))
    return { ruledOut, doubts: ['Causes are ruled out only if every node has a flight record for the period.'] };
  const hasCoarseSamples = facts.samples.some((sample) => isCoarseSample(sample) && periodsOverlap(sample, period));
  const open: { title: string; sign: string | null }[] = [];
  for (const [cause, rule] of causeRules) {
    if (found.some(({ name }) => name === cause) || rule.isFoundAsAnother?.(facts)) continue;
    const sign = rule.sign?.(facts, cause) ?? null;
    const text = sign !== null || (rule.needsFineSamples && hasCoarseSamples) ? null : rule.against(facts);
    if (text === null) open.push({ title: `"${rule.title}"`, sign });
    else ruledOut.push({ cause, title: rule.title, text });
  }
  const doubts = [...Map.groupBy(open, ({ sign }) => sign)]
    .sort(([a], [b]) => Number(a === null) - Number(b === null))
    .map(([sign, same]) => {
      const titles = formatList(same.map(({ title }) => title));
      return sign === null
        ? `Not measured, and so not ruled out: ${titles}.`
        : `${titles} cannot be excluded: ${sign}.`;
    });
  return { ruledOut, doubts };
}
