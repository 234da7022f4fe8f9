/** Two nodes reached each other, and one refused the other's certificate, identity or data. */
import { isLinkRefusal, type LinkProblem } from '../../../../../cluster-node/shared/contract/cluster/link-problems.ts';
import { asSentence, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { nodesCausingRefusals, refusedLink } from '../../../../../cluster-node/shared/judgement/peer-refusals.ts';
import { episodesOf, toPeriod } from '../../../../shared/periods.ts';
import { type CauseRule, journalEvidence } from '../cause.ts';
import type { NodeIncidentFacts } from '../facts.ts';
import { type LinkProblemPeriod, textIfLinksKnown, linkRefusalsOf, signOfLinkProblem } from '../links.ts';
import { nodeNamesOf } from '../words.ts';
import { hadWrongClock } from './certificates-expired.ts';

/** The most informative reason comes first. */
const reasons: readonly (readonly [LinkProblem, why: string])[] = [
  ['data', 'its data is older than before or on another disk, or its release cannot read the log'],
  ['identity', 'another node or cluster responds at its address, or it has the certificate of another node or cluster'],
  ['expired', 'its certificate has expired, or a clock is wrong'],
  ['certificate', 'its certificate was issued by another CA'],
];

const linkOf = ({ flaw, sender, receiver }: LinkProblemPeriod) =>
  refusedLink(receiver.memberSlot, { memberSlot: sender.memberSlot, flaw });

/** A node whose clock is behind refuses every certificate as not valid yet. */
function clockBehind(nodes: readonly NodeIncidentFacts[]) {
  const hosts = [...new Set(nodes.map(({ hostName }) => hostName))];
  const clock = `clock${hosts.length > 1 ? 's' : ''}`;
  return {
    text: `the ${clock} of ${formatList(hosts)} ${hosts.length > 1 ? 'were' : 'was'} behind`,
    remark: `${nodeNamesOf(nodes)} refused the cluster's certificates as not valid yet`,
    briefs: [`wrong ${clock} on ${nodeNamesOf(nodes)}`, `wrong ${clock}`],
  };
}

export const peerRefusedRule: CauseRule = {
  find: (facts) =>
    episodesOf(linkRefusalsOf(facts), 0).flatMap((episode) => {
      const flaws = [...new Set(episode.parts.flatMap((part) => part.flaws))];
      const links = flaws.map(linkOf);
      const atFault = nodesCausingRefusals(links);
      const refused = new Set(
        facts.nodes.filter(({ memberSlot }) => links.some((link) => link.refused === memberSlot)),
      );
      const nodes = facts.nodes.filter(({ memberSlot }) => atFault.has(memberSlot));
      const behind = nodes.filter(({ memberSlot }) => atFault.get(memberSlot) === 'clock');
      const [node] = nodes;
      if (node === undefined) return [];
      const others = flaws.flatMap(({ sender, receiver }) => [sender, receiver]).filter((one) => !nodes.includes(one));
      const [route, why] = reasons.find(([one]) => flaws.some(({ flaw }) => flaw === one)) ?? [];
      const did = refused.has(node) ? `was refused by ${nodeNamesOf(others)}` : `refused ${nodeNamesOf(others)}`;
      const reported = new Map(flaws.map((flaw) => [`${flaw.receiver.name} reported: ${flaw.text}`, flaw]));
      return {
        ...toPeriod(episode),
        nodes,
        text:
          nodes.length === 1
            ? `${node.name} on ${node.hostName} ${did}`
            : `${nodeNamesOf([...nodes, ...others])} refused each other`,
        remark:
          refused.has(node) && nodes.length === 1
            ? why
            : route && `because of their ${route === 'data' || route === 'identity' ? route : 'certificates'}`,
        evidence: [...reported].map(([text, flaw]) => journalEvidence(flaw, flaw.receiver, asSentence(text))),
        details: { refusal: atFault.get((behind[0] ?? node).memberSlot) },
        symptomOf: flaws.some(({ flaw }) => flaw === 'expired') && !hadWrongClock(facts) ? ['certificatesExpired'] : [],
        ...(behind.length > 0 && clockBehind(behind)),
      };
    }),
  sign: (facts) => signOfLinkProblem(facts, isLinkRefusal),
  against: (facts) => textIfLinksKnown(facts, 'No node recorded refusing the certificate, identity or data of a peer.'),
};
