/** Two nodes reached each other, and one refused the other's certificate, identity or data. */
import { isRefusal, type LinkFlaw } from '../../../../../cluster-node/shared/contract/cluster/link-flaws.ts';
import { asSentence, listed } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { nodesAtFault, refusedLink } from '../../../../../cluster-node/shared/judgement/peer-refusals.ts';
import { episodesOf, periodOf } from '../../../../shared/periods.ts';
import { type Cause, inJournal } from '../cause.ts';
import type { NodeFacts } from '../facts.ts';
import { type Flaw, ifLinksAreKnown, refusalsOf, signOfFlaw } from '../links.ts';
import { namesOf } from '../words.ts';
import { hadWrongClock } from './certificates-expired.ts';

/** The most telling first. */
const reasons: readonly (readonly [LinkFlaw, why: string])[] = [
  ['data', 'its data is older than before or on another disk, or its release cannot read the log'],
  ['identity', 'another node or cluster responds at its address, or it has the certificate of another node or cluster'],
  ['expired', 'its certificate has expired, or a clock is wrong'],
  ['certificate', 'its certificate was issued by another CA'],
];

const linkOf = ({ flaw, sender, receiver }: Flaw) =>
  refusedLink(receiver.memberSlot, { memberSlot: sender.memberSlot, flaw });

/** Such a node refuses every certificate as not valid yet. */
function clockBehind(nodes: readonly NodeFacts[]) {
  const hosts = [...new Set(nodes.map(({ hostName }) => hostName))];
  const clock = `clock${hosts.length > 1 ? 's' : ''}`;
  return {
    text: `the ${clock} of ${listed(hosts)} ${hosts.length > 1 ? 'were' : 'was'} behind`,
    remark: `${namesOf(nodes)} refused the cluster's certificates as not valid yet`,
    briefs: [`wrong ${clock} on ${namesOf(nodes)}`, `wrong ${clock}`],
  };
}

export const peerRefused: Cause = {
  find: (facts) =>
    episodesOf(refusalsOf(facts), 0).flatMap((episode) => {
      const flaws = [...new Set(episode.parts.flatMap((part) => part.flaws))];
      const links = flaws.map(linkOf);
      const atFault = nodesAtFault(links);
      const refused = new Set(
        facts.nodes.filter(({ memberSlot }) => links.some((link) => link.refused === memberSlot)),
      );
      const nodes = facts.nodes.filter(({ memberSlot }) => atFault.has(memberSlot));
      const behind = nodes.filter(({ memberSlot }) => atFault.get(memberSlot) === 'clock');
      const [node] = nodes;
      if (node === undefined) return [];
      const others = flaws.flatMap(({ sender, receiver }) => [sender, receiver]).filter((one) => !nodes.includes(one));
      const [way, why] = reasons.find(([one]) => flaws.some(({ flaw }) => flaw === one)) ?? [];
      const did = refused.has(node) ? `was refused by ${namesOf(others)}` : `refused ${namesOf(others)}`;
      const told = new Map(flaws.map((flaw) => [`${flaw.receiver.name} reported: ${flaw.text}`, flaw]));
      return {
        ...periodOf(episode),
        nodes,
        text:
          nodes.length === 1
            ? `${node.name} on ${node.hostName} ${did}`
            : `${namesOf([...nodes, ...others])} refused each other`,
        remark:
          refused.has(node) && nodes.length === 1
            ? why
            : way && `because of their ${way === 'data' || way === 'identity' ? way : 'certificates'}`,
        evidence: [...told].map(([text, flaw]) => inJournal(flaw, flaw.receiver, asSentence(text))),
        details: { refusal: atFault.get((behind[0] ?? node).memberSlot) },
        symptomOf: flaws.some(({ flaw }) => flaw === 'expired') && !hadWrongClock(facts) ? ['certificatesExpired'] : [],
        ...(behind.length > 0 && clockBehind(behind)),
      };
    }),
  sign: (facts) => signOfFlaw(facts, isRefusal),
  against: (facts) => ifLinksAreKnown(facts, 'No node refused the certificate, identity or data of a peer.'),
};
