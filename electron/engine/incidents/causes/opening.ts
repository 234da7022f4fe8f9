/** A post-mortem never drops the cause that its incident holds. */
import { causeCatalog, type CauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { periodsOverlap, toPeriod, widenPeriod } from '../../../shared/periods.ts';
import { advice } from '../../state/failures/pure/advice.ts';
import { chartEvidence, type DetectedCause } from './cause.ts';
import { type IndexedIncidentFacts, SAMPLE_SKEW_MS } from './facts.ts';
import { nodeNamesOf } from './words.ts';

const isDuring = (one: Period, incident: Period) => periodsOverlap(one, widenPeriod(incident, SAMPLE_SKEW_MS));

export const hasOpenedIncident = (
  { openingFindings }: IndexedIncidentFacts,
  name: CauseName | undefined,
  one: Period,
) => openingFindings.some((opening) => opening.name === name && isDuring(one, opening));

/** Adds what the status saw and the records do not show, for example because a host is lost. */
export function withOpeningFindings(
  facts: IndexedIncidentFacts,
  name: CauseName,
  found: DetectedCause[],
): DetectedCause[] {
  const unrecorded = facts.openingFindings
    .filter((opening) => opening.name === name && !found.some((one) => isDuring(one, opening)))
    .map(({ nodes: names, ...incident }) => {
      const nodes = facts.nodes.filter((node) => names.includes(node.name));
      const proof = 'The status named this cause during the incident. The flight records do not show it.';
      return {
        ...toPeriod(incident),
        nodes,
        text: `the status reported "${causeCatalog[name].brief(nodeNamesOf(nodes) || 'the nodes')}"`,
        evidence: [chartEvidence(incident, [`${facts.clusterId}/clientService`], proof)],
        // Advice about clients needs details that only the records have.
        advice:
          nodes.length > 0
            ? undefined
            : advice('If it happens again, follow the advice in the status.', { kind: 'showStatus' }),
      };
    });
  return [...found, ...unrecorded];
}
