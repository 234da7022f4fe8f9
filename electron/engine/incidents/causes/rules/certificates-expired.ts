/** Certificates of the cluster or of a client had expired. Connections that are already open go on. */
import { isLinkRefusalByPeer } from '../../../../../cluster-node/shared/contract/cluster/link-problems.ts';
import type { Period } from '../../../../contract/basics/period.ts';
import { episodesOf, toPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, type DetectedCause, journalEvidence } from '../cause.ts';
import { type IndexedIncidentFacts, textIfCallsCounted, type NodeIncidentFacts } from '../facts.ts';
import { linkProblemsOf, signOfLinkProblem } from '../links.ts';
import {
  cannotConnectHarm,
  findRefusedClients,
  clientPortProbesOf,
  signOfRefusals,
  extendToFirstProbeFailure,
} from '../refusals.ts';
import { membersDuring } from '../tenure.ts';

export const certificatesExpiredRule: CauseRule = {
  explainsNothing: true,
  find: (facts, name) => [...ofCluster(facts), ...findRefusedClients(facts, name)],
  sign: (facts, name) =>
    signOfRefusals(facts, name, 'an out-of-date certificate') ?? signOfLinkProblem(facts, (flaw) => flaw === 'expired'),
  against: (facts) =>
    textIfCallsCounted(facts, 'No node recorded an expired certificate at its client port or its peer port.'),
};

/** When the node's certificates expire. A node that is down does not say, but the console has copies. */
const endOf = (facts: IndexedIncidentFacts, { present }: NodeIncidentFacts) =>
  present?.certificatesExpireAtUnixMs ?? facts.certificatesExpireAtUnixMs ?? Number.POSITIVE_INFINITY;

/** Whether the nodes disagreed on the validity of certificates, although these had not expired. */
export function hadWrongClock(facts: IndexedIncidentFacts): boolean {
  if (facts.nodes.some((node) => endOf(facts, node) < facts.toUnixMs)) return false;
  return linkProblemsOf(facts).some(({ flaw }) => flaw === 'notYetValid' || isLinkRefusalByPeer(flaw));
}

function ofCluster(facts: IndexedIncidentFacts): DetectedCause[] {
  const proofs = facts.nodes.flatMap((node) => {
    const proof = (period: Period, text: string) => ({ ...period, text, node });
    const since = { fromUnixMs: endOf(facts, node), toUnixMs: node.readAtUnixMs };
    const probed = episodesOf(clientPortProbesOf(facts, node).filter(({ state }) => state === 'expired'));
    return [
      ...(since.fromUnixMs < since.toUnixMs
        ? [proof(since, `A certificate of ${node.name} expired ${facts.at(since.fromUnixMs)}.`)]
        : []),
      ...probed.map((episode) =>
        proof(extendToFirstProbeFailure(episode), `Probes found the certificate of ${node.name} expired.`),
      ),
    ];
  });
  return episodesOf(proofs).map((episode) => {
    const isAll = membersDuring(facts, episode).every(
      (node) => node.problem !== null || episode.parts.some((part) => part.node === node),
    );
    return {
      ...toPeriod(episode),
      nodes: [],
      text: `${isAll ? "the cluster's" : 'some'} certificates were out of date`,
      remark: 'they had expired, or a clock was wrong',
      harm: cannotConnectHarm(isAll),
      // A host whose clock is wrong finds valid certificates out of date.
      symptomOf: hadWrongClock(facts) ? ['peerRefused'] : [],
      evidence: episode.parts.map((part) => journalEvidence(part, part.node, part.text)),
    };
  });
}
