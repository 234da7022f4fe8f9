/** No peer heard the node, and its own record cannot be read. Its host may be off, frozen or cut off. */
import type { Period } from '../../../../contract/period.ts';
import { episodesOf, periodContains, toPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, chartEvidence, type DetectedCause, effectWeights, nodeSeriesKeys } from '../cause.ts';
import { hasMajorityFlightRecords } from '../effect.ts';
import { type IndexedIncidentFacts, type NodeIncidentFacts, peerReportsAbout } from '../facts.ts';

export const unheardNodeRule: CauseRule = {
  explainsNothing: true,
  find: (facts) =>
    facts.nodes
      .filter(({ problem, samples }) => problem !== null || samples.length === 0)
      .flatMap((node) =>
        episodesOf(
          peerReportsAbout(node).filter(
            ({ heartbeats, silentMs }) => heartbeats === 0 && (silentMs ?? 0) > facts.electionTimeoutMs,
          ),
        )
          .filter((episode) => !node.reports.some((report) => report.heartbeats && periodContains(episode, report)))
          .map((episode) => ({
            ...toPeriod(episode),
            nodes: [node],
            text: `no node with a flight record heard from ${node.name} on ${node.hostName}`,
            ...asLostHost(facts, node, episode),
            details: { isHostUnknown: node.problem !== null && !node.isHostReachable, isRemoved: node.isRemoved },
            symptomOf: ['faultInjected', 'linkSlow', 'linkLossy'],
            evidence: [
              chartEvidence(
                episode,
                nodeSeriesKeys(facts.nodes, 'decidedUpTo'),
                `No heartbeat came from ${node.name}, and it provided no flight record for that time.`,
              ),
            ],
          })),
      ),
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
