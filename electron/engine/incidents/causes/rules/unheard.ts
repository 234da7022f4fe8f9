/** No peer heard the node, and its own record cannot be read. Its host may be off, frozen or cut off. */
import type { Period } from '../../../../contract/period.ts';
import { toPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, type DetectedCause, effectWeights } from '../cause.ts';
import { hasMajorityFlightRecords } from '../effect.ts';
import type { IndexedIncidentFacts, NodeIncidentFacts } from '../facts.ts';
import { silenceEvidence, unrecordedSilencesOf } from '../silences.ts';

export const unheardNodeRule: CauseRule = {
  explainsNothing: true,
  find: (facts) =>
    unrecordedSilencesOf(facts)
      .filter(({ act }) => act === undefined)
      .map((silence) => {
        const { node } = silence;
        return {
          ...toPeriod(silence),
          nodes: [node],
          text: `no node with a flight record heard from ${node.name} on ${node.hostName}`,
          ...asLostHost(facts, node, silence),
          details: { isHostUnknown: node.problem !== null && !node.isHostReachable, isRemoved: node.isRemoved },
          symptomOf: ['faultInjected', 'linkSlow', 'linkLossy'],
          evidence: [silenceEvidence(facts, silence)],
        };
      }),
  against: () => 'Every node was in contact with a peer or provided its own flight record.',
};

/**
 * A node that the majority cannot hear commits no writes. If the console cannot reach its host either, the host is the
 * cause. A host that was lost before the period must not hide a new problem.
 */
function asLostHost(
  facts: IndexedIncidentFacts,
  node: NodeIncidentFacts,
  silence: Period,
): Pick<DetectedCause, 'harm' | 'briefs' | 'remark'> {
  const isCurrent = !node.isRemoved && silence.fromUnixMs >= facts.fromUnixMs && facts.goesOn(silence);
  if (
    node.problem === null ||
    node.isHostReachable !== false ||
    !isCurrent ||
    !hasMajorityFlightRecords(facts, silence)
  )
    return {};
  return {
    harm: { text: `Writes through ${node.name} stopped`, weight: effectWeights.oneClient },
    briefs: [`${node.hostName} is down or unreachable`],
    remark: `the console cannot reach ${node.hostName} either`,
  };
}
